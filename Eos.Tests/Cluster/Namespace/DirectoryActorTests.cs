using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Cluster;

/// <summary>
/// Checks that a directory replies only after its events are stored, and with Unknown if the outcome is uncertain.
/// </summary>
public sealed class DirectoryActorTests : ActorTest
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private readonly IActorRef _journal;
    private readonly IActorRef _directory;
    private ulong _number;
    private volatile IActorRef? _directories;
    private volatile bool _isSessionValid = true;

    public DirectoryActorTests()
        : base(
            ConfigurationFactory
                .ParseString(
                    $"akka.persistence {{ journal.plugin = {ScriptedJournal.Id}, snapshot-store.plugin = "
                        + "akka.persistence.snapshot-store.inmem }"
                )
                .WithFallback(ScriptedJournal.Config)
        )
    {
        _journal = Persistence.Instance.Apply(Sys).JournalFor(ScriptedJournal.Id);
        _directory = Start();
        Tell(
            new Begin(
                DirectoryModel.Id,
                NextCall(),
                new DirectoryRecord(
                    DirectoryModel.Id,
                    DirectoryId.Root,
                    default,
                    0x5ff,
                    Times.At(Instant.Epoch),
                    ImmutableSortedDictionary<string, string>.Empty
                )
            )
        );
        ExpectMsg<Done>(Soon);
    }

    [Fact]
    public void Commands_and_queries_get_no_response_until_pending_events_are_stored()
    {
        HoldJournal();
        Tell(Make("a"));
        Tell(new Lookup(DirectoryModel.Id, new OpId(default, 77), "a", null));
        ExpectNoMsg(TimeSpan.FromMilliseconds(300));
        _journal.Tell(new ScriptedJournal.Release());
        ExpectMsg<ChildMade>(Soon);
        Assert.NotNull(ExpectMsg<Found>(Soon).Entry);
    }

    [Theory]
    [InlineData("fail")]
    [InlineData("reject")]
    public void A_failed_write_stops_the_directory_and_answers_waiting_requests_with_Unknown(string name)
    {
        Watch(_directory);
        HoldJournal();
        Tell(Make("before"));
        Tell(Make(name));
        Tell(Make("after"));
        _journal.Tell(new ScriptedJournal.Release());
        var answers = new List<object>();
        FishForMessage(
            m =>
            {
                answers.Add(m);
                return m is Terminated;
            },
            Soon
        );
        Assert.IsType<ChildMade>(answers[0]);
        Assert.Equal(2, answers.OfType<Unknown>().Count());

        var next = Start();
        next.Tell(new ReadPage(DirectoryModel.Id, new OpId(default, 78), "", 10));
        var stored = ExpectMsg<Page>(Soon).Entries.Select(e => e.Name).ToList();
        Assert.Contains("before", stored); // "after" got Unknown, so it may or may not be stored
        Assert.DoesNotContain(name, stored);
    }

    [Theory]
    [InlineData("its tree has a new snapshot")]
    [InlineData("its tree is Demoted by now")]
    public void Requests_that_a_change_of_the_tree_overtakes_are_sent_again_without_an_error(string text)
    {
        var region = CreateTestProbe();
        _directories = region.Ref;
        Sys.EventStream.Subscribe(TestActor, typeof(Akka.Event.Error));
        _journal.Tell(
            new ScriptedJournal.FailWith(
                Eos.Journal.RaftJournal.ToException("dir", new Eos.Kv.SystemProtocol.Refused(Errno.Stale, text))
            )
        );
        Watch(_directory);
        HoldJournal();
        Tell(Make("fail"));
        Tell(Make("after"));
        _journal.Tell(new ScriptedJournal.Release());

        ExpectTerminated(_directory, Soon);
        foreach (var name in (string[])["fail", "after"])
        {
            region.FishForMessage(message => (message as MakeChild)?.Name == name, Soon);
            Assert.Equal(TestActor, region.LastSender);
        }
    }

    /// <summary>By default the supervisor would restart the actor while a write is still in progress.</summary>
    [Fact]
    public void An_exception_stops_the_directory_and_answers_waiting_requests_with_Unknown()
    {
        Watch(_directory);
        HoldJournal();
        Tell(Make("a"));
        Tell(new UnexpectedDirectoryMessage(DirectoryModel.Id));
        ExpectMsg<Unknown>(Soon);
        ExpectTerminated(_directory, Soon);
        _journal.Tell(new ScriptedJournal.Release());
        ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    private sealed record UnexpectedDirectoryMessage(DirectoryId Directory) : IForDirectory;

    [Fact]
    public void Stop_waits_until_pending_requests_are_answered()
    {
        Watch(_directory);
        HoldJournal();
        Tell(Make("a"));
        Tell(Make("b"));
        _directory.Tell(new Stop());
        _journal.Tell(new ScriptedJournal.Release());
        ExpectMsg<ChildMade>(Soon);
        ExpectMsg<ChildMade>(Soon);
        ExpectTerminated(_directory, Soon);
    }

    [Fact]
    public void A_directory_recovers_its_entries_from_a_snapshot_and_later_events()
    {
        for (var i = 0; i < 25; i++)
        {
            Tell(Make($"d{i:d2}"));
            ExpectMsg<ChildMade>(Soon);
        }
        Watch(_directory);
        _directory.Tell(new Stop());
        ExpectTerminated(_directory, Soon);
        Start().Tell(new ReadPage(DirectoryModel.Id, new OpId(default, 78), "", 100));
        Assert.Equal(
            Enumerable.Range(0, 25).Select(i => $"d{i:d2}"),
            ExpectMsg<Page>(Soon).Entries.Select(e => e.Name)
        );
    }

    [Theory]
    [InlineData(5)]
    [InlineData(21)]
    public async Task A_passivated_directory_keeps_only_its_latest_snapshot(int children)
    {
        for (var i = 0; i < children; i++)
        {
            Tell(Make($"d{i:d2}"));
            ExpectMsg<ChildMade>(Soon);
        }

        _directory.Tell(new DirectoryMemory.Sleep());

        var id = DirectorySharding.PersistenceIdOf(DirectoryModel.Id);
        var store = Persistence.Instance.Apply(Sys).SnapshotStoreFor("");
        await Eventually.Is(
            async () =>
            {
                var all = new LoadSnapshot(id, SnapshotSelectionCriteria.Latest, long.MaxValue);
                if ((await store.Ask<LoadSnapshotResult>(all, Soon)).Snapshot?.Metadata.SequenceNr is not { } last)
                    return false;
                var older = new LoadSnapshot(id, new SnapshotSelectionCriteria(last - 1), last - 1);
                return (await store.Ask<LoadSnapshotResult>(older, Soon)).Snapshot is null;
            },
            isAlone => isAlone,
            "there is one snapshot"
        );
        Start().Tell(new ReadPage(DirectoryModel.Id, new OpId(default, 79), "", 100));
        Assert.Equal(children, ExpectMsg<Page>(Soon).Entries.Length);
    }

    [Fact]
    public async Task Condense_stores_a_snapshot_from_which_the_directory_recovers()
    {
        for (var i = 0; i < 3; i++)
        {
            Tell(Make($"d{i}"));
            ExpectMsg<ChildMade>(Soon);
        }
        _directory.Tell(new Condense(DirectoryModel.Id, new OpId(default, 78)));
        ExpectMsg<Done>(Soon);
        var store = Persistence.Instance.Apply(Sys).SnapshotStoreFor("");
        var found = await Eventually.Is(
            () =>
                store.Ask<LoadSnapshotResult>(
                    new LoadSnapshot(
                        DirectorySharding.PersistenceIdOf(DirectoryModel.Id),
                        SnapshotSelectionCriteria.Latest,
                        long.MaxValue
                    ),
                    Soon
                ),
            result => result.Snapshot is not null,
            "the state is stored"
        );
        Assert.InRange(found.Snapshot.Metadata.SequenceNr, 4, 10);
        Watch(_directory);
        _directory.Tell(new Stop());
        ExpectTerminated(_directory, Soon);
        Start().Tell(new ReadPage(DirectoryModel.Id, new OpId(default, 79), "", 100));
        Assert.Equal(["d0", "d1", "d2"], ExpectMsg<Page>(Soon).Entries.Select(e => e.Name));
    }

    /// <summary>
    /// A node that resumes after a pause has queries in its mailboxes, and has not yet detected that its directories
    /// moved to another node.
    /// </summary>
    [Fact]
    public void All_requests_get_Unknown_once_the_node_session_has_expired()
    {
        Tell(Make("before"));
        ExpectMsg<ChildMade>(Soon);
        _isSessionValid = false;
        Tell(new ReadPage(DirectoryModel.Id, NextCall().Op, "", 10));
        ExpectMsg<Unknown>(Soon);
        Tell(Make("before"));
        ExpectMsg<Unknown>(Soon);
        _isSessionValid = true;
        Tell(new ReadPage(DirectoryModel.Id, NextCall().Op, "", 10));
        Assert.Equal(["before"], ExpectMsg<Page>(Soon).Entries.Select(e => e.Name));
    }

    [Fact]
    public void A_write_gets_Unknown_if_the_session_expires_while_it_is_in_progress()
    {
        HoldJournal();
        var make = Make("a");
        Tell(make);
        _isSessionValid = false;
        _journal.Tell(new ScriptedJournal.Release());
        Assert.Equal(make.Call.Op, ExpectMsg<Unknown>(Soon).Op);
        _isSessionValid = true;
        Tell(make);
        ExpectMsg<ChildMade>(Soon);
    }

    private IActorRef Start() =>
        Sys.ActorOf(
            DirectoryActor.Props(
                DirectoryModel.Id.ToString(),
                new DirectoryParts(
                    () => _directories ?? Sys.DeadLetters,
                    TestActor,
                    new DirectorySettings(
                        TimeSpan.FromHours(1),
                        TimeSpan.FromSeconds(5),
                        TimeSpan.FromMinutes(1),
                        0x1a4,
                        100,
                        10,
                        TimeSpan.FromMilliseconds(100)
                    )
                    {
                        Totals = DirectoryModel.Settings.Totals,
                    },
                    SystemClock.Instance,
                    () => _isSessionValid
                )
            )
        );

    private void HoldJournal()
    {
        _journal.Tell(new ScriptedJournal.Hold(), TestActor);
        ExpectMsg<ScriptedJournal.Hold>(Soon);
    }

    private void Tell(object message) => _directory.Tell(message, TestActor);

    private Call NextCall() => new(new OpId(DirectoryModel.Client, ++_number), 0, Caller.Root);

    private MakeChild Make(string name) =>
        new(DirectoryModel.Id, NextCall(), name, new DirectoryId(100 + _number), null);
}
