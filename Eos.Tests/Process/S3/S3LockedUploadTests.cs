using Amazon.S3;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests object lock on bulk inline and direct uploads.</summary>
[Collection(nameof(S3Test))]
public sealed class S3LockedUploadTests(OneNode one) : S3Test(one)
{
    [Theory]
    [InlineData(300_000)]
    [InlineData(2_500_000)]
    public async Task A_large_PUT_gets_its_lock_and_keeps_the_locked_version_that_it_replaces(int size)
    {
        const string key = "a/key";
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        await Ann.PutObjectLockConfigurationAsync(
            new()
            {
                BucketName = B,
                ObjectLockConfiguration = new()
                {
                    ObjectLockEnabled = ObjectLockEnabled.Enabled,
                    Rule = new()
                    {
                        DefaultRetention = new() { Mode = ObjectLockRetentionMode.Governance, Days = 1 },
                    },
                },
            }
        );

        var retained = (await Ann.PutAsync(B, key, new('r', size))).VersionId;
        var put = await Ann.PutAsync(B, key, new('h', size), request =>
            request.ObjectLockLegalHoldStatus = ObjectLockLegalHoldStatus.On
        );

        await RefusedAsync("AccessDenied", Ann.DeleteObjectAsync(B, key, retained));
        await RefusedAsync("AccessDenied", DeleteWithBypassAsync(put.VersionId));
        Assert.Equal(new string('r', size), await Ann.ReadAsync(B, key, retained));
        await DeleteWithBypassAsync(retained);
        Assert.Equal(new string('h', size), await Ann.ReadAsync(B, key));

        Task DeleteWithBypassAsync(string version) =>
            Ann.DeleteObjectAsync(
                new()
                {
                    BucketName = B,
                    Key = key,
                    VersionId = version,
                    BypassGovernanceRetention = true,
                }
            );
    }
}
