using System.Globalization;
using Eos.Kernel;
using Eos.Tests.Support;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Measures the cost of one client's small PUTs on three nodes with two replicas.</summary>
public sealed class S3CostTests(ITestOutputHelper output)
{
    private const int Objects = 150;

    /// <summary>Sessions, leases, totals, heartbeats and batched deletions scale with time, not requests.</summary>
    private const int BackgroundCommitsPerSecond = 30,
        BackgroundRequestsPerSecond = 5,
        BackgroundSyncsPerSecond = 25,
        BackgroundMessagesPerSecond = 400;

    /// <summary>Two messages each for the two replicas, the commit, the append and the two followers.</summary>
    private const int MaxMessages = 12;

    private const int SinglePuts = 24;

    /// <summary>Each slow upload costs an extra commit, because the directory persists its open.</summary>
    private const int MaxSlowUploads = 10;

    [CompilerFact]
    public async Task A_new_key_and_an_overwrite_take_one_request_one_commit_and_one_sync_per_replica()
    {
        using var syncs = await SyncFaults.CreateAsync();
        await using var nodes = await EosNodes.StartedAsync(3, _ => syncs.Environment);
        using var http = OwnHttp.Client($"http://{nodes[0].Status.Fst}");
        using var user = await S3User.CreateAsync(nodes[0], 2001);
        await user.PutBucketAsync("cost");
        await Eventually.Is(
            () => Record.ExceptionAsync(() => user.PutAsync("cost", "first", "1")),
            error => error is null,
            "it stores"
        );
        syncs.Watch(".eospacks/");

        foreach (var text in (string[])["new", "overwritten"])
        {
            var begun = SystemClock.Instance.Now;
            var before = await CountAsync();
            for (var i = 0; i < Objects; i++)
                await user.PutAsync("cost", $"object-{i}", text);
            var cost = (await CountAsync()).Zip(before, (after, earlier) => after - earlier).ToArray();
            var seconds = 1 + (SystemClock.Instance.Now - begun).TotalSeconds;

            output.WriteLine($"{text}, {seconds:f1} s: requests, commits, syncs, messages = {string.Join(", ", cost)}");
            Assert.InRange(cost[0], Objects, Objects + (BackgroundRequestsPerSecond * seconds));
            Assert.InRange(cost[1], Objects, Objects + (BackgroundCommitsPerSecond * seconds));
            Assert.InRange(cost[2], 2 * Objects, (2 * Objects) + (BackgroundSyncsPerSecond * seconds));
            Assert.InRange(cost[3], 2 * Objects, (MaxMessages * Objects) + (BackgroundMessagesPerSecond * seconds));
            Assert.Equal(text, await user.ReadAsync("cost", "object-0"));
            await CheckSinglePutsAsync(text);
        }

        Assert.InRange(await CountObjectCommitsAsync(nodes), 2 * Objects, (2 * Objects) + MaxSlowUploads);

        // The bounds above grow with time. Background work affects only some PUTs, so check the cheaper ones.
        async Task CheckSinglePutsAsync(string text)
        {
            var metrics = $"http://{nodes[0].Status.Fst}/metrics";
            List<double> requestCounts = [];
            List<long> syncCounts = [];
            for (var i = 0; i < SinglePuts; i++)
            {
                var earlierRequests = Sum(await http.GetStringAsync(metrics), "eos_requests_total");
                var earlierSyncs = syncs.Count;
                await user.PutAsync("cost", $"sample-{i}", text);
                syncCounts.Add(syncs.Count - earlierSyncs);
                requestCounts.Add(Sum(await http.GetStringAsync(metrics), "eos_requests_total") - earlierRequests);
            }

            Assert.InRange(requestCounts.Order().ElementAt(SinglePuts / 4), 0, 1);
            Assert.InRange(syncCounts.Min(), 0, 2); // A slow overwrite overlaps the previous one's deletions.
        }

        async Task<double[]> CountAsync()
        {
            var pages = await Task.WhenAll(
                nodes.All.Select(node => http.GetStringAsync($"http://{node.Status.Fst}/metrics"))
            );
            var commits = await Task.WhenAll(nodes.All.Select(CountCommitsAsync));
            return
            [
                Sum(pages[0], "eos_requests_total"),
                commits.Max(),
                syncs.Count,
                pages.Sum(page => Sum(page, "akka_remote_messages_sent_total")),
            ];
        }
    }

    /// <summary>Kills the first node and counts the commits in its log that mention one of the objects.</summary>
    private static async Task<int> CountObjectCommitsAsync(EosNodes nodes)
    {
        var last = (await Task.WhenAll(nodes.All.Select(CountCommitsAsync))).Max();
        await Eventually.Is(() => CountCommitsAsync(nodes[0]), index => index >= last, "the node has all commits");
        await nodes[0].KillAsync();

        var appends = await LoggedAppends.ReadAsync(Path.Combine(nodes[0].Data, "qdb/main/log.db"));
        return appends
            .Where(append => append.Events.Any(bytes => bytes.Span.IndexOf("object-"u8) >= 0))
            .DistinctBy(append => (append.PersistenceId, append.ExpectedSequenceNr))
            .Count();
    }

    private static async Task<double> CountCommitsAsync(EosProcess node)
    {
        using var client = await node.ConnectToRedisAsync();
        return Sum((await client.AskAsync("raft-info")).Replace(" +", "\n"), "COMMIT-INDEX");
    }

    private static double Sum(string page, string name) =>
        page.Split('\n')
            .Where(line => line.StartsWith(name, StringComparison.Ordinal))
            .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
}
