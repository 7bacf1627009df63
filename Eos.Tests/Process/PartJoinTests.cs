using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests how the parts of a multipart upload are joined on different disks and layouts.</summary>
public sealed class PartJoinTests
{
    [FullDiskFact(NeedsXfs = true)]
    public async Task XFS_joins_parts_without_rewriting_them()
    {
        using var disk = TinyMount.Xfs();
        await using var node = new EosProcess();
        Directory.CreateSymbolicLink(
            Path.Combine(Directory.CreateDirectory(Path.Combine(node.Data, "fst")).FullName, "1"),
            disk.Path
        );
        await node.StartAsync("--set", "eos.fst.headroom=0");
        using var user = await S3User.CreateAsync(node, 2001);
        await user.PutBucketAsync("xfs");
        var bytes = HttpFiles.Bytes(1, (40 << 20) + 1);
        var parts = await user.PutPartsAsync("xfs", "f", bytes, 8 << 20);
        var written = WrittenBy(node);

        await user.CompleteMultipartUploadAsync(parts);

        Assert.InRange(WrittenBy(node) - written, 0, 4 << 20);
        await Eventually.True(
            () =>
                disk.Files()
                    .Sum(file => new FileInfo(Path.Combine(disk.Path, file)) is { Exists: true } one ? one.Length : 0)
                < 50 << 20,
            "the parts are deleted"
        );
        Assert.True((await user.ReadBytesAsync("xfs", "f")).AsSpan().SequenceEqual(bytes));
    }

    [Fact]
    public async Task Parts_are_written_once_and_a_tiny_upload_takes_five_requests()
    {
        await using var node = new EosProcess();
        await node.StartAsync();
        using var user = await S3User.CreateAsync(node, 2001);
        await user.PutBucketAsync("once");
        var bytes = HttpFiles.Bytes(3, (12 << 20) + 1);
        var parts = await user.PutPartsAsync("once", "large", bytes);
        var written = WrittenBy(node);
        await user.CompleteMultipartUploadAsync(parts);
        Assert.InRange(WrittenBy(node) - written, 0, bytes.Length / 10);
        Assert.True((await user.ReadBytesAsync("once", "large")).AsSpan().SequenceEqual(bytes));

        var counts = new List<int>();
        for (var round = 0; round < 5; round++)
        {
            var before = await CountRequestsAsync(node);
            parts = await user.PutPartsAsync("once", $"tiny{round}", bytes[..8000]);
            var tag = (await user.CompleteMultipartUploadAsync(parts)).ETag;
            counts.Add(await CountRequestsAsync(node) - before);
            Assert.EndsWith("-1\"", tag);
            Assert.Equal(tag, (await user.CompleteMultipartUploadAsync(parts)).ETag);
            Assert.Equal(bytes[..8000], await user.ReadBytesAsync("once", parts.Key));
        }
        Assert.InRange(counts.Min(), 1, 5); // The node sends requests of its own too.
        Assert.Empty((await user.ListMultipartUploadsAsync("once")).MultipartUploads ?? []);

        // The cached bucket must not hide a change.
        parts = await user.PutPartsAsync("once", "tiny0", bytes[..10]);
        await user.PutBucketVersioningAsync(
            new()
            {
                BucketName = "once",
                VersioningConfig = new() { Status = Amazon.S3.VersionStatus.Enabled },
            }
        );
        Assert.NotNull((await user.CompleteMultipartUploadAsync(parts)).VersionId);
        Assert.Equal(bytes[..8000], await user.ReadBytesAsync("once", "tiny0", "null"));
    }

    [Fact]
    public async Task Striped_parts_are_joined_and_a_damaged_part_is_read_from_its_other_replica()
    {
        await using var nodes = await EosNodes.StartedAsync(3, "--set", "eos.fst.filesystems=2");
        var node = nodes[0];
        using var user = await S3User.CreateAsync(node, 2001);
        var bytes = HttpFiles.Bytes(2, (5 << 20) + 1000);
        foreach (var layout in (string[])["replica", "raid6"])
        {
            await user.PutBucketAsync(layout);
            (await node.CliAsync("attr", "set", $"default={layout}", $"/eos/dev/s3/{layout}")).MustBe(Errno.None, "");
            var parts = await user.PutPartsAsync(layout, "f", bytes);
            if (layout == "replica")
            {
                var replicas = nodes
                    .All.SelectMany(one =>
                        new DirectoryInfo(Path.Combine(one.Data, "fst")).GetFiles("*", SearchOption.AllDirectories)
                    )
                    .Where(file => file.Length == 5 << 20)
                    .ToList();
                Assert.Equal(2, replicas.Count);
                await using var damaged = replicas[0].OpenWrite();
                await damaged.WriteAsync(new byte[64]);
            }

            await user.CompleteMultipartUploadAsync(parts);

            Assert.True((await user.ReadBytesAsync(layout, "f")).AsSpan().SequenceEqual(bytes), layout);
            (await node.CliAsync("fileinfo", $"/eos/dev/s3/{layout}/f")).MustBe(Errno.None, $"Layout: {layout}");
        }
    }

    private static async Task<int> CountRequestsAsync(EosProcess node)
    {
        using var http = OwnHttp.Client($"http://{node.Status.Fst}");
        var lines = (await http.GetStringAsync($"http://{node.Status.Fst}/metrics")).Split('\n');
        return lines.Where(line => line.StartsWith("eos_requests_total")).Sum(line => int.Parse(line.Split(' ')[^1]));
    }

    /// <summary>Returns the number of bytes that the node has written to files and sockets.</summary>
    private static long WrittenBy(EosProcess node) =>
        long.Parse(File.ReadLines($"/proc/{node.Pid}/io").Single(line => line.StartsWith("wchar")).Split(' ')[1]);
}
