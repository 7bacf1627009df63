using Amazon.S3;
using Amazon.S3.Model;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests CopyObject with objects that are too large for the small-file code path.</summary>
[Collection(nameof(S3Test))]
public sealed class S3CopyTests(OneNode one) : S3Test(one)
{
    private static readonly string Text = new('x', 100_000);

    [Fact]
    public async Task A_copy_has_the_ETag_of_its_source_unless_a_new_checksum_is_computed()
    {
        var bytes = HttpFiles.Bytes(1, 100_000);
        var source = await Ann.CompleteMultipartUploadAsync(await Ann.PutPartsAsync(B, "f", bytes));
        var summed = CopyTo("summed");
        summed.ChecksumAlgorithm = ChecksumAlgorithm.SHA256;

        Assert.Equal(source.ETag, (await Ann.CopyObjectAsync(CopyTo("folder/copy"))).ETag);
        Assert.Equal(
            Convert.ToBase64String(System.Security.Cryptography.SHA256.HashData(bytes)),
            (await Ann.CopyObjectAsync(summed)).ChecksumSHA256
        );
        await Ann.DeleteObjectAsync(B, "f");
        Assert.Equal(bytes, await Ann.ReadBytesAsync(B, "folder/copy"));
    }

    [Fact]
    public async Task Replacing_metadata_keeps_the_file_and_requires_permission_to_overwrite_it()
    {
        var put = await Ann.PutAsync(B, "f", Text, request =>
        {
            request.Metadata.Add("old", "1");
            request.CannedACL = S3CannedACL.PublicRead;
        });
        var id = await MustAsync("fileinfo", $"{Folder}/f", "--fxid");
        using var bob = await CreateAsync(Node, 2002);
        await RefusedAsync("AccessDenied", bob.CopyObjectAsync(CopyTo("f")));

        Assert.Equal(put.ETag, (await Ann.CopyObjectAsync(CopyTo("f"))).ETag);

        Assert.Equal(id, await MustAsync("fileinfo", $"{Folder}/f", "--fxid"));
        Assert.Equal(["x-amz-meta-new"], (await Ann.GetObjectMetadataAsync(B, "f")).Metadata.Keys);
        Assert.Equal(Text, await Ann.ReadAsync(B, "f"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "f"));
    }

    [Fact]
    public async Task Replacing_metadata_creates_a_new_version_in_a_versioned_bucket()
    {
        await Ann.PutAsync(B, "f", Text);
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );

        var copy = await Ann.CopyObjectAsync(CopyTo("f"));

        Assert.Empty((await Ann.GetObjectMetadataAsync(B, "f", "null")).Metadata.Keys);
        Assert.Single((await Ann.GetObjectMetadataAsync(B, "f", copy.VersionId)).Metadata.Keys);
        Assert.Equal(Text, await Ann.ReadAsync(B, "f"));
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(100_000)]
    public async Task A_concurrently_overwritten_source_is_copied_as_either_the_old_or_the_new_object(int size)
    {
        await Ann.PutAsync(B, "f", new string('a', size));
        for (var letter = 'b'; letter < 'l'; letter++)
        {
            string[] either = [new((char)(letter - 1), size), new(letter, size)];
            var put = Ann.PutAsync(B, "f", either[1]);
            await Parallel.ForAsync(0, 4, async (i, cancel) =>
            {
                await Ann.CopyObjectAsync(CopyTo($"copy{i}"), cancel);
                Assert.Contains(await Ann.ReadAsync(B, $"copy{i}"), either);
            });
            await put;
        }
    }

    private CopyObjectRequest CopyTo(string key) =>
        new()
        {
            SourceBucket = B,
            SourceKey = "f",
            DestinationBucket = B,
            DestinationKey = key,
            MetadataDirective = S3MetadataDirective.REPLACE,
            Metadata = { ["new"] = "1" },
        };
}
