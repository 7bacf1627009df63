using System.Globalization;
using Eos.Kernel;
using Eos.Tests.Support;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>What a small PUT by one client costs three nodes with two replicas.</summary>
public sealed class S3CostTests(ITestOutputHelper output)
{
    private const int Objects = 150;

    /// <summary>Sessions, leases, totals, heartbeats and joined deletions follow the clock, not the requests.</summary>
    private const int BackgroundCommitsPerSecond = 30,
        BackgroundRequestsPerSecond = 5,
        BackgroundSyncsPerSecond = 25,
        BackgroundMessagesPerSecond = 400;

    /// <summary>A request and a response each: bucket, open, commit, journal append, and the two followers.</summary>
    private const int MaxMessages = 12;

    [CompilerFact]
    public async Task A_new_key_and_an_overwrite_take_two_requests_one_commit_and_one_sync_per_replica()
    {
        using var syncs = await SyncFaults.MadeAsync();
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
                await user.PutAsync("cost", $"{i}", text);
            var cost = (await CountAsync()).Zip(before, (after, earlier) => after - earlier).ToArray();
            var seconds = 1 + (SystemClock.Instance.Now - begun).TotalSeconds;

            output.WriteLine($"{text}, {seconds:f1} s: requests, commits, syncs, messages = {string.Join(", ", cost)}");
            // The lookup of the bucket and the open. A staged overwrite takes two more.
            Assert.InRange(cost[0], 2 * Objects, (2 * Objects) + (BackgroundRequestsPerSecond * seconds));
            Assert.InRange(cost[1], Objects, Objects + (BackgroundCommitsPerSecond * seconds));
            Assert.InRange(cost[2], 2 * Objects, (2 * Objects) + (BackgroundSyncsPerSecond * seconds));
            Assert.InRange(cost[3], 2 * Objects, (MaxMessages * Objects) + (BackgroundMessagesPerSecond * seconds));
            Assert.Equal(text, await user.ReadAsync("cost", "0"));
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

    private static async Task<double> CountCommitsAsync(EosProcess node)
    {
        using var client = await RespClient.ConnectAsync(System.Net.IPEndPoint.Parse(node.Status.Values["redis"]).Port);
        return Sum((await client.AskAsync("raft-info")).Replace(" +", "\n"), "COMMIT-INDEX");
    }

    private static double Sum(string page, string name) =>
        page.Split('\n')
            .Where(line => line.StartsWith(name, StringComparison.Ordinal))
            .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
}
