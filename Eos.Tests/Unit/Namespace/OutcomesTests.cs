using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests which operation results a directory remembers, and for how long.</summary>
public class OutcomesTests
{
    private readonly DirectoryModel _dir = DirectoryModel.Begun();

    [Fact]
    public void Only_the_sequence_number_is_remembered_of_a_committed_or_abandoned_open()
    {
        var done = Open("a");
        var given = Open("b");
        Assert.IsType<FileOpened>(_dir.State.Seen.AnswerTo(done.Id.Op));
        _dir.Ask<FstProtocol.Committed>(_dir.CommitOf(done));
        _dir.Ask<FstProtocol.Noted>(
            new FstProtocol.AbandonOpen(DirectoryModel.Id, new OpId(Guid.NewGuid(), 1), given.Id, given.File)
        );
        foreach (var open in new[] { done, given })
        {
            Assert.Null(_dir.State.Seen.AnswerTo(open.Id.Op));
            Assert.True(_dir.State.Seen.IsAnswered(open.Id.Op)); // A late duplicate must not open the file again.
        }
    }

    [Fact]
    public void An_unused_open_that_expires_is_not_marked_as_answered()
    {
        var open = Open("a");
        _dir.Now += DirectoryModel.Settings.OpenExpiry;
        _dir.Tell(new Tick());
        Assert.Empty(_dir.State.Opens);
        Assert.False(_dir.State.Seen.IsAnswered(open.Id.Op));
    }

    [Fact]
    public void Commits_by_data_servers_add_no_client_records()
    {
        var before = _dir.State.Seen.Clients.Count;
        for (var i = 0; i < 10; i++)
            _dir.Ask<FstProtocol.Committed>(
                _dir.CommitOf(_dir.Open($"f{i}", (ulong)i + 1)) with
                {
                    Op = new OpId(Guid.NewGuid(), 1),
                }
            );
        Assert.Equal(before + 1, _dir.State.Seen.Clients.Count);
    }

    [Fact]
    public void The_number_of_remembered_clients_is_bounded()
    {
        var last = default(OpId);
        for (var i = 0; i < 2 * Outcomes.MaxRemembered; i++)
        {
            last = new OpId(Guid.NewGuid(), 1);
            _dir.Now += TimeSpan.FromMilliseconds(1);
            _dir.Ask<Done>(new ChangeMode(DirectoryModel.Id, new Call(last, 1, Caller.Root), "", (uint)i % 512));
            Assert.InRange(_dir.State.Seen.Clients.Count, 0, Outcomes.MaxRemembered + Outcomes.SweepEvery + 1);
        }
        Assert.InRange(
            _dir.State.Seen.Clients.Count,
            Outcomes.MaxRemembered,
            Outcomes.MaxRemembered + Outcomes.SweepEvery + 1
        );
        Assert.IsType<Done>(_dir.State.Seen.AnswerTo(last));
    }

    [Fact]
    public void Clients_without_stored_replies_are_evicted_before_those_that_may_still_retry()
    {
        var asks = new OpId(Guid.NewGuid(), 1);
        _dir.Ask<Done>(new ChangeMode(DirectoryModel.Id, new Call(asks, 1, Caller.Root), "", 0x1ff));
        for (var i = 0; i < 2 * Outcomes.MaxRemembered; i++)
        {
            _dir.Now += TimeSpan.FromMilliseconds(1);
            _dir.Ask<FstProtocol.Committed>(_dir.CommitOf(Open("f")));
        }
        Assert.IsType<Done>(_dir.State.Seen.AnswerTo(asks));
    }

    /// <summary>
    /// The child notifies its parent under the id of the operation that changed it. By then, the client may have its
    /// response and have sent later operations.
    /// </summary>
    [Fact]
    public void A_parent_records_a_childs_new_owner_even_after_the_operation_was_answered()
    {
        var client = Guid.NewGuid();
        var child = new DirectoryId(50);
        _dir.Ask<ChildMade>(new MakeChild(DirectoryModel.Id, _dir.Call(), "c", child, null));
        _dir.Ask<Done>(new ChangeMode(DirectoryModel.Id, new Call(new OpId(client, 8), 8, Caller.Root), "", 0x1ff));
        _dir.Ask<Done>(
            new ChildIs(DirectoryModel.Id, new Call(new OpId(client, 7), 0, Caller.Root), child, new Owner(3, 4), 0x1c0)
        );
        Assert.Equal(new Owner(3, 4), _dir.State.Entries.ChildOf(child)!.Seed.Owner);
    }

    [Fact]
    public void A_late_query_about_an_answered_move_changes_nothing()
    {
        var client = Guid.NewGuid();
        _dir.Ask<Done>(new ChangeMode(DirectoryModel.Id, new Call(new OpId(client, 8), 8, Caller.Root), "", 0x1ff));
        var asked = _dir.Tell(new AskMove(DirectoryModel.Id, new Call(new OpId(client, 7), 0, Caller.Root), "n"));
        Assert.Null(Assert.IsType<MoveDecided>(asked.Reply).Entry);
        Assert.Empty(asked.Events);
        Assert.Equal(
            Errno.Stale,
            _dir.Ask<Refused>(
                new CommitMove(
                    DirectoryModel.Id,
                    new Call(new OpId(client, 7), 7, Caller.Root),
                    "n",
                    new DirectoryId(9),
                    "n",
                    default
                )
            ).Why
        );
    }

    /// <summary>Opens a file as a client that has received the responses to all its earlier operations.</summary>
    private OpenRecord Open(string name) =>
        _dir.Ask<FileOpened>(
            new OpenFile(
                DirectoryModel.Id,
                new Call(new OpId(Guid.NewGuid(), 5), 5, Caller.Root),
                name,
                true,
                DirectoryModel.Plan((ulong)_dir.Journal.Count + 100)
            )
        ).Open;
}
