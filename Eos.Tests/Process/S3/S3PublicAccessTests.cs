using Amazon.S3;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

[Collection(nameof(S3Test))]
public sealed class S3PublicAccessTests(OneNode one) : S3Test(one)
{
    private const string Denied = "AccessDenied";

    protected override bool HasPublicBuckets => true;

    [Fact]
    public async Task Only_the_owner_changes_the_block_and_only_through_S3()
    {
        using var bob = await CreateAsync(Node, 2002);
        await Ann.PutBucketAclAsync(new() { BucketName = B, GrantFullControl = "id=2002" });
        await Ann.BlockAsync(B, new() { IgnorePublicAcls = true });

        await RefusedAsync(Denied, bob.BlockAsync(B, new() { IgnorePublicAcls = false }));
        await RefusedAsync(Denied, bob.DeletePublicAccessBlockAsync(new() { BucketName = B }));
        (await Node.CliAsync("attr", "rm", Api.PublicAccess.Key, Folder)).MustBe(Errno.NotPermitted, "through S3");
        (await Node.CliAsync("attr", "set", $"{Api.PublicAccess.Key}=None", Folder)).MustBe(Errno.NotPermitted, "S3");
        Assert.True(await IgnoresAclsAsync());

        await Ann.BlockAsync(B, new() { IgnorePublicAcls = false });
        Assert.False(await IgnoresAclsAsync());
        await UnblockAsync();
        await RefusedAsync("NoSuchPublicAccessBlockConfiguration", IgnoresAclsAsync());

        async Task<bool?> IgnoresAclsAsync() =>
            (await Ann.GetPublicAccessBlockAsync(new() { BucketName = B }))
                .PublicAccessBlockConfiguration
                .IgnorePublicAcls;
    }

    [Fact]
    public async Task BlockPublicAcls_rejects_the_requests_that_set_a_public_ACL_from_the_moment_it_is_set()
    {
        var acl = S3CannedACL.PublicRead;
        await Ann.PutAsync(B, "old", "text", put => put.CannedACL = acl);
        await Ann.BlockAsync(B, new() { BlockPublicAcls = true });

        await RefusedAsync(Denied, Ann.PutAsync(B, "new", "text", put => put.CannedACL = acl));
        await RefusedAsync(Denied, Ann.PutBucketAclAsync(new() { BucketName = B, ACL = acl }));
        await RefusedAsync(
            Denied,
            Ann.PutObjectAclAsync(
                new()
                {
                    BucketName = B,
                    Key = "old",
                    ACL = acl,
                }
            )
        );
        await RefusedAsync(
            Denied,
            Ann.InitiateMultipartUploadAsync(
                new()
                {
                    BucketName = B,
                    Key = "new",
                    CannedACL = acl,
                }
            )
        );
        await RefusedAsync(
            Denied,
            Ann.CopyObjectAsync(
                new()
                {
                    SourceBucket = B,
                    SourceKey = "old",
                    DestinationBucket = B,
                    DestinationKey = "new",
                    CannedACL = acl,
                }
            )
        );
        await Ann.PutBucketAclAsync(new() { BucketName = B, GrantRead = "id=2002" });
        Assert.Equal(["old"], await Ann.KeysAsync(B));

        await UnblockAsync();
        await Ann.PutAsync(B, "new", "text", put => put.CannedACL = acl);
    }

    [Fact]
    public async Task BlockPublicPolicy_rejects_only_a_public_policy()
    {
        await Ann.BlockAsync(B, new() { BlockPublicPolicy = true });

        await RefusedAsync(Denied, AllowReadingAsync("*"));
        await AllowReadingAsync("2002");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_public_object_is_closed_until_the_block_is_removed(bool isByPolicy)
    {
        await Node.AllowAnonymousAsync();
        using var nobody = Nobody(Node);
        await Ann.PutAsync(B, "d/k", "text", put => put.CannedACL = isByPolicy ? null : S3CannedACL.PublicRead);
        if (isByPolicy)
            await AllowReadingAsync("*");
        Assert.Equal("text", await nobody.ReadAsync(B, "d/k"));

        await Ann.BlockAsync(B, new() { RestrictPublicBuckets = isByPolicy, IgnorePublicAcls = !isByPolicy });
        await RefusedAsync(Denied, nobody.ReadAsync(B, "d/k"));
        Assert.Equal("text", await Ann.ReadAsync(B, "d/k"));
        Assert.False((await Ann.GetBucketPolicyStatusAsync(new() { BucketName = B })).PolicyStatus.IsPublic);

        await UnblockAsync();
        Assert.Equal("text", await nobody.ReadAsync(B, "d/k"));
    }

    [Fact]
    public async Task An_ACL_omits_the_public_grants_while_they_are_ignored()
    {
        await Ann.PutAsync(B, "k", "text", put => put.CannedACL = S3CannedACL.PublicRead);
        await Ann.PutBucketAclAsync(new() { BucketName = B, ACL = S3CannedACL.AuthenticatedRead });

        await Ann.BlockAsync(B, new() { IgnorePublicAcls = true });
        Assert.Single((await Ann.GetBucketAclAsync(new() { BucketName = B })).Grants);
        Assert.Single((await Ann.GetObjectAclAsync(new() { BucketName = B, Key = "k" })).Grants);

        await UnblockAsync();
        Assert.Equal(2, (await Ann.GetBucketAclAsync(new() { BucketName = B })).Grants.Count);
    }

    private async Task UnblockAsync() => await Ann.DeletePublicAccessBlockAsync(new() { BucketName = B });

    private async Task AllowReadingAsync(string principal) =>
        await Ann.PutBucketPolicyAsync(
            B,
            $$"""{"Statement":[{"Effect":"Allow","Principal":{"AWS":"{{principal}}"},"Action":"s3:GetObject","Resource":"*"}]}"""
        );
}
