using Amazon.S3;
using Amazon.S3.Model;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

[Collection(nameof(S3Test))]
public sealed class S3TeamBucketTests(OneNode one) : S3Test(one)
{
    [Fact]
    public async Task Members_use_configure_and_delete_a_team_bucket_and_a_leaver_loses_it()
    {
        var (team, bucket) = ($"t{B[..8]}", $"{B}-team");
        await MustAsync("user", "add", $"{team}a", "--uid", "2971");
        await MustAsync("user", "add", $"{team}b", "--uid", "2972");
        await MustAsync("team", "add", team, $"{team}a", $"{team}b");
        await MustAsync("s3", "bucket", "add", bucket, "--team", team);
        using var member = await CreateAsync(Node, 2971);
        using var leaver = await CreateAsync(Node, 2972);

        await leaver.PutBucketAsync(bucket);
        await leaver.PutAsync(bucket, "a/f", "text", put => put.CannedACL = S3CannedACL.BucketOwnerFullControl);
        await leaver.PutBucketTaggingAsync(bucket, [new Tag { Key = "k", Value = "v" }]);
        Assert.Equal([bucket], (await leaver.ListBucketsAsync()).Buckets.Select(row => row.BucketName).Where(IsOwn));
        Assert.Contains("f", await MustAsync("ls", $"/eos/dev/teams/{team}/{bucket}/a"));
        await RefusedAsync("AccessDenied", Ann.ReadAsync(bucket, "a/f"));

        await MustAsync("team", "leave", team, $"{team}b");
        await RefusedAsync("AccessDenied", leaver.ReadAsync(bucket, "a/f"));
        Assert.Equal("text", await member.ReadAsync(bucket, "a/f"));

        await member.DeleteObjectAsync(bucket, "a/f");
        await member.DeleteBucketAsync(bucket);
        await Ann.PutBucketAsync(bucket);

        bool IsOwn(string name) => name.StartsWith(B, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_private_folder_is_left_out_of_the_listings_of_other_members()
    {
        var (team, bucket) = ($"t{B[..8]}", $"{B}-team");
        await MustAsync("user", "add", $"{team}a", "--uid", "2973");
        await MustAsync("user", "add", $"{team}b", "--uid", "2974");
        await MustAsync("team", "add", team, $"{team}a", $"{team}b");
        await MustAsync("s3", "bucket", "add", bucket, "--team", team);
        using var owner = await CreateAsync(Node, 2973);
        using var other = await CreateAsync(Node, 2974);
        string[] keys = ["a/f", "mine/below/f", "z"];
        foreach (var key in keys)
        {
            await owner.PutAsync(bucket, key, "text");
            await owner.InitiateMultipartUploadAsync(bucket, key);
        }

        await MustAsync("chown", "2973", $"/eos/dev/teams/{team}/{bucket}/mine");
        await MustAsync("chmod", "700", $"/eos/dev/teams/{team}/{bucket}/mine");

        Assert.Equal(keys, await owner.KeysAsync(bucket));
        Assert.Equal(keys, (await owner.ListMultipartUploadsAsync(bucket)).MultipartUploads.Select(row => row.Key));
        Assert.Equal(["a/f", "z"], await other.KeysAsync(bucket));
        Assert.Equal(["a/f", "z"], (await other.ListObjectsAsync(bucket)).S3Objects.Select(row => row.Key));
        Assert.Equal(["a/f", "z"], (await other.ListVersionsAsync(bucket)).Versions.Select(row => row.Key));
        Assert.Equal(
            ["a/f", "z"],
            (await other.ListMultipartUploadsAsync(bucket)).MultipartUploads.Select(row => row.Key)
        );
        Assert.Equal(
            ["a/"],
            (await other.ListObjectsV2Async(new() { BucketName = bucket, Delimiter = "/" })).CommonPrefixes
        );
        await RefusedAsync("AccessDenied", other.ListObjectsAsync(bucket, "mine/"));
    }
}
