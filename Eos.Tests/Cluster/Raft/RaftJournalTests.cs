using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Persistence;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests journal fencing and leases between several nodes that share a Raft group.</summary>
public sealed class RaftJournalTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private const string LongSession = "eos.journal.session.duration = 60s";

    [Fact]
    public async Task Writes_of_the_previous_activation_are_rejected_after_the_new_one_has_recovered()
    {
        await using var nodes = await KvNodes.Start(members: 2, hocon: LongSession);
        var before = new Writer(nodes[0], "x");
        var after = new Writer(nodes[1], "x");
        Assert.Equal(0, await before.Recover());
        Assert.IsType<WriteMessageSuccess>(await before.Write(1));
        Assert.Equal(1, await after.Recover());
        var failure = Assert.IsType<WriteMessageFailure>(await before.Write(2));
        Assert.IsType<StaleWriterException>(failure.Cause);
        Assert.IsType<WriteMessageSuccess>(await after.Write(2));
        Assert.Equal(2, await before.Recover());
    }

    /// <summary>A shard's lease fences the persistence ids of that shard, regardless of node sessions.</summary>
    [Fact]
    public async Task Without_the_lease_of_its_shard_a_node_neither_recovers_nor_writes()
    {
        await using var nodes = await KvNodes.Start(members: 2, hocon: LongSession);
        foreach (var node in nodes.All)
            node.Group.FenceBy(id => id.StartsWith("dir-", StringComparison.Ordinal) ? "shard-1" : null);
        var here = new Writer(nodes[0], "dir-1");
        var there = new Writer(nodes[1], "dir-1");
        var leaseHere = LeaseOf(nodes[0], "shard-1");
        var leaseThere = LeaseOf(nodes[1], "shard-1");
        Assert.IsType<StaleWriterException>(await here.FailToRecover());

        Assert.True(await leaseHere.Acquire());
        Assert.Equal(0, await here.Recover());
        Assert.IsType<WriteMessageSuccess>(await here.Write(1));
        Assert.False(await leaseThere.Acquire());
        Assert.IsType<StaleWriterException>(await there.FailToRecover());

        Assert.True(await leaseHere.Release());
        Assert.False(leaseHere.CheckLease());
        Assert.IsType<StaleWriterException>(Assert.IsType<WriteMessageFailure>(await here.Write(2)).Cause);
        await Eventually.Is(() => leaseThere.Acquire(), got => got, "it is given back");
        Assert.True(leaseThere.CheckLease());
        Assert.Equal(1, await there.Recover());
        Assert.IsType<WriteMessageSuccess>(await there.Write(2));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    public async Task An_empty_journal_of_a_shard_is_claimed_only_by_its_first_write(int formatOfStore)
    {
        await using var nodes = await KvNodes.Start(members: 1, hocon: LongSession);
        var group = nodes[0].Group;
        group.FenceBy(_ => "shard-1");
        var format = ImmutableSortedDictionary<string, string?>.Empty.Add(
            SystemConfiguration.FormatKey,
            $"{formatOfStore}"
        );
        Assert.IsNotType<Refused>(await group.Client.DoAsync(new SetConfiguration(null, format, null)));
        Assert.True(await LeaseOf(nodes[0], "shard-1").Acquire());
        var trim = new TrimJournal("dir-1", await group.FenceOfAsync("dir-1", Timeout), 0);
        var writer = new Writer(nodes[0], "dir-1");

        Assert.Equal(0, await writer.Recover());
        Assert.Contains("claimed by nobody", Assert.IsType<Refused>(await group.Client.DoAsync(trim)).Text);

        Assert.IsType<WriteMessageSuccess>(await writer.Write(1));
        Assert.IsType<Done>(await group.Client.DoAsync(trim));
        Assert.IsType<WriteMessageFailure>(await writer.Write(1));
        Assert.Equal(1, await writer.Recover());
    }

    [Fact]
    public async Task The_next_holder_of_a_shard_recovers_and_writes_without_a_claim()
    {
        await using var nodes = await KvNodes.Start(members: 1, hocon: LongSession);
        var group = nodes[0].Group;
        group.FenceBy(_ => "shard-1");
        var format = ImmutableSortedDictionary<string, string?>.Empty.Add(SystemConfiguration.FormatKey, "8");
        Assert.IsType<ConfigurationSet>(await group.Client.DoAsync(new SetConfiguration(null, format, null)));
        var lease = LeaseOf(nodes[0], "shard-1");
        var writer = new Writer(nodes[0], "dir-1");
        Assert.True(await lease.Acquire());
        var first = await group.FenceOfAsync("dir-1", Timeout);
        Assert.Equal(0, await writer.Recover());
        Assert.IsType<WriteMessageSuccess>(await writer.Write(1));
        await lease.Release();
        Assert.True(await lease.Acquire());

        Assert.Equal(1, await writer.Recover());

        var foreign = await group.Client.DoAsync(new TrimJournal("dir-1", new Fence("other", 1), 0));
        Assert.Contains($"'shard-1' under token {first.Token},", Assert.IsType<Refused>(foreign).Text);
        Assert.IsType<WriteMessageSuccess>(await writer.Write(2));
    }

    [Fact]
    public async Task Leases_of_a_node_end_with_its_session_and_their_owners_are_notified()
    {
        await using var nodes = await KvNodes.Start(members: 2, hocon: LongSession);
        var mine = LeaseOf(nodes[0], "shard-1");
        var theirs = LeaseOf(nodes[1], "shard-1");
        var lost = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var ear = new Collector(nodes[0].System);
        nodes[0].System.EventStream.Subscribe(ear.Ref, typeof(NodeSessionLost));
        Assert.True(await mine.Acquire(lost.SetResult));
        Assert.False(await theirs.Acquire());

        var session = nodes[0].Group.Session;
        await nodes[1].Client.DoAsync(new ReleaseLease(session.LeaseName, (await session.Begun).Token));
        Assert.IsType<LeaseException>(await lost.Task.WaitAsync(Timeout));
        Assert.Equal(session.Holder, (await ear.Next<NodeSessionLost>()).Holder);
        Assert.False(mine.CheckLease());
        Assert.False(session.Holds);
        Assert.True(await theirs.Acquire());
        await Assert.ThrowsAsync<LeaseException>(() => mine.Acquire());
    }

    [Fact]
    public async Task Leases_of_a_stopped_node_are_free_when_its_session_expires()
    {
        await using var nodes = await KvNodes.Start(members: 1, others: 1);
        Assert.True(await LeaseOf(nodes[1], "shard-1").Acquire());
        Assert.False(await LeaseOf(nodes[0], "shard-1").Acquire());
        await nodes[1].Stop();
        var session = nodes[0].Group.Session;
        await Eventually.Is(
            () => session.Over.IsCancellationRequested ? Task.FromResult(true) : LeaseOf(nodes[0], "shard-1").Acquire(),
            got => got,
            "the lease is free"
        );
    }

    /// <summary>
    /// A shard whose lease request timed out may start on another node, which a late grant must not prevent.
    /// </summary>
    [Fact]
    public async Task A_lease_granted_after_its_request_timed_out_becomes_available_to_another_node()
    {
        await using var nodes = await KvNodes.Start(
            members: 2,
            others: 1,
            hocon: $"{LongSession}\nakka.coordination.lease.lease-operation-timeout = 1s"
        );
        var mine = LeaseOf(nodes[2], "shard-1");
        var theirs = LeaseOf(nodes[0], "shard-1");
        await Eventually.Is(() => mine.Acquire(), got => got, "the lease, once there is a leader");
        await mine.Release();
        await Eventually.Is(
            () => nodes[0].Client.LookAsync(new LookAtLeases("shard-")),
            found => found is Leases { Rows.Length: 0 },
            "it is given back"
        );
        await nodes[1].Stop();
        await Assert.ThrowsAsync<LeaseTimeoutException>(() => mine.Acquire());
        await nodes[1].Start();
        await Eventually.Is(() => theirs.Acquire(), got => got, "another node gets it");
        Assert.False(mine.CheckLease());
        await Eventually.Is(() => mine.Acquire(), got => !got, "it is the other's");
    }

    /// <summary>A stopping shard blocks its thread until the release completes.</summary>
    [Fact]
    public async Task Releasing_a_lease_does_not_wait_for_the_group()
    {
        await using var nodes = await KvNodes.Start(members: 2, hocon: LongSession);
        var lease = LeaseOf(nodes[0], "shard-1");
        Assert.True(await lease.Acquire());
        await nodes[1].Stop();
        Assert.True(lease.Release().IsCompletedSuccessfully);
        Assert.False(lease.CheckLease());
    }

    /// <summary>
    /// Log time continues from where the previous leader stopped, so a leader change expires no lease.
    /// </summary>
    [Fact]
    public async Task Sessions_and_leases_survive_a_leader_change()
    {
        await using var nodes = await KvNodes.Start(members: 3, hocon: "eos.journal.session.duration = 30s");
        var leases = nodes.All.Select((node, i) => LeaseOf(node, $"shard-{i}")).ToList();
        foreach (var lease in leases)
            Assert.True(await lease.Acquire());
        var leader = await nodes.Leader();
        await leader.Stop();
        var left = nodes.All.Where(n => n != leader).ToList();
        await nodes.Leader([.. left]);
        foreach (var node in left)
        {
            var lease = leases[nodes.All.ToList().IndexOf(node)];
            await Eventually.True(() => lease.CheckLease(), "the session is renewed with the new leader");
            Assert.False(node.Group.Session.Over.IsCancellationRequested);
        }
    }

    /// <summary>The session may or may not have expired, so the lease is treated as not held.</summary>
    [Fact]
    public async Task CheckLease_returns_false_while_the_session_cannot_be_renewed()
    {
        await using var nodes = await KvNodes.Start(members: 1);
        var lease = LeaseOf(nodes[0], "shard-1");
        Assert.True(await lease.Acquire());
        await Eventually.True(lease.CheckLease, "it is held");
        nodes[0].System.Stop(nodes[0].Member);
        await Eventually.True(() => !lease.CheckLease(), "it is not believed");
        Assert.False(nodes[0].Group.Session.Over.IsCancellationRequested);
    }

    [Fact]
    public async Task A_lease_requested_before_the_group_starts_is_released_if_the_request_timed_out()
    {
        using var raft = new RaftPlugins();
        var system = ActorSystem.Create(
            "eos",
            ConfigurationFactory
                .ParseString(RaftPlugins.Hocon + "\nakka.coordination.lease.lease-operation-timeout = 100ms")
                .WithFallback(EosNode.Configuration)
        );
        var lease = LeaseProvider.Get(system).GetLease("shard-1", RaftLease.Id, "me");
        await Assert.ThrowsAsync<LeaseTimeoutException>(() => lease.Acquire());
        raft.Start(system);
        await Eventually.Is(
            () => LeaseProvider.Get(system).GetLease("shard-2", RaftLease.Id, "me").Acquire(),
            got => got,
            "what is asked for later"
        );
        await Eventually.Is(
            () => KvGroup.Get(system).Client.LookAsync(new LookAtLeases("shard-")),
            found => found is Leases { Rows: [{ Name: "shard-2" }] },
            "the first one is free"
        );
        await system.Terminate();
    }

    /// <summary>An append may be delayed indefinitely, so its fence is checked when it is applied.</summary>
    [Fact]
    public async Task A_late_append_from_the_previous_holder_is_rejected()
    {
        await using var nodes = await KvNodes.Start(members: 2, hocon: LongSession);
        var old = nodes[0].Group;
        var next = nodes[1].Group;
        var oldFence = await old.Session.Begun;
        var nextFence = await next.Session.Begun;
        Assert.IsType<Claimed>(await old.Client.DoAsync(new ClaimJournal("x", oldFence)));
        var append = new AppendJournal("x", oldFence, 0, [Encoding.UTF8.GetBytes("late")], []);
        Assert.Equal(new Claimed(0), await next.Client.DoAsync(new ClaimJournal("x", nextFence)));
        Assert.Equal(Kernel.Errno.Stale, Assert.IsType<Refused>(await old.Client.DoAsync(append)).Why);
        Assert.IsType<Done>(await next.Client.DoAsync(append with { Fence = nextFence }));
    }

    /// <summary>While the Raft journal waits, other Akka.Persistence journals and actors keep running.</summary>
    [Fact]
    public async Task A_group_without_a_leader_does_not_block_other_journals()
    {
        using var raft = new RaftPlugins();
        var system = ActorSystem.Create(
            "eos",
            ConfigurationFactory.ParseString(RaftPlugins.Hocon).WithFallback(EosNode.Configuration)
        );
        var waiting = new Writer(system, RaftJournal.Id, "x");
        var other = new Writer(system, "akka.persistence.journal.inmem", "y");
        var recovery = waiting.Recover();
        var write = waiting.Write(1);
        await other.Recover();
        for (var number = 1; number <= 100; number++)
            Assert.IsType<WriteMessageSuccess>(await other.Write(number));
        Assert.False(recovery.IsCompleted || write.IsCompleted);
        raft.Start(system);
        Assert.Equal(0, await recovery);
        Assert.IsType<WriteMessageSuccess>(await write);
        await system.Terminate();
    }

    /// <summary>
    /// After this activation loads a snapshot, another may save a newer one and delete the events before it.
    /// </summary>
    [Fact]
    public async Task A_recovery_that_would_miss_deleted_events_fails()
    {
        await using var nodes = await KvNodes.Start(members: 1, hocon: LongSession);
        var writer = new Writer(nodes[0], "x");
        await writer.Recover();
        for (var number = 1; number <= 5; number++)
            await writer.Write(number);
        await writer.Delete(3);
        Assert.Equal(5, await writer.Recover());
        Assert.Equal(5, await writer.Recover(from: 4));
        Assert.IsType<StaleWriterException>(await writer.FailToRecover(from: 3));
    }

    [Fact]
    public async Task An_event_that_is_too_large_is_rejected_with_its_size()
    {
        await using var nodes = await KvNodes.Start(members: 1, hocon: LongSession);
        var writer = new Writer(nodes[0], "x");
        await writer.Recover();
        var rejection = Assert.IsType<WriteMessageRejected>(await writer.Write(1, new string('x', 1_500_000)));
        Assert.Contains("1024000", rejection.Cause.Message, StringComparison.Ordinal);
        Assert.IsType<WriteMessageSuccess>(await writer.Write(1, new string('x', 900_000)));
    }

    /// <summary>Index rows change atomically with the event that carries them.</summary>
    [Fact]
    public async Task Index_changes_are_stored_atomically_with_their_event()
    {
        await using var nodes = await KvNodes.Start(members: 1, hocon: LongSession);
        var writer = new Writer(nodes[0], "x");
        await writer.Recover();
        Assert.IsType<WriteMessageSuccess>(await writer.Write(1, Named("k")));
        Assert.IsType<WriteMessageFailure>(await writer.Write(5, Named("l")));
        var rows = Assert.IsType<IndexRows>(
            await nodes[0].Client.LookAsync(new ScanIndex("names", default, default, 10))
        );
        Assert.Equal("k", Encoding.UTF8.GetString(Assert.Single(rows.Rows).Key.Span));
    }

    private static Lease LeaseOf(KvNode node, string name) =>
        LeaseProvider.Get(node.System).GetLease(name, RaftLease.Id, node.Id.Value);

    private static Indexed Named(string name) =>
        new(
            name,
            [new IndexOp("names", Encoding.UTF8.GetBytes(name), IndexChange.Set, Encoding.UTF8.GetBytes("here"), 0)]
        );

    /// <summary>Sends journal protocol messages as a persistent actor would.</summary>
    private sealed class Writer(ActorSystem system, string journal, string id)
    {
        private readonly Collector _ear = new(system);
        private readonly IActorRef _journal = Persistence.Instance.Apply(system).JournalFor(journal);
        private int _instance;

        public Writer(KvNode node, string id)
            : this(node.System, RaftJournal.Id, id) { }

        public async Task<long> Recover(long from = 1)
        {
            var ear = new Collector(system);
            _journal.Tell(new ReplayMessages(from, long.MaxValue, long.MaxValue, id, ear.Ref));
            while (true)
                if (await ear.Next<object>() is not ReplayedMessage and var last)
                    return Assert.IsType<RecoverySuccess>(last).HighestSequenceNr;
        }

        public async Task Delete(long to)
        {
            _journal.Tell(new DeleteMessagesTo(id, to, _ear.Ref));
            await _ear.Next<DeleteMessagesSuccess>();
        }

        public async Task<Exception> FailToRecover(long from = 1)
        {
            var ear = new Collector(system);
            _journal.Tell(new ReplayMessages(from, long.MaxValue, long.MaxValue, id, ear.Ref));
            return (await ear.Next<ReplayMessagesFailure>()).Cause;
        }

        public async Task<object> Write(long number, object? payload = null)
        {
            _journal.Tell(
                new WriteMessages(
                    [new AtomicWrite(new Persistent(payload ?? $"{id}-{number}", number, id, writerGuid: "w"))],
                    _ear.Ref,
                    ++_instance
                )
            );
            // Journals differ in the order of the two responses.
            object[] answers = [await _ear.Next<object>(), await _ear.Next<object>()];
            var answer = answers.Single(a => a is not (WriteMessagesSuccessful or WriteMessagesFailed));
            Assert.Equal(answer is WriteMessageFailure, answers.Any(a => a is WriteMessagesFailed));
            return answer;
        }
    }
}
