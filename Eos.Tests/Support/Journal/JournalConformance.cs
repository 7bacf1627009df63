using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;

namespace Eos.Tests.Support;

/// <summary>The conformance tests that every journal must pass. They use only the journal protocol.</summary>
public abstract class JournalConformance : JournalTest
{
    /// <summary>False if the journal is lost with its actor system and accepts duplicate sequence numbers.</summary>
    protected virtual bool IsDurable => true;

    /// <summary>The number of ids in the tests of concurrent requests.</summary>
    protected virtual int ConcurrentIds => 50;

    /// <summary>A multiple of 500 that is more than the journal reads at once.</summary>
    protected virtual int ManyEvents => 5000;

    /// <summary>Returns the writer id that the journal reports for an event sent with the given writer id.</summary>
    protected virtual string StoredWriter(string sent) => sent;

    [Fact]
    public async Task An_id_without_events_has_highest_sequence_number_zero()
    {
        var (payloads, highest) = await Replay("nobody");
        Assert.Empty(payloads);
        Assert.Equal(0, highest);
    }

    [Fact]
    public async Task All_events_are_replayed_in_order()
    {
        await Write("a", 1, 50);
        var (payloads, highest) = await Replay("a");
        Assert.Equal(Payloads("a", 1, 50), payloads);
        Assert.Equal(50, highest);
    }

    [Theory]
    [InlineData(3, long.MaxValue, long.MaxValue, 3, 5)]
    [InlineData(1, 3, long.MaxValue, 1, 3)]
    [InlineData(1, long.MaxValue, 3, 1, 3)]
    [InlineData(1, 3, 2, 1, 2)]
    [InlineData(2, 3, long.MaxValue, 2, 3)]
    [InlineData(2, 2, long.MaxValue, 2, 2)]
    [InlineData(2, long.MaxValue, 1, 2, 2)]
    [InlineData(1, 5, 0, 1, 0)]
    [InlineData(3, 2, long.MaxValue, 1, 0)]
    [InlineData(6, long.MaxValue, long.MaxValue, 1, 0)]
    public async Task A_replay_respects_its_range_and_max_count(long from, long to, long max, long first, long last)
    {
        await Write("a", 1, 5);
        var (payloads, highest) = await Replay("a", from, to, max);
        Assert.Equal(Payloads("a", first, last), payloads);
        Assert.Equal(5, highest);
    }

    [Fact]
    public async Task Events_of_different_ids_are_kept_separate()
    {
        await Write("a", 1, 5);
        await Write("ab", 1, 2);
        await Write("A", 1, 3);
        Assert.Equal(Payloads("a", 1, 5), (await Replay("a")).Payloads);
        Assert.Equal(Payloads("ab", 1, 2), (await Replay("ab")).Payloads);
        Assert.Equal(Payloads("A", 1, 3), (await Replay("A")).Payloads);
    }

    [Fact]
    public async Task Many_events_are_replayed_in_order()
    {
        for (var i = 0; i < ManyEvents / 500; i++)
            await Write("a", i * 500 + 1, i * 500 + 500);
        var (payloads, highest) = await Replay("a");
        Assert.Equal(Payloads("a", 1, ManyEvents), payloads);
        Assert.Equal(ManyEvents, highest);
    }

    [Fact]
    public async Task Deleted_events_are_not_replayed()
    {
        await Write("a", 1, 5);
        await Delete("a", 3);
        Assert.Equal(Payloads("a", 4, 5), (await Replay("a")).Payloads);
        await Write("a", 6, 6);
        Assert.Equal(Payloads("a", 4, 6), (await Replay("a")).Payloads);
    }

    [Fact]
    public async Task The_highest_sequence_number_survives_the_deletion_of_all_events()
    {
        await Write("a", 1, 5);
        await Delete("a", long.MaxValue);
        var (payloads, highest) = await Replay("a");
        Assert.Empty(payloads);
        Assert.Equal(5, highest);
        await Delete("a", long.MaxValue);
        Assert.Equal(5, (await Replay("a")).Highest);
        await Write("a", 6, 7);
        await Delete("a", 6);
        Assert.Equal(Payloads("a", 7, 7), (await Replay("a")).Payloads);
    }

