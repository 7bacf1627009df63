using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;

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
}
