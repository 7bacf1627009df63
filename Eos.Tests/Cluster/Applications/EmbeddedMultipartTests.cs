using System.Text.RegularExpressions;
using Akka.Actor;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Api;
using Eos.Client;
using Eos.Hosting;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Cluster;

/// <summary>Tests multipart uploads with an S3 client, on a node with indexes and on one without.</summary>
public sealed class EmbeddedMultipartTests : IDisposable
{
    private const string B = "bucket",
        Folder = $"/eos/dev/s3/{B}";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Uploads_of_both_formats_are_listed_completed_and_aborted(bool raft)
    {
        var options = new EosOptions(_folder.Of("data")) { S3Port = 0 };
        if (raft)
            options.UseRaft(voters: 1);
        using var system = ActorSystem.Create(
            "application",
            EmbeddedNode.Configuration(options).WithFallback("akka.loglevel = WARNING")
        );
        var node = await EmbeddedNode.StartAsync(system, options);
        var key = Regex.Matches(await Application.RunAsync(node.Client, "s3 key add"), @"AWS_\w+=(\S+)");
        var credentials = new BasicAWSCredentials(key[0].Groups[1].Value, key[1].Groups[1].Value);
        using var s3 = new S3User($"127.0.0.1:{node.Ports.S3}", credentials);
        await s3.PutBucketAsync(B);

        foreach (var size in (int[])[0, 8000, 2 << 20, (10 << 20) + 77])
            await UploadAsync(s3, size);
        await CopyWithChecksumAsync(s3);
        await ListAndAbortAsync(s3, node.Client);
        await CompleteEarlierUploadAsync(s3, node.Client);
        await OutliveFolderAsync(s3, node.Client, $"mv {Folder}/m/n {Folder}/renamed");
        await OutliveFolderAsync(s3, node.Client, $"rmdir {Folder}/m/n");
        await CompleteVersionsAsync(s3);

        Assert.DoesNotContain(".sys.a#", await Application.RunAsync(node.Client, $"find {Folder}"));
        await s3.PutBucketAsync("other");
        await s3.PutPartsAsync("other", "a/b/f", new byte[10]);
        await s3.DeleteBucketAsync("other");
        await system.Terminate();
    }

    private static async Task UploadAsync(S3User s3, int size)
    {
        var (key, bytes) = ($"a/b/{size}", HttpFiles.Bytes(1, size));
        var completion = await s3.PutPartsAsync(B, key, bytes);
        if (size == 0)
            completion.AddPartETags(await s3.UploadPartAsync(PartOf(key, completion.UploadId, 1, bytes)));

        var done = await s3.CompleteMultipartUploadAsync(completion);

        Assert.EndsWith($"-{completion.PartETags.Count}\"", done.ETag);
        Assert.Equal(done.ETag, (await s3.CompleteMultipartUploadAsync(completion)).ETag);
        Assert.Equal(done.ETag, (await s3.GetObjectMetadataAsync(B, key)).ETag);
        Assert.True((await s3.ReadBytesAsync(B, key)).AsSpan().SequenceEqual(bytes));
        await RefusedAsync("NoSuchUpload", s3.UploadPartAsync(PartOf(key, completion.UploadId, 1, [1])));
    }

    private static async Task CopyWithChecksumAsync(S3User s3)
    {
        var begun = await s3.InitiateMultipartUploadAsync(
            new()
            {
                BucketName = B,
                Key = "copy",
                ContentType = "text/csv",
                ChecksumAlgorithm = ChecksumAlgorithm.CRC32,
            }
        );
        var completion = new CompleteMultipartUploadRequest
        {
            BucketName = B,
            Key = "copy",
            UploadId = begun.UploadId,
        };
        completion.AddPartETags(await s3.CopyPartAsync(B, "a/b/8000", B, "copy", begun.UploadId, 3));

        Assert.EndsWith("-1", (await s3.CompleteMultipartUploadAsync(completion)).ChecksumCRC32);

        Assert.Equal("text/csv", (await s3.GetObjectMetadataAsync(B, "copy")).Headers.ContentType);
        Assert.Equal(HttpFiles.Bytes(1, 8000), await s3.ReadBytesAsync(B, "copy"));
    }

    private static async Task ListAndAbortAsync(S3User s3, EosClient client)
    {
        var uploads = new List<CompleteMultipartUploadRequest>();
        foreach (var key in (string[])["x/2", "x/1", "y", "w"])
            uploads.Add(await s3.PutPartsAsync(B, key, new byte[30], partSize: 10));

        var page = await s3.ListMultipartUploadsAsync(
            new ListMultipartUploadsRequest
            {
                BucketName = B,
                Delimiter = "/",
                MaxUploads = 2,
            }
        );
        var parts = await s3.ListPartsAsync(
            new()
            {
                BucketName = B,
                Key = "x/2",
                UploadId = uploads[0].UploadId,
                PartNumberMarker = "1",
                MaxParts = 1,
            }
        );

        Assert.Equal(
            ("w", "x/", true),
            (page.MultipartUploads.Single().Key, page.CommonPrefixes.Single(), page.IsTruncated)
        );
        Assert.Equal((2, true), (parts.Parts.Single().PartNumber, parts.IsTruncated));
        await RefusedAsync("EntityTooSmall", s3.CompleteMultipartUploadAsync(uploads[0]));
        foreach (var upload in uploads)
            await s3.AbortMultipartUploadAsync(B, upload.Key, upload.UploadId);
        await RefusedAsync("NoSuchUpload", s3.AbortMultipartUploadAsync(B, "y", uploads[2].UploadId));
        await RefusedAsync("NoSuchUpload", s3.CompleteMultipartUploadAsync(uploads[0]));
        Assert.Empty((await s3.ListMultipartUploadsAsync(B)).MultipartUploads ?? []);
        Assert.DoesNotContain($"{Folder}/x", await Application.RunAsync(client, $"find {Folder}"));
    }

