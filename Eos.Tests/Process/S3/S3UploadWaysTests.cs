using Amazon.S3;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests bulk inline and direct uploads on three nodes, where some have no replica at the endpoint.</summary>
public sealed class S3UploadWaysTests
{
    [Fact]
    public async Task Digests_conditions_and_versions_hold_for_inline_and_direct_uploads()
    {
        await using var nodes = await EosNodes.StartedAsync(3);
        using var http = OwnHttp.Client($"http://{nodes[0].Status.Fst}");
        using var user = await CreateAsync(nodes[0], 2001);
        await CheckAsync(user, "medium", 300_000);
        await CheckAsync(user, "large", 2_500_000);

        var metrics = (await http.GetStringAsync($"http://{nodes[0].Status.Fst}/metrics")).Split('\n');
        Assert.InRange(Count("inline"), 5, int.MaxValue);
        Assert.InRange(Count("direct"), 5, int.MaxValue);

        int Count(string way) =>
            metrics
                .Where(line =>
                    line.StartsWith("eos_uploads_total", StringComparison.Ordinal)
                    && line.Contains($"way=\"{way}\"", StringComparison.Ordinal)
                )
                .Sum(line => int.Parse(line.Split(' ')[^1], System.Globalization.CultureInfo.InvariantCulture));
    }

    private static async Task CheckAsync(S3User user, string bucket, int size)
    {
        const string key = "a/b/key";
        await user.PutBucketAsync(bucket);
        await Eventually.Is(
            () => Record.ExceptionAsync(() => user.PutAsync(bucket, "empty", "")),
            error => error is null,
            "it stores"
        );
        var tag = "";
        foreach (var letter in "abcd")
        {
            tag = (await user.PutAsync(bucket, key, Text(letter))).ETag;
            var md5 = ChecksumStream.Compute(Kernel.ChecksumType.Md5, await user.ReadBytesAsync(bucket, key));
            Assert.Equal($"\"{md5.Hex}\"", tag);
            Assert.Equal(tag, (await user.GetObjectMetadataAsync(bucket, key)).ETag);
        }

        var wrong = Convert.ToBase64String(new byte[16]);
        await RefusedAsync("BadDigest", user.PutAsync(bucket, key, Text('x'), put => put.MD5Digest = wrong));
        await RefusedAsync("PreconditionFailed", user.PutAsync(bucket, key, Text('x'), put => put.IfNoneMatch = "*"));
        await user.PutAsync(bucket, key, Text('e'), put => put.IfMatch = tag);
        await user.PutBucketVersioningAsync(
            new()
            {
                BucketName = bucket,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        var version = (await user.PutAsync(bucket, key, Text('f'))).VersionId;

        Assert.Equal(Text('f'), await user.ReadAsync(bucket, key, Assert.IsType<string>(version)));
        Assert.Equal(Text('e'), await user.ReadAsync(bucket, key, "null"));
        Assert.Equal([key, "empty"], await user.KeysAsync(bucket));

        string Text(char letter) => new(letter, size);
    }
}
