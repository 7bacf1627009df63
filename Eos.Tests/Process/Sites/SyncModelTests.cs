using Amazon.S3;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// Syncs random buckets and trees into Eos and out again, while sources fail or lie and runs are interrupted. The
/// copies are read by the AWS SDK, by <c>eos find</c> and <c>eos cat</c>, and from the local disk.
/// </summary>
[Collection(nameof(S3Test))]
public sealed class SyncModelTests(OneNode one) : S3Test(one)
{
    private const int Rounds = 6,
        Interrupted = 130;

    private static readonly string[] Names = ["a", "b", "c d+\u00e4", ".e"];

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public Task A_sync_stores_only_correct_data_and_names_what_is_missing(bool fromS3, bool toBucket) =>
        Seeds.ForAllAsync(3, async seed =>
        {
            var random = new Random(seed);
            await using var server = await FakeS3Server.StartAsync();
            using var local = new TemporaryFolder();
            var bucket = $"{B}-{seed}";
            var target = toBucket ? $"/eos/dev/s3/{bucket}" : $"/eos/dev/{bucket}";
            if (toBucket)
                await Ann.PutBucketAsync(bucket);
            if (toBucket && seed % 2 == 0)
                await Ann.PutBucketVersioningAsync(
                    new()
                    {
                        BucketName = bucket,
                        VersioningConfig = new() { Status = VersionStatus.Enabled },
                    }
                );

            Dictionary<string, string> source = new() { ["kept"] = "text" },
                inEos = [],
                outside = [];
            server.Put("kept", "text");
            for (var round = 0; round < Rounds; round++)
            {
                Change(random, source, server, hasAnyKeys: fromS3 && (toBucket || seed % 2 == 0));
                var isFaulty = round < Rounds - 1 && random.Next(3) > 0;
                string[] from = fromS3
                    ? ["s3://old", "--endpoint", server.Url]
                    : [WriteTree(local.Of("in"), source, server)];
                using var interrupt = new CancellationTokenSource();
                if (isFaulty && fromS3)
                    AddFault(random, source, server, interrupt);
                else if (isFaulty)
                    interrupt.CancelAfter(random.Next(100));

                string[] sync = ["sync", from[0], target, "--delete", .. from[1..]];
                var outcome = await SyncInAsync(interrupt.Token);
                if (outcome.Code == Interrupted)
                    await SyncInAsync(CancellationToken.None);

                async Task<Outcome> SyncInAsync(CancellationToken cancel)
                {
                    var result = await Node.CliAsync(sync, cancel);
                    var copy = toBucket ? await ReadBucketAsync(bucket) : await ReadDirectoryAsync(target);
                    var isHealthy =
                        server.ListFaults.IsEmpty && server.ReadFaults.IsEmpty && result.Code != Interrupted;
                    Check(
                        source,
                        inEos,
                        copy,
                        result,
                        fromS3 ? "s3://old" : from[0],
                        mustSucceed: isHealthy && (toBucket || AreFileNames(source))
                    );
                    if (!server.ListFaults.IsEmpty && result.Code != 0)
                        Assert.Empty(inEos.Keys.Except(copy.Keys));
                    inEos = copy;
                    return result;
                }

                server.ReadFaults.Clear();
                server.ListFaults.Clear();
                server.OnRequest = _ => { };
                if (!inEos.ContainsKey("kept"))
                    continue;

                outcome = await Node.CliAsync("sync", target, local.Of("out"), "--delete");
                var after = ReadTree(local.Of("out"));
                Check(
                    inEos,
                    outside,
                    after,
                    outcome,
                    target,
                    mustSucceed: AreFileNames(inEos) && !(fromS3 && toBucket)
                );
                outside = after;
            }
        });

    private static void Check(
        Dictionary<string, string> source,
        Dictionary<string, string> before,
        Dictionary<string, string> after,
        Outcome outcome,
        string top,
        bool mustSucceed
    )
    {
        var context = $"{outcome}\nsource: {string.Join('|', source.Keys)}\ncopy: {string.Join('|', after.Keys)}";
        Assert.True(outcome.Code == 0 || !mustSucceed, context);
        foreach (var (key, text) in after)
            Assert.True(
                text == source.GetValueOrDefault(key) || (outcome.Code != 0 && text == before.GetValueOrDefault(key)),
                $"wrong data in '{key}': {context}"
            );
        foreach (var key in source.Keys.Where(key => source[key] != after.GetValueOrDefault(key)))
        {
            Assert.True(outcome.Code != 0, $"'{key}' differs: {context}");
            Assert.True(!before.ContainsKey(key) || after.ContainsKey(key), $"'{key}' was removed: {context}");
            var path = $"{top}/{key}";
            var isNamed = Enumerable
                .Range(top.Length, key.Length + 2)
                .Any(end => outcome.Error.Contains($"{path[..end]}: ", StringComparison.Ordinal));

            // An entry that replaces one of another kind waits for the removals.
            Assert.True(
                isNamed || outcome.Code == Interrupted || outcome.Error.Contains("nothing was removed"),
                $"'{key}' is not named: {context}"
            );
        }
    }

