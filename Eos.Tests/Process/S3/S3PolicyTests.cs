using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

[Collection(nameof(S3Test))]
public sealed class S3PolicyTests(OneNode one) : S3Test(one)
{
    [Fact]
    public async Task A_policy_is_stored_returned_and_deleted_by_the_owner_alone()
    {
        using var bob = await CreateAsync(Node, 2002);
        var policy = PolicyOf(Allow("s3:ListBucket", ""));
        await RefusedAsync("AccessDenied", bob.PutBucketPolicyAsync(B, policy));
        await Ann.PutBucketPolicyAsync(B, policy);
        Assert.Equal(policy, (await Ann.GetBucketPolicyAsync(B)).Policy);
        Assert.True((await Ann.GetBucketPolicyStatusAsync(new() { BucketName = B })).PolicyStatus.IsPublic);
        Assert.Empty(await bob.KeysAsync(B));
        await RefusedAsync("AccessDenied", bob.DeleteBucketPolicyAsync(B));
        await Ann.DeleteBucketPolicyAsync(B);
        await RefusedAsync("AccessDenied", bob.KeysAsync(B));
        await RefusedAsync("MalformedPolicy", Ann.PutBucketPolicyAsync(B, policy.Replace(B, "another-bucket")));
    }

    [Fact]
    public async Task An_Allow_counts_by_S3_and_a_Deny_by_every_protocol()
    {
        using var bob = await CreateAsync(Node, 2002);
        foreach (var key in (string[])["open/a", "open/secret", "closed"])
            await Ann.PutAsync(B, key, key);
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(Allow("s3:GetObject", "/open/*"), Allow("s3:*", "/open/secret").Replace("Allow", "Deny"))
        );

        Assert.Equal("open/a", await bob.ReadAsync(B, "open/a"));
        Assert.Equal("open/a", await Http.GetStringAsync($"http://{Node.Status.S3}/{B}/open/a"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "closed"));
        await RefusedAsync("AccessDenied", bob.PutAsync(B, "open/b", "text"));
        await RefusedAsync("AccessDenied", Ann.ReadAsync(B, "open/secret"));
        (await Node.CliAsync("-r", "2002", "2002", "cat", $"{Folder}/open/a")).MustBe(Errno.AccessDenied, "");
        (await Node.CliAsync("-r", "2001", "2001", "cat", $"{Folder}/open/secret")).MustBe(
            Errno.AccessDenied,
            "policy"
        );
        (await Node.CliAsync("-r", "2001", "2001", "mv", $"{Folder}/open", $"{Folder}/moved")).MustBe(
            Errno.AccessDenied,
            "policy"
        );
    }

    [Fact]
    public async Task Conditions_read_tags_headers_and_the_source_of_a_copy()
    {
        using var bob = await CreateAsync(Node, 2002);
        await Ann.PutAsync(B, "tagged", "text", put => put.TagSet = [new() { Key = "class", Value = "public" }]);
        await Ann.PutAsync(B, "plain", "text");
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(
                Allow("s3:GetObject", "/*", """{"StringEquals":{"s3:ExistingObjectTag/class":"public"}}"""),
                Allow("s3:PutObject", "/*", """{"StringEquals":{"s3:x-amz-acl":"private"}}""")
            )
        );

        Assert.Equal("text", await bob.ReadAsync(B, "tagged"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "plain"));
        await RefusedAsync("AccessDenied", bob.PutAsync(B, "new", "text"));
        await bob.PutAsync(B, "new", "text", put => put.CannedACL = S3CannedACL.Private);
        var copy = new CopyObjectRequest
        {
            SourceBucket = B,
            SourceKey = "plain",
            DestinationBucket = B,
            DestinationKey = "copy",
            CannedACL = S3CannedACL.Private,
        };
        await RefusedAsync("AccessDenied", bob.CopyObjectAsync(copy));
        copy.SourceKey = "tagged";
        await bob.CopyObjectAsync(copy);
    }

    [Fact]
    public async Task The_versions_of_a_private_object_stay_closed_when_it_is_deleted()
    {
        using var bob = await CreateAsync(Node, 2002);
        await MustAsync("permissions", "posix", "--yes", Folder);
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        await Ann.PutBucketPolicyAsync(B, PolicyOf(Allow("s3:*", "/*")));
        var oldest = (await Ann.PutAsync(B, "k", "first")).VersionId;
        await Ann.PutAsync(B, "k", "second");
        Assert.Equal("first", await bob.ReadAsync(B, "k", oldest));
        await MustAsync("chmod", "600", $"{Folder}/k");
        await Ann.DeleteObjectAsync(B, "k");
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "k", oldest));
        Assert.Equal("first", await Ann.ReadAsync(B, "k", oldest));
    }

    [Fact]
    public async Task Storage_classes_are_accepted_and_only_objects_on_tape_are_restored()
    {
        await Ann.PutAsync(B, "k", "text", put => put.StorageClass = S3StorageClass.StandardInfrequentAccess);
        Assert.Equal("text", await Ann.ReadAsync(B, "k"));
        await RefusedAsync("InvalidStorageClass", Ann.PutAsync(B, "k", "text", put => put.StorageClass = new("NONE")));
        await RefusedAsync("InvalidObjectState", Ann.RestoreObjectAsync(B, "k", 1));
        Assert.Equal(
            HttpStatusCode.OK,
            (await Http.GetAsync($"http://{Node.Status.S3}/minio/health/ready")).StatusCode
        );
    }

    private static string PolicyOf(params string[] statements) =>
        $$"""{"Version":"2012-10-17","Statement":[{{string.Join(',', statements)}}]}""";

    private string Allow(string action, string keys, string condition = "{}") =>
        $$"""{"Effect":"Allow","Principal":"*","Action":"{{action}}","Resource":"arn:aws:s3:::{{B}}{{keys}}","Condition":{{condition}}}""";
}
