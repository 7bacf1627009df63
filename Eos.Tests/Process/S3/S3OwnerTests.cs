using Amazon.S3;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests the rights of a bucket's owner and of uploaders on objects that others have stored.</summary>
[Collection(nameof(S3Test))]
public sealed class S3OwnerTests(OneNode one) : S3Test(one)
{
    [Fact]
    public async Task An_uploader_under_a_policy_gets_no_grant_even_by_asking_for_one()
    {
        using var bob = await CreateAsync(Node, 2002);
        await AllowAsync("s3:PutObject*", "*");

        await bob.PutAsync(B, "plain", "text");
        await bob.PutAsync(B, "canned", "text", put => put.CannedACL = S3CannedACL.BucketOwnerFullControl);
        await bob.PutAsync(B, "named", "text", put => put.Headers["x-amz-grant-read"] = "id=2002");
        await bob.CompleteMultipartUploadAsync(await bob.PutPartsAsync(B, "parts", new byte[10]));

        foreach (var key in (string[])["plain", "canned", "named", "parts"])
        {
            await RefusedAsync("AccessDenied", bob.ReadAsync(B, key));
            await RefusedAsync("AccessDenied", bob.GetObjectAclAsync(new() { BucketName = B, Key = key }));
            Assert.NotEmpty(await Ann.ReadBytesAsync(B, key));
        }
    }

    [Fact]
    public async Task The_maker_of_a_copy_reads_it_only_while_it_is_unchanged_and_the_policy_lets_her_write_it()
    {
        using var bob = await CreateAsync(Node, 2002);
        await bob.PutBucketAsync($"{B}-own");
        await bob.PutAsync($"{B}-own", "f", "text");
        await AllowAsync("s3:PutObject", "*", $$$"""{"StringLike":{"s3:x-amz-copy-source":"*{{{B}}}-own*"}}""");
        await bob.CopyObjectAsync($"{B}-own", "f", B, "kept");
        await bob.CopyObjectAsync($"{B}-own", "f", B, "changed");

        await TruncateAsync("changed");
        Assert.Equal("text", await bob.ReadAsync(B, "kept"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "changed"));

        await AllowAsync("s3:PutObject", "other");
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "kept"));
    }

    [Fact]
    public async Task A_change_in_place_ends_the_grants_of_an_uploader_and_keeps_those_of_the_owner()
    {
        using var bob = await CreateAsync(Node, 2002);
        await Ann.PutBucketAclAsync(new() { BucketName = B, GrantWrite = "id=2002" });
        await bob.PutAsync(B, "default", "text");
        await bob.PutAsync(B, "named", "text", put => put.Headers["x-amz-grant-read"] = "id=2002");
        await bob.PutAsync(B, "granted", "text");
        await Ann.PutObjectAclAsync(
            new()
            {
                BucketName = B,
                Key = "granted",
                GrantRead = "id=2002",
            }
        );

        foreach (var key in (string[])["default", "named", "granted"])
        {
            Assert.Equal("text", await bob.ReadAsync(B, key));
            await TruncateAsync(key);
        }

        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "default"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "named"));
        Assert.Equal("", await bob.ReadAsync(B, "granted"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_owner_overwrites_what_root_has_stored(bool isVersioned)
    {
        using var root = await CreateAsync(Node, 0);
        if (isVersioned)
            await Ann.PutBucketVersioningAsync(
                new()
                {
                    BucketName = B,
                    VersioningConfig = new() { Status = VersionStatus.Enabled },
                }
            );
        string[] keys = ["small", "below/large", "parts", "copy"];
        foreach (var key in keys)
        {
            await root.PutAsync(B, key, "of root");
            await MustAsync("chmod", "600", $"{Folder}/{key}");
        }

        await Ann.PutAsync(B, "small", "text");
        await Ann.PutAsync(B, "below/large", new string('x', 2 << 20));
        await Ann.CompleteMultipartUploadAsync(await Ann.PutPartsAsync(B, "parts", new byte[10]));
        await Ann.CopyObjectAsync(B, "small", B, "copy");

        foreach (var key in keys)
            Assert.NotEqual("of root", await Ann.ReadAsync(B, key));
    }

    [Fact]
    public async Task A_writer_who_is_not_the_owner_needs_permission_on_the_object()
    {
        using var bob = await CreateAsync(Node, 2002);
        await Ann.PutAsync(B, "f", "text");
        await MustAsync("permissions", "posix", Folder, "--yes");
        await MustAsync("chmod", "644", $"{Folder}/f");
        await MustAsync("chmod", "777", Folder);

        await RefusedAsync("AccessDenied", bob.PutAsync(B, "f", "other"));

        Assert.Equal("text", await Ann.ReadAsync(B, "f"));
        Assert.DoesNotContain(".sys", await MustAsync("ls", "-a", Folder));
    }

    private Task AllowAsync(string action, string keys, string condition = "{}") =>
        Ann.PutBucketPolicyAsync(
            B,
            $$"""
            {"Statement":[{"Effect":"Allow","Principal":{"AWS":"2002"},"Action":"{{action}}",
            "Resource":"arn:aws:s3:::{{B}}/{{keys}}","Condition":{{condition}} }]}
            """
        );

    private Task<string> TruncateAsync(string key) => MustAsync("-r", "2001", "2001", "touch", "-0", $"{Folder}/{key}");
}