    [Fact]
    public async Task Deleting_the_events_of_one_id_does_not_affect_other_ids()
    {
        await Write("a", 1, 3);
        await Write("b", 1, 3);
        await Delete("a", 3);
        Assert.Equal(Payloads("b", 1, 3), (await Replay("b")).Payloads);
    }

    [Fact]
    public async Task Deleting_from_an_id_without_events_succeeds()
    {
        await Delete("nobody", 10);
        Assert.Equal(0, (await Replay("nobody")).Highest);
    }

    [Fact]
    public async Task An_atomic_write_is_acknowledged_per_event_and_replayed_completely()
    {
        var events = Enumerable.Range(1, 300).Select(i => (IPersistentRepresentation)Event("a", i)).ToImmutableList();
        var instance = Send(new AtomicWrite(events));
        var answers = await Answers(301);
        var each = answers.OfType<WriteMessageSuccess>().ToList();
        Assert.Equal(events.Select(e => e.SequenceNr), each.Select(a => a.Persistent.SequenceNr));
        Assert.All(each, a => Assert.Equal(instance, a.ActorInstanceId));
        Assert.Equal(Payloads("a", 1, 300), (await Replay("a")).Payloads);
    }

    [Fact]
    public async Task The_response_to_a_write_request_precedes_the_responses_for_its_events()
    {
        Send(new AtomicWrite(Event("a", 1)), new AtomicWrite(Event("a", 2)));
        Assert.IsType<WriteMessagesSuccessful>((await Answers(3))[0]);
        if (!IsDurable)
            return;
        Send(new AtomicWrite(Event("a", 2, "usurper")));
        Assert.Equal(1, Assert.IsType<WriteMessagesFailed>((await Answers(2))[0]).WriteCount);
    }

    [Fact]
    public async Task A_deferred_call_is_answered_after_the_preceding_events()
    {
        Send(new AtomicWrite(Event("a", 1)));
        Send(new Deferred("call"));
        var answers = (await Answers(4)).Where(answer => answer is not WriteMessagesSuccessful);
        Assert.Equal([typeof(WriteMessageSuccess), typeof(LoopMessageSuccess)], answers.Select(a => a.GetType()));
    }

    [Fact]
    public async Task Deletions_and_replays_are_published_on_the_event_stream()
    {
        await Write("a", 1, 2);
        var listener = new Collector(System);
        System.EventStream.Subscribe(listener.Ref, typeof(DeleteMessagesTo));
        await Delete("a", 1);
        Assert.Equal(1, (await listener.Next<DeleteMessagesTo>()).ToSequenceNr);
        System.EventStream.Subscribe(listener.Ref, typeof(ReplayMessages));
        await Replay("a", from: 2);
        Assert.Equal(2, (await listener.Next<ReplayMessages>()).FromSequenceNr);
    }

    [Fact]
    public async Task Each_write_response_carries_the_sender_of_its_event()
    {
        var one = new Collector(System);
        var two = new Collector(System);
        Send(new AtomicWrite(Event("a", 1, sender: one.Ref)), new AtomicWrite(Event("a", 2, sender: two.Ref)));
        var senders = new Dictionary<long, IActorRef>();
        for (var i = 0; i < 3; i++)
            if (await Probe.Next<object>() is WriteMessageSuccess m)
                senders[m.Persistent.SequenceNr] = Probe.LastSender;
        Assert.Equal(one.Ref, senders[1]);
        Assert.Equal(two.Ref, senders[2]);
    }

    [Fact]
    public async Task Writes_of_one_actor_are_acknowledged_in_order()
    {
        for (var i = 1; i <= 200; i++)
            Send(new AtomicWrite(Event("a", i)));
        var answers = await Answers(400);
        Assert.Equal(
            Enumerable.Range(1, 200).Select(i => (long)i),
            answers.OfType<WriteMessageSuccess>().Select(a => a.Persistent.SequenceNr)
        );
    }

