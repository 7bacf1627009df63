using Eos.Raft;
using Eos.Tests.Support.Raft;
using static Eos.Raft.RaftProtocol;
using static Eos.Tests.Support.Raft.OneMember;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests which entries before its snapshot a leader retains for its followers.</summary>
public sealed class SnapshotRulesTests
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    private readonly OneMember _member = new(keepEntries: 10);

    [Fact]
    public void Entries_are_retained_for_a_lagging_follower_that_makes_progress()
    {
        _member.Leads();
        var has = _member.Last;
        for (var i = 0; i < 60; i++)
        {
            Write(5);
            _member.AcknowledgedBy(Third, has = has.Next);
            _member.Snapshots();
            Assert.True(
                _member.State.Log.Base.Index <= has,
                $"round {i}: the log begins after {_member.State.Log.Base.Index}, the follower has {has}"
            );
        }
        Assert.Equal(has, _member.State.Log.Base.Index);
    }

    [Fact]
    public void An_idle_leader_trims_its_log_once_a_lagging_follower_has_caught_up()
    {
        _member.Leads();
        _member.AcknowledgedBy(Third, _member.Last);
        Write(50);
        _member.Snapshots();
        Assert.True(_member.Last - _member.State.Log.Base.Index >= 50);

        _member.AcknowledgedBy(Third, _member.Last);
        _member.Do(now => new Tick(now));

        Assert.Equal(10ul, _member.Last - _member.State.Log.Base.Index);
    }

    /// <summary>Simulates a follower with a failing disk, which replies to heartbeats but stores no entries.</summary>
    [Fact]
    public void The_log_stays_bounded_if_a_follower_responds_but_makes_no_progress()
    {
        _member.Leads();
        _member.AcknowledgedBy(Third, _member.Last);
        var stuck = _member.Last;
        for (var i = 0; i < 200; i++)
        {
            Write(5);
            _member.Receives(Third, new Alive(_member.State.Term, _member.Now));
            _member.Snapshots();
            Assert.True(i >= 14 || _member.State.Log.Base.Index <= stuck, $"round {i}: it is given up after {i + 1} s");
            Assert.True(
                _member.Last - _member.State.Log.Base.Index <= 85,
                $"round {i}: {_member.Last - _member.State.Log.Base.Index} entries are kept"
            );
        }
        Assert.Equal(10ul, _member.Last - _member.State.Log.Base.Index);
        Assert.Equal(Third, Assert.Single(_member.Do(now => new Tick(now)).OfType<SendSnapshot>()).To);
    }

    [Fact]
    public void Entries_are_retained_for_an_up_to_date_follower_after_a_long_idle_period()
    {
        _member.Leads();
        _member.AcknowledgedBy(Third, _member.Last);
        var idle = _member.Last;
        for (var i = 0; i < 60; i++)
        {
            _member.Pass(Round);
            foreach (var follower in new[] { Second, Third })
                _member.Receives(follower, new Alive(_member.State.Term, _member.Now));
        }
        Write(50);
        _member.Snapshots();
        Assert.True(_member.State.Log.Base.Index <= idle);
    }

    /// <summary>Otherwise the follower would need another snapshot after each one that it installs.</summary>
    [Fact]
    public void The_entries_after_a_snapshot_that_is_being_sent_are_kept()
    {
        _member.Leads();
        for (var i = 0; i < 20; i++)
        {
            Write(5);
            _member.Snapshots();
        }
        var sent = _member
            .Receives(Third, new Rejected(_member.State.Term, _member.Last, LogPosition.Start, _member.Now))
            .OfType<SendSnapshot>()
            .Single()
            .Snapshot;
        for (var received = 1ul; received < sent.Size; received += 10)
        {
            Write(5);
            _member.Receives(
                Third,
                new SnapshotProgress(_member.State.Term, sent.Position, received, Installed: false, _member.Now)
            );
            _member.Snapshots();
        }
        Assert.Equal(sent.Position, _member.State.Log.Base);
        var then = _member.Receives(
            Third,
            new SnapshotProgress(_member.State.Term, sent.Position, sent.Size, Installed: true, _member.Now)
        );
        Assert.Empty(then.OfType<SendSnapshot>());
        Assert.Equal(sent.Position, then.OfType<Send>().Select(e => e.Message).OfType<Append>().First().Previous);
    }

    /// <summary>
    /// During a slow snapshot install, another leader sends and commits the entries. The log on disk then begins after
    /// the snapshot.
    /// </summary>
    [Fact]
    public void The_log_begins_at_an_installed_snapshot_even_if_later_entries_are_already_committed()
    {
        var term = new Term(1);
        var snapshot = new LogPosition(new Term(1), new LogIndex(10));
        _member.Follows(Second, term, LogPosition.Start, entries: 12, committed: new LogIndex(12));
        var told = _member.Do(now => new SnapshotInstalled(now, Second, _member.SnapshotOf(snapshot), now));
        Assert.True(told.OfType<Send>().Select(e => e.Message).OfType<SnapshotProgress>().Single().Installed);
        var s = _member.State;
        Assert.Equal((snapshot, new LogIndex(12)), (s.Log.Base, s.Log.Last.Index));
        Assert.Equal((new LogIndex(12), new LogIndex(12), new LogIndex(12)), (s.Committed, s.CommitTold, s.StoredUpTo));
        Assert.Equal(snapshot, s.Snapshot!.Position);

        _member.Leads();
        var behind = _member.Receives(
            Third,
            new Rejected(_member.State.Term, _member.Last.Previous, new LogPosition(term, new LogIndex(3)), _member.Now)
        );
        Assert.Equal(snapshot, Assert.Single(behind.OfType<SendSnapshot>()).Snapshot.Position);
        Assert.Empty(behind.OfType<ReadLog>());
    }

    [Fact]
    public void Installing_a_snapshot_that_conflicts_with_committed_entries_throws()
    {
        _member.Follows(Second, new Term(2), LogPosition.Start, entries: 12, committed: new LogIndex(12));
        var other = _member.SnapshotOf(new LogPosition(new Term(1), new LogIndex(10)));
        Assert.Throws<InvalidOperationException>(() =>
            _member.Do(now => new SnapshotInstalled(now, Second, other, now))
        );
    }

    private void Write(int entries)
    {
        _member.Pass(Round);
        _member.Commits(entries);
    }
}