    private static bool AreFileNames(Dictionary<string, string> files) =>
        files.Keys.All(key =>
            !key.Split('/').Contains("")
            && !files.Keys.Any(other => other.StartsWith($"{key}/", StringComparison.Ordinal))
        );

    /// <param name="hasAnyKeys">Whether to also use keys that no tree of files can have.</param>
    private static void Change(Random random, Dictionary<string, string> source, FakeS3Server server, bool hasAnyKeys)
    {
        for (var step = 0; step < 5; step++)
        {
            var key = string.Join('/', random.GetItems(hasAnyKeys ? [.. Names, ""] : Names, random.Next(1, 4)));
            var removed = source.Keys.Where(old =>
                old != "kept"
                && (random.Next(12) == 0 || (!hasAnyKeys && !AreFileNames(new() { [old] = "", [key] = "" })))
            );
            foreach (var old in removed.ToList())
            {
                source.Remove(old);
                server.Objects.TryRemove(old, out _);
                server.Deleted.Add(old);
            }

            if (key.Length == 0 || server.Deleted.Contains(key))
                continue;
            var size = random.GetItems([key.EndsWith('/') ? 1 : 0, 10, 3000, 200_000], 1)[0];
            server.Put(key, source[key] = random.GetHexString(size), (ObjectKind)random.Next(5));
        }
    }

    private static void AddFault(
        Random random,
        Dictionary<string, string> source,
        FakeS3Server server,
        CancellationTokenSource interrupt
    )
    {
        var (key, fault, requests) = (
            source.Keys.ElementAt(random.Next(source.Count)),
            (S3Fault)random.Next(1, 5),
            random.Next(12)
        );
        switch (random.Next(4))
        {
            case 0:
                server.ListFaults[key[..(key.LastIndexOf('/') + 1)]] = fault;
                break;
            case 1:
                server.OnRequest = _ =>
                {
                    if (Interlocked.Decrement(ref requests) == -1)
                        interrupt.CancelAfter(0);
                };
                break;
            default:
                foreach (var name in source.Keys.Where(_ => random.Next(2) == 0))
                    server.ReadFaults[name] = (S3Fault)random.Next(1, 5);
                break;
        }
    }

    private static string WriteTree(string top, Dictionary<string, string> files, FakeS3Server server)
    {
        if (Directory.Exists(top))
            Directory.Delete(top, recursive: true);
        foreach (var (key, text) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{top}/{key}")!);
            File.WriteAllText($"{top}/{key}", text);
            File.SetLastWriteTimeUtc($"{top}/{key}", server.Objects[key].Modified.UtcDateTime);
        }

        return top;
    }

    private static Dictionary<string, string> ReadTree(string top) =>
        Directory
            .EnumerateFiles(top, "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 })
            .ToDictionary(path => path[(top.Length + 1)..], File.ReadAllText);

    /// <summary>Reads all objects. The SDK compares each with its ETag.</summary>
    private Task<Dictionary<string, string>> ReadBucketAsync(string bucket) =>
        ReadAllAsync(async () => await Ann.KeysAsync(bucket), key => Ann.ReadAsync(bucket, key));

    private Task<Dictionary<string, string>> ReadDirectoryAsync(string top) =>
        ReadAllAsync(
            async () =>
            {
                var found = await Node.CliAsync("find", "-f", top);
                var paths = found.Code == (int)Errno.NoEntry ? "" : found.MustBe(Errno.None, "").Output;
                return paths
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(path => path[(top.Length + 1)..]);
            },
            name => MustAsync("cat", $"{top}/{name}")
        );

    /// <summary>A removal that an interrupted sync has sent may take effect between the listing and a read.</summary>
    private static async Task<Dictionary<string, string>> ReadAllAsync(
        Func<Task<IEnumerable<string>>> list,
        Func<string, Task<string>> read
    )
    {
        var files = new Dictionary<string, string>();
        foreach (var name in await list())
        {
            var reading = read(name);
            await reading.WhenEndedAsync();
            if (reading.IsCompletedSuccessfully || (await list()).Contains(name))
                files[name] = await reading;
        }
        return files;
    }
}
