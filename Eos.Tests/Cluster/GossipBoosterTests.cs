using Akka.Actor;
using Akka.Cluster;
using Eos.Master;
using Eos.Tests.Support;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Eos.Tests.Cluster;

/// <summary>Tests clusters whose own timers never gossip, so that every step comes from the booster.</summary>
public sealed class GossipBoosterTests
{
    private const string NoTimers = """
        akka.cluster.gossip-interval = 1h
        akka.cluster.leader-actions-interval = 1h
        akka.cluster.allow-weakly-up-members = off
        """;

    [Fact]
    public async Task Members_join_and_are_removed_without_the_timers_and_a_settled_cluster_gets_no_ticks()
    {
        Assert.Equal(2, GossipBooster.AkkaTicks.Count);
        await using var cluster = await LoopbackCluster.Start(0, NoTimers);
        var daemons = new List<CountingDaemon>();
        for (var added = 0; added < 3; added++)
            await cluster.Add(started: system => daemons.Add(new(system)));
        await SettleAsync(members: 3);

        await cluster.Crash(cluster[2]);
        await SettleAsync(members: 2);

        async Task SettleAsync(int members)
        {
            await Eventually.True(() => cluster.Nodes.All(HasAllMembers), $"{members} members are up");
            await Eventually.Is(CountNewTicksAsync, ticks => ticks == 0, "the ticks end");

            bool HasAllMembers(ActorSystem node) =>
                AkkaCluster.Get(node).State.Members is var all
                && all.Count == members
                && all.All(member => member.Status == MemberStatus.Up);
        }

        async Task<int> CountNewTicksAsync()
        {
            var before = daemons.Sum(daemon => daemon.Ticks);
            await Task.Delay(TimeSpan.FromMilliseconds(500));
            return daemons.Sum(daemon => daemon.Ticks) - before;
        }
    }

    /// <summary>Starts a booster, and counts the ticks that it sends.</summary>
    private sealed class CountingDaemon : ICanTell
    {
        private readonly ActorSelection _daemon;
        private int _ticks;

        public CountingDaemon(ActorSystem system)
        {
            _daemon = system.ActorSelection(GossipBooster.DaemonPath);
            system.ActorOf(GossipBooster.Props(this));
        }

        public int Ticks => Volatile.Read(ref _ticks);

        public void Tell(object message, IActorRef sender)
        {
            Interlocked.Increment(ref _ticks);
            _daemon.Tell(message, sender);
        }
    }
}