    private static async Task CompleteEarlierUploadAsync(S3User s3, EosClient client)
    {
        var bucket = Assert.IsType<DirectoryInformation>(await client.InfoAsync(Folder)).Directory.Id;
        var at = new KeyAddress(Folder, bucket, "old/f") { Upload = new('a', 32) };
        var plan = UploadAttributes.ForObject(at.Key, NoOptions.Add(Api.ObjectAttributes.ContentType, "text/csv"));
        var planFile = new KeyUpload(client, at with { Key = "+plan" }, BucketVersioning.Off)
        {
            Folder = await client.PrepareKeyAsync(at, null, default),
            Attributes = () => plan,
        };
        await planFile.StoreAsync(Stream.Null, new() { Size = 0 }, default);
        var bytes = HttpFiles.Bytes(2, (5 << 20) + 10);
        var completion = new CompleteMultipartUploadRequest
        {
            BucketName = B,
            Key = at.Key,
            UploadId = at.Upload,
        };
        foreach (var (index, part) in bytes.Chunk(5 << 20).Index())
            completion.AddPartETags(await s3.UploadPartAsync(PartOf(at.Key, at.Upload, index + 1, part)));
        Assert.Equal(at.Key, (await s3.ListMultipartUploadsAsync(B)).MultipartUploads.Single().Key);
        Assert.Equal(2, (await s3.ListPartsAsync(B, at.Key, at.Upload)).Parts.Count);

        var done = await s3.CompleteMultipartUploadAsync(completion);

        Assert.Equal(done.ETag, (await s3.CompleteMultipartUploadAsync(completion)).ETag);
        Assert.Equal("text/csv", (await s3.GetObjectMetadataAsync(B, at.Key)).Headers.ContentType);
        Assert.True((await s3.ReadBytesAsync(B, at.Key)).AsSpan().SequenceEqual(bytes));
    }

    private static async Task OutliveFolderAsync(S3User s3, EosClient client, string command)
    {
        var bytes = HttpFiles.Bytes(3, 7 << 20);
        var tiny = await s3.PutPartsAsync(B, "m/n/tiny", [1]);
        var large = await s3.PutPartsAsync(B, "m/n/large", bytes[..(5 << 20)]);
        var aborted = await s3.PutPartsAsync(B, "m/n/aborted", [2]);
        var listing = await s3.ListObjectsV2Async(
            new()
            {
                BucketName = B,
                Prefix = "m",
                Delimiter = "/",
            }
        );
        Assert.Empty(listing.CommonPrefixes ?? []);

        await Application.RunAsync(client, command);

        Assert.Equal(3, (await s3.ListMultipartUploadsAsync(B)).MultipartUploads.Count);
        large.AddPartETags(await s3.UploadPartAsync(PartOf(large.Key, large.UploadId, 2, bytes[(5 << 20)..])));
        await s3.AbortMultipartUploadAsync(B, aborted.Key, aborted.UploadId);
        await s3.CompleteMultipartUploadAsync(tiny);
        await s3.CompleteMultipartUploadAsync(large);
        Assert.Equal([1], await s3.ReadBytesAsync(B, tiny.Key));
        Assert.True((await s3.ReadBytesAsync(B, large.Key)).AsSpan().SequenceEqual(bytes));
        Assert.Empty((await s3.ListMultipartUploadsAsync(B)).MultipartUploads ?? []);
        await s3.DeleteObjectAsync(B, tiny.Key);
        await s3.DeleteObjectAsync(B, large.Key);
    }

    private static async Task CompleteVersionsAsync(S3User s3)
    {
        var completion = await s3.PutPartsAsync(B, "copy", [1, 2, 3]);
        await s3.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        completion.IfNoneMatch = "*";
        await RefusedAsync("PreconditionFailed", s3.CompleteMultipartUploadAsync(completion));
        completion.IfNoneMatch = null;

        var version = (await s3.CompleteMultipartUploadAsync(completion)).VersionId;

        Assert.Equal(version, (await s3.CompleteMultipartUploadAsync(completion)).VersionId);
        Assert.Equal([1, 2, 3], await s3.ReadBytesAsync(B, "copy", version));
        Assert.Equal([version, "null"], (await s3.ListVersionsAsync(B, "copy")).Versions.Select(one => one.VersionId));
    }

    private static UploadPartRequest PartOf(string key, string upload, int number, byte[] bytes) =>
        new()
        {
            BucketName = B,
            Key = key,
            UploadId = upload,
            PartNumber = number,
            InputStream = new MemoryStream(bytes),
        };
}
