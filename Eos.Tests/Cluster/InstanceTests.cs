using System.Collections.Immutable;
using Akka.Actor;
using Eos.Instance;
using Eos.Kernel;
using Eos.Master;
using Eos.Tests.Support;
using static Eos.Instance.InstanceProtocol;
using SetConfiguration = Eos.Kv.SystemProtocol.SetConfiguration;

namespace Eos.Tests.Cluster;

/// <summary>Tests the instance configuration when it is stored in a Raft group.</summary>
public sealed class InstanceTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly OpSource _ops = OpSource.Fresh();

    [Fact]
    public async Task A_change_made_through_any_node_is_visible_on_all_and_survives_restarts()
    {
        await using var nodes = await KvNodes.Start(members: 2, others: 1);
        var followers = nodes.All.Select(Follow).ToList();
        for (var i = 0; i < 3; i++)
        {
            var value = $"from {i}";
            var changed = await followers[i]
                .Actor.Ask<Changed>(new Change(_ops.Next(), _ => Revision.Set("test", "key", value)), Timeout);
            Assert.Equal(value, changed.State["test", "key"]);
            foreach (var (_, heard) in followers)
                while ((await heard.Next<Published>()).State["test", "key"] != value) { }
        }
        await nodes[0].Stop();
        await nodes[0].Start();
        var (_, again) = Follow(nodes[0]);
        while ((await again.Next<Published>()).State["test", "key"] != "from 2") { }
    }

    [Fact]
    public async Task Concurrent_changes_through_all_nodes_are_all_applied_and_logged()
    {
        const int Each = 20;
        await using var nodes = await KvNodes.Start(members: 2, others: 1);
        var followers = nodes.All.Select(Follow).ToList();
        await Task.WhenAll(
            followers.SelectMany(f =>
                Enumerable
                    .Range(0, Each)
                    .Select(_ =>
                        f.Actor.Ask<Changed>(
                            new Change(_ops.Next(), now =>
                                Revision.Set("test", "count", $"{int.Parse(now["test", "count"] ?? "0") + 1}")
                            ),
                            Timeout
                        )
                    )
            )
        );
        foreach (var (_, heard) in followers)
            while ((await heard.Next<Published>()).State["test", "count"] != $"{3 * Each}") { }
        var log = await followers[2].Actor.Ask<Rows>(new ReadRows(InstanceRows.Log), Timeout);
        Assert.Equal(
            Enumerable.Range(1, 3 * Each).Select(n => $"set config test:count => {n}"),
            log.Values.Values.Select(line => line[(line.IndexOf(" : ", StringComparison.Ordinal) + 3)..])
        );
    }

    [Fact]
    public async Task A_change_retried_through_another_node_is_applied_once()
    {
        await using var nodes = await KvNodes.Start(members: 1, others: 1);
        var change = new Change(_ops.Next(), now =>
            now["test", "key"] is null ? Revision.Set("test", "key", "new") : Revision.Refuse(Errno.Exists, "there")
        );
        var first = Follow(nodes[0]).Actor;
        var second = Follow(nodes[1]).Actor;
        await first.Ask<Changed>(change, Timeout);
        var again = await second.Ask<Changed>(change, Timeout);
        Assert.Equal(1ul, again.State.Changes);
        var other = await second.Ask<NotChanged>(change with { Op = _ops.Next() }, Timeout);
        Assert.Equal(Errno.Exists, other.Refusal.Why);
    }

    [Fact]
    public async Task A_change_is_published_to_the_other_nodes_without_polling()
    {
        await using var nodes = await KvNodes.Start(members: 1, others: 1);
        var mediator = nodes[0].System.ActorOf(Props.Create(() => new Mediator()));
        var first = Follow(nodes[0], TimeSpan.FromHours(1), mediator);
        var second = Follow(nodes[1], TimeSpan.FromHours(1), mediator);
        await second.Heard.Next<Published>();
        await first.Actor.Ask<Changed>(new Change(_ops.Next(), _ => Revision.Set("test", "key", "new")), Timeout);
        while ((await second.Heard.Next<Published>()).State["test", "key"] != "new") { }
    }

    [Fact]
    public async Task A_change_of_credentials_reaches_neither_cluster_pictures_nor_subscribers_to_settings()
    {
        await using var nodes = await KvNodes.Start(members: 1);
        var format = Roster.RosterState.WriteFormat(Levels.ConfigurationDeltasFormat);
        await nodes[0].Client.DoAsync(new SetConfiguration(null, format, null), Timeout);
        var (actor, heard) = Follow(nodes[0]);
        var settings = new Collector(nodes[0].System);
        actor.Tell(new Subscribe { SkipsAccounts = true }, settings.Ref);
        await heard.Next<Published>();
        await settings.Next<Published>();
        var before = await new ClusterLook(nodes[0].Client).TakeAsync(Timeout);

        await actor.Ask<Changed>(new Change(_ops.Next(), _ => Revision.Set("password", "id", "row")), Timeout);
        await actor.Ask<Changed>(new Change(_ops.Next(), _ => Revision.Set("test", "key", "new")), Timeout);

        Assert.Equal(new RowEdit("password", "id", null, "row"), Assert.Single((await heard.Next<Published>()).Edits));
        Assert.Equal("new", (await settings.Next<Published>()).State["test", "key"]);
        var after = await new ClusterLook(nodes[0].Client).TakeAsync(Timeout);
        Assert.Same(before!.Values, after!.Values);
        Assert.Equal(before.Version + 2, after.Version);
    }

    [Fact]
    public async Task A_bulk_change_interrupted_by_the_loss_of_the_leader_is_atomic()
    {
        const int Keys = 300;
        await using var nodes = await KvNodes.Start(members: 3);
        var leader = await nodes.Leader();
        var other = Follow(nodes.All.First(n => n != leader));
        await other.Actor.Ask<Changed>(All("old"), Timeout);
        var reply = other.Actor.Ask<IReply>(All("new"), Timeout * 2);
        await leader.Stop();
        var told = await reply;
        var state = (await other.Actor.Ask<Changed>(new Change(_ops.Next(), _ => Revision.None), Timeout)).State;
        Assert.Equal(Keys, state.Section("test").Count);
        var value = Assert.Single(state.Section("test").Values.Distinct());
        Assert.True(value == "new" || told is not Changed);
        while (!other.Heard.IsEmpty)
            Assert.InRange((await other.Heard.Next<Published>()).State.Section("test").Values.Distinct().Count(), 0, 1);
        await leader.Start();
        var again = (await Follow(leader).Heard.Next<Published>()).State;
        Assert.True(Assert.Single(again.Section("test").Values.Distinct()) == "new" || told is not Changed);

        Change All(string text) =>
            new(_ops.Next(), _ =>
                Revision.None with
                {
                    Values = Enumerable
                        .Range(0, Keys)
                        .ToImmutableSortedDictionary(i => $"test:{i}", _ => (string?)text, StringComparer.Ordinal),
                    Note = $"loaded config {text}",
                    Name = text,
                }
            );
    }

    /// <summary>A fake publish/subscribe mediator for two actor systems in one process.</summary>
    private sealed class Mediator : ReceiveActor
    {
        public Mediator()
        {
            var readers = new List<IActorRef>();
            Receive<Akka.Cluster.Tools.PublishSubscribe.Subscribe>(s => readers.Add(s.Ref));
            Receive<Akka.Cluster.Tools.PublishSubscribe.Publish>(p => readers.ForEach(r => r.Tell(p.Message)));
        }
    }

    private static (IActorRef Actor, Collector Heard) Follow(KvNode node) =>
        Follow(node, TimeSpan.FromMilliseconds(500), ActorRefs.Nobody);

    private static (IActorRef Actor, Collector Heard) Follow(KvNode node, TimeSpan poll, IActorRef mediator)
    {
        var settings = new InstanceSettings(poll, Timeout, 1000);
        var actor = node.System.ActorOf(
            InstanceActor.Props(new GroupBook(node.Client), settings, SystemClock.Instance, mediator)
        );
        var heard = new Collector(node.System);
        actor.Tell(new Subscribe(), heard.Ref);
        return (actor, heard);
    }
}