    [Fact]
    public async Task A_replay_includes_all_writes_sent_before_it()
    {
        for (var round = 0; round < ConcurrentIds; round++)
        {
            var id = $"a{round}";
            Send([.. Enumerable.Range(1, 20).Select(i => new AtomicWrite(Event(id, i)))]);
            var reader = new Collector(System);
            Journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, id, reader.Ref), reader.Ref);
            for (var i = 1; i <= 20; i++)
                Assert.Equal(i, (await reader.Next<ReplayedMessage>()).Persistent.SequenceNr);
            Assert.Equal(20, (await reader.Next<RecoverySuccess>()).HighestSequenceNr);
            await Answers(21);
        }
    }

    [Fact]
    public async Task Concurrent_writes_of_many_ids_are_all_stored()
    {
        for (var n = 1; n <= 20; n++)
        for (var id = 0; id < ConcurrentIds; id++)
            Send(new AtomicWrite(Event($"id{id}", n)));
        var answers = await Answers(40 * ConcurrentIds);
        Assert.Equal(20 * ConcurrentIds, answers.OfType<WriteMessageSuccess>().Count());
        for (var id = 0; id < ConcurrentIds; id++)
            Assert.Equal(Payloads($"id{id}", 1, 20), (await Replay($"id{id}")).Payloads);
    }

    [Fact]
    public async Task A_replayed_event_has_its_writer_id_sequence_number_and_timestamp()
    {
        await Write("a", 1, 1, writer: "some-writer");
        Journal.Tell(new ReplayMessages(1, 1, 1, "a", Probe.Ref), Probe.Ref);
        var replayed = (await Probe.Next<ReplayedMessage>()).Persistent;
        Assert.Equal(
            (1, "a", StoredWriter("some-writer"), false),
            (replayed.SequenceNr, replayed.PersistenceId, replayed.WriterGuid, replayed.IsDeleted)
        );
        Assert.InRange(replayed.Timestamp, DateTime.UtcNow.AddMinutes(-5).Ticks, DateTime.UtcNow.AddMinutes(5).Ticks);
    }

    [Fact]
    public async Task Events_survive_a_restart_of_the_actor_system()
    {
        if (!IsDurable)
            return;
        await Write("a", 1, 5);
        await Delete("a", 2);
        await RestartSystem();
        var (payloads, highest) = await Replay("a");
        Assert.Equal(Payloads("a", 3, 5), payloads);
        Assert.Equal(5, highest);
    }

    [Fact]
    public async Task A_write_with_a_duplicate_sequence_number_fails_and_stores_nothing()
    {
        if (!IsDurable)
            return;
        await Write("a", 1, 3);
        Send(new AtomicWrite(Event("a", 4)), new AtomicWrite(Event("a", 3, "usurper")));
        var answers = await Answers(3);
        Assert.Empty(answers.OfType<WriteMessageSuccess>());
        Assert.Equal(2, answers.OfType<WriteMessageFailure>().Count());
        Assert.Single(answers.OfType<WriteMessagesFailed>());
        Assert.Equal(Payloads("a", 1, 3), (await Replay("a")).Payloads);
        await Write("a", 4, 4);
    }

    [Fact]
    public async Task A_failed_write_of_one_id_does_not_affect_other_ids()
    {
        if (!IsDurable)
            return;
        await Write("a", 1, 1);
        for (var i = 1; i <= 20; i++)
            Send(new AtomicWrite(Event("b", i)));
        Send(new AtomicWrite(Event("a", 1, "usurper")));
        for (var i = 1; i <= 20; i++)
            Send(new AtomicWrite(Event("c", i)));
        var answers = await Answers(82);
        Assert.Equal("a", Assert.Single(answers.OfType<WriteMessageFailure>()).Persistent.PersistenceId);
        Assert.Equal(Payloads("b", 1, 20), (await Replay("b")).Payloads);
        Assert.Equal(Payloads("c", 1, 20), (await Replay("c")).Payloads);
    }

    private sealed record Deferred(object Payload) : IPersistentEnvelope
    {
        public IActorRef Sender => ActorRefs.Nobody;

        public int Size => 1;
    }
}
