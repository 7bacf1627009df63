using Akka.Actor;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Checks that each client request is applied exactly once and answered, despite leader changes.</summary>
public sealed class KvExactlyOnceTests
{
    private const int Numbers = 4_000;

    /// <summary>
    /// Allocates numbers one by one while leaders step down and stop, then checks that none is skipped or repeated.
    /// </summary>
    [Fact]
    public async Task Every_entry_is_applied_exactly_once_across_leader_changes()
    {
        await using var nodes = await KvNodes.Start(members: 3, others: 1);
        await nodes.Leader();
        var beside = TakeMany(nodes[0]);
        var away = TakeMany(nodes[3]);
        for (var round = 0; !beside.IsCompleted || !away.IsCompleted || round < 4; round++)
        {
            var leader = await nodes.Leader();
            if (leader == nodes[0] || round % 2 == 0)
            {
                var next = nodes.All.Take(3).First(n => n != leader);
                await Eventually.Is(
                    async () =>
                    {
                        // The transfer is rejected while the successor lags behind.
                        await leader.Member.Ask<object>(new HandOver(next.Id), Eventually.Timeout);
                        return (await leader.Describe()).Leadership.Serves;
                    },
                    serves => !serves,
                    "the leader steps down"
                );
            }
            else
            {
                await leader.Stop();
                await nodes.Leader();
                await leader.Start();
            }
        }
        var taken = (await beside).Concat(await away).ToList();
        Assert.Equal(2 * Numbers, taken.Distinct().Count());
        Assert.Equal(new NumbersTaken(taken.Max() + 1, 1), await nodes[3].Client.DoAsync(new TakeNumbers("c", 1)));
        Assert.Equal((ulong)taken.Count, taken.Max() - taken.Min() + 1);
    }

    /// <summary>Allocates numbers in concurrent batches, so that requests are always in flight.</summary>
    private static async Task<List<ulong>> TakeMany(KvNode node)
    {
        var client = node.Client;
        var taken = new List<ulong>();
        for (var i = 0; i < Numbers; i += 40)
            foreach (
                var answer in await Task.WhenAll(
                    Enumerable.Range(0, 40).Select(_ => client.DoAsync(new TakeNumbers("c", 1)))
                )
            )
                taken.Add(Assert.IsType<NumbersTaken>(answer).First);
        return taken;
    }
}
