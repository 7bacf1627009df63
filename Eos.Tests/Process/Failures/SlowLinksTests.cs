using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Processes;

/// <summary>Tests real nodes over slow links. Time limits are generous and apply to the fastest of five runs.</summary>
public class SlowLinksTests(ITestOutputHelper output)
{
    /// <summary>
    /// Links have 50 ms of latency each way, jitter and stalls. The relaxed preset must hold only one election, and
    /// writes must share round trips.
    /// </summary>
    [Fact]
    public async Task Distant_nodes_elect_a_leader_once_and_write_in_few_round_trips()
    {
        await using var group = new QdbProcesses(3, ["eos.raft.timeouts=relaxed"]);
        foreach (var link in group.Links.All)
            link.Slow(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(10));
        await group.StartAsync();
        await group.SettleAsync();
        var leader = await group.LeaderAsync();
        var term = await group.Nodes[leader].InfoAsync("TERM");

        using var client = await RespClient.ConnectAsync(group.Nodes[leader].Redis);
        Assert.Equal("+OK", await client.AskAsync("SET wan warm"));
        var took = new List<TimeSpan>();
        var limit = TimeSpan.FromSeconds(3); // A round trip takes 100 to 120 ms.
        for (var round = 0; round < 5 && took.All(time => time >= limit); round++)
        {
            using var clock = new MachineClock();
            await client.SendAsync(
                Enumerable.Range(0, 1000).SelectMany(i => RespClient.Command("SET", $"wan{i}", $"{round}")).ToArray()
            );
            for (var i = 0; i < 1000; i++)
                Assert.Equal("+OK", await client.ReadAsync());
            took.Add(clock.Elapsed);
        }
        output.WriteLine(
            $"1000 writes at a time: {string.Join(", ", took.Select(t => $"{t.TotalMilliseconds:0} ms"))}"
        );
        Assert.True(
            took.Min() < limit,
            $"the quickest of five times 1000 writes took {took.Min()}, one after the other 100 s"
        );

        // Stall each direction in turn, for longer than the heartbeat interval but less than the election timeout.
        foreach (var link in group.Links.All)
        {
            link.Cut();
            using var stall = new PeriodicTimer(TimeSpan.FromSeconds(1.5));
            await stall.WaitForNextTickAsync();
            link.Heal();
            Assert.Equal("+OK", await client.AskAsync("SET wan stalled"));
        }
        await group.SettleAsync();
        Assert.Equal(leader, await group.LeaderAsync());
        Assert.Equal(term, await group.Nodes[leader].InfoAsync("TERM"));
    }

    /// <summary>
    /// Lists through a node that does not host the directory. OperationTests counts the round trips: three for the path
    /// and four for the pages. One per entry would take 100 s.
    /// </summary>
    [Fact]
    public async Task A_listing_of_a_thousand_entries_takes_few_round_trips_over_slow_links()
    {
        const int entries = 1000;
        await using var nodes = new QdbProcesses(
            3,
            ["eos.raft.timeouts=relaxed", "eos.journal.session.duration=30s"],
            roles: "qdb,mgm,fst"
        );
        await nodes.StartAsync();
        await nodes.ServesAsync(0);
        await using var maker = nodes.Client(0);
        await Eventually.Is(
            async () => (await maker.FilesystemsAsync()).Rows.Count(r => r.Active == Eos.Api.Activity.Online),
            online => online == 3,
            "all filesystems are online"
        );
        await maker.MakeDirectoryAsync("/eos/dev/many");
        await Parallel.ForEachAsync(
            Enumerable.Range(0, entries),
            new ParallelOptions { MaxDegreeOfParallelism = 32 },
            async (i, _) => await maker.PutAsync($"/eos/dev/many/f{i:d4}", new MemoryStream([]))
        );
        var directory = ((DirectoryInformation)await maker.InfoAsync("/eos/dev/many")).Directory.Id;
        using var homes = new DirectoryHostFinder(nodes);
        var home = await Eventually.Is(
            () => homes.FindHostAsync(directory),
            node => node >= 0,
            "the directory lives somewhere"
        );
        var reader = (home + 1) % 3;
        await nodes.ServesAsync(reader);
        await using var client = nodes.Client(reader);

        var delay = TimeSpan.FromMilliseconds(50);
        var jitter = TimeSpan.FromMilliseconds(10);
        foreach (var link in nodes.Links.All)
            link.Slow(delay, jitter);
        var took = new List<TimeSpan>();
        var limit = 50 * 2 * (delay + jitter);
        for (var round = 0; round < 5 && took.All(time => time >= limit); round++)
            took.Add(await ListAsync());
        output.WriteLine($"{entries} entries: {string.Join(", ", took.Select(t => $"{t.TotalMilliseconds:0} ms"))}");
        Assert.True(took.Min() < limit, $"the quickest of five listings took {took.Min()}");

        // Stall the link to the directory's node during a listing.
        nodes.Links[reader, home].Cut();
        var stalled = ListAsync();
        using (var stall = new PeriodicTimer(TimeSpan.FromSeconds(1.5)))
            await stall.WaitForNextTickAsync();
        nodes.Links.Heal();
        output.WriteLine($"with a stall of 1.5 s: {(await stalled).TotalMilliseconds:0} ms");

        async Task<TimeSpan> ListAsync()
        {
            using var clock = new MachineClock();
            Assert.Equal(entries, await client.ListAsync("/eos/dev/many").CountAsync());
            return clock.Elapsed;
        }
    }
}
