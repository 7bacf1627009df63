using Amazon.S3;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests that a small upload sees every change of its bucket, although the bucket is cached.</summary>
[Collection(nameof(S3Test))]
public sealed class S3CachedBucketTests(OneNode one) : S3Test(one)
{
    [Theory]
    [InlineData("key", true)]
    [InlineData("key", false)]
    [InlineData("a/b/key", true)]
    public async Task Versioning_applies_to_the_next_upload(string key, bool isChunked)
    {
        await Ann.PutAsync(B, key, "first");
        await Ann.PutAsync(B, key, "second");
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );

        var put = await Ann.PutAsync(B, key, "third", request => request.UseChunkEncoding = isChunked);

        Assert.Equal("third", await Ann.ReadAsync(B, key, Assert.IsType<string>(put.VersionId)));
        Assert.Equal("second", await Ann.ReadAsync(B, key, "null"));
    }

    [Theory]
    [InlineData("key")]
    [InlineData("a/key")]
    public async Task A_Deny_applies_to_the_next_upload(string key)
    {
        await Ann.PutAsync(B, key, "first");
        await Ann.PutAsync(B, key, "second");
        await DenyUploadsAsync();

        await RefusedAsync("AccessDenied", Ann.PutAsync(B, key, "third"));
        Assert.Equal("second", await Ann.ReadAsync(B, key));
    }

    [Fact]
    public async Task A_Deny_applies_to_the_next_multipart_upload()
    {
        var first = await Ann.InitiateMultipartUploadAsync(B, "key");
        await DenyUploadsAsync();

        await RefusedAsync("AccessDenied", Ann.InitiateMultipartUploadAsync(B, "key"));
        Assert.Equal(first.UploadId, Assert.Single((await Ann.ListMultipartUploadsAsync(B)).MultipartUploads).UploadId);
    }

    [Fact]
    public async Task An_upload_follows_neither_a_symbolic_link_nor_a_renamed_folder()
    {
        await Ann.PutAsync(B, "a/first", "1");
        await Ann.PutAsync(B, "a/second", "2");
        await MustAsync("mv", $"{Folder}/a", $"{Folder}/b");
        await Ann.PutAsync(B, "a/third", "3");
        await MustAsync("ln", $"{Folder}/link", $"{Folder}/b");

        await Assert.ThrowsAsync<AmazonS3Exception>(() => Ann.PutAsync(B, "link/fourth", "4"));
        Assert.Equal(["a/third", "b/first", "b/second"], await Ann.KeysAsync(B));
    }

    private async Task DenyUploadsAsync() =>
        await Ann.PutBucketPolicyAsync(
            B,
            $$"""
            {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject",
            "Resource": "arn:aws:s3:::{{B}}/*"}]}
            """
        );
}
