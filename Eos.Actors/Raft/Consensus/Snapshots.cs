using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Transfers snapshots in resumable chunks, and trims the log that they cover (Raft paper §7).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Snapshots
{
    public static Step OnMade(RaftState s, SnapshotMade made)
    {
        if (s.Snapshot is { } known && known.Position.Index >= made.Snapshot.Position.Index)
            return Step.Create(s);
        return Trim(s with { Snapshot = made.Snapshot, Free = made.Free }, made.Now);
    }

    /// <summary>Trims entries kept for a follower at the last snapshot, as an idle group makes no new one.</summary>
    internal static Step OnTick(RaftState s, Instant now) => s.Snapshot is null ? Step.Create(s) : Trim(s, now);

    /// <summary>Immediately restarts a transfer from the beginning of a newer snapshot.</summary>
    public static Step OnReplaced(RaftState s, SnapshotReplaced m) =>
        OnMade(s, new SnapshotMade(m.Now, m.Snapshot))
            .Then(x =>
            {
                if (
                    x.Lead is not { } lead
                    || !lead.Peers.TryGetValue(m.For, out var p)
                    || p.Mode != ProgressMode.Snapshot
                )
                    return Step.Create(x);
                if (p.Snapshot!.Position.Index > m.Snapshot.Position.Index)
                    return Step.Create(x);
                return Step.Create(
                    x with
                    {
                        Lead = lead with
                        {
                            Peers = lead.Peers.SetItem(
                                m.For,
                                p with
                                {
                                    Snapshot = m.Snapshot,
                                    Offset = 0,
                                    Waiting = m.Now,
                                }
                            ),
                        },
                    }
                );
            });

    /// <summary>
    /// Trims what the snapshot covers, except a margin and what progressing followers need. A stalled follower, such as
    /// one with a failing disk, gets the snapshot later, or the leader's log would grow without bound.
    /// </summary>
    private static Step Trim(RaftState s, Instant now)
    {
        var made = s.Snapshot!.Position.Index;
        var upTo = LogIndex.Max(
            LogIndex.Min(s.Free, made),
            made.Value > s.Settings.KeepEntries ? new LogIndex(made.Value - s.Settings.KeepEntries) : LogIndex.None
        );
        if (s.Lead is { } lead)
        {
            foreach (var p in lead.Peers.Values.Where(p => now - p.Moved < s.Settings.ElectionMax * 10))
                upTo = LogIndex.Min(upTo, p.Covered);
        }
        if (upTo <= s.Log.Base.Index || s.Log.TermAt(upTo) is not { } term)
            return Step.Create(s);
        return Step.Create(s with { Log = s.Log.StartAfter(new LogPosition(term, upTo)) }, new Trim(upTo));
    }

    public static Step OnChunk(RaftState s, MemberId from, SnapshotChunk m, Instant now)
    {
        if (m.Term < s.Term)
            return Step.Create(s, new Send(from, new Alive(s.Term, m.SentAt)));
        return Election
            .Follow(s, from, m.Term, now)
            .Then(x =>
            {
                if (x.DiskBroken)
                    return Step.Create(x);
                var index = m.Snapshot.Position.Index;
                var isUseless = x.NeedsSnapshot ? index < x.Log.Base.Index : index <= x.Committed;
                return isUseless
                    ? Step.Create(
                        x,
                        new Persist(x.Term, x.Vote, null, []),
                        new Send(
                            from,
                            new SnapshotProgress(
                                x.Term,
                                m.Snapshot.Position,
                                m.Snapshot.Size,
                                Installed: true,
                                m.SentAt
                            )
                        )
                    )
                    : Step.Create(x, new KeepChunk(from, m));
            });
    }

    public static Step OnProgress(RaftState s, MemberId from, SnapshotProgress m, Instant now)
    {
        if (Replication.Peer(s, from, m.Term) is not { } p)
            return Step.Create(s);
        var heard = p with { Contact = p.Contact > m.SentAt ? p.Contact : m.SentAt };
        if (p.Mode == ProgressMode.Snapshot && p.Snapshot!.Position == m.Snapshot)
        {
            heard = m.Installed
                ? (heard with { Match = LogIndex.Max(heard.Match, m.Snapshot.Index) }).ToProbe(m.Snapshot.Index.Next)
                : heard with
                {
                    Offset = m.Received,
                    Waiting = null,
                };
        }
        return Replication
            .Heard(s, from, heard, now)
            .Then(x => Replication.AdvanceCommit(x, now))
            .Then(x => x.Lead is null ? Step.Create(x) : Replication.Feed(x, from, now));
    }

    /// <summary>
    /// Handles an installed snapshot, keeping the log after it if the two match. A leader may have sent and committed
    /// further entries in the meantime.
    /// </summary>
    public static Step OnInstalled(RaftState s, SnapshotInstalled installed)
    {
        var position = installed.Snapshot.Position;
        var snapshot = installed.Snapshot;
        if (position.Index <= s.Log.Base.Index && !s.NeedsSnapshot)
            return Answer(s);
        if (position.Index <= s.Committed && !s.Log.Has(position))
            throw new InvalidOperationException(
                $"{installed.From} sent a snapshot at entry {position.Index} of term {position.Term}, but a different entry is committed at that index"
            );
        var log = s.Log.StartAfter(position);
        var memberships = s
            .Memberships.RemoveAll(x => x.At <= position.Index || x.At > log.Last.Index)
            .Insert(0, (position.Index, snapshot.Membership));
        var next = s with
        {
            Log = log,
            NeedsSnapshot = false,
            Committed = LogIndex.Max(s.Committed, position.Index),
            CommitTold = LogIndex.Max(s.CommitTold, position.Index),
            AppliedUpTo = LogIndex.Max(s.AppliedUpTo, position.Index),
            StoredUpTo = LogIndex.Max(LogIndex.Min(s.StoredUpTo, log.Last.Index), position.Index),
            Memberships = memberships,
            Snapshot = s.Snapshot is { } own && own.Position.Index > position.Index ? own : snapshot,
            LogTimeBase = log.Last == position ? (snapshot.LogTime, installed.Now) : s.LogTimeBase,
        };
        return Answer(Members.Settle(next));

        Step Answer(RaftState x) =>
            Step.Create(
                x,
                new Persist(x.Term, x.Vote, null, []),
                new Send(
                    installed.From,
                    new SnapshotProgress(x.Term, position, snapshot.Size, Installed: true, installed.SentAt)
                )
            );
    }
}
