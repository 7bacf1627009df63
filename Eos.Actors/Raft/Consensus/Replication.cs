using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>The leader's side of log replication (Raft paper §5.3, §5.4.2).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Replication
{
    /// <summary>The number of messages filled from one disk read, to speed up a lagging follower.</summary>
    private const int MessagesPerRead = 16;

    /// <summary>
    /// Makes an elected candidate the leader and appends its no-op marker. The group's first leader appends the initial
    /// membership instead, so that from then on only the log defines the members.
    /// </summary>
    public static Step Ascend(RaftState s, Instant now)
    {
        var marker = s.Log.Last.Index.Next;
        var peers = s.Others.ToImmutableSortedDictionary(m => m, _ => Progress.Unknown(marker, now));
        var leading = s with
        {
            Role = RoleKind.Leader,
            Leader = s.Self,
            Votes = [],
            LogTimeBase = (s.LogTimeBase.Time, now),
            Lead = new Leading(peers, marker, now, [], false, null, now),
        };
        return s.Memberships[^1].At == LogIndex.None
            ? AppendOwn(leading, 1, BatchKind.Membership, default, s.Membership, now)
            : AppendOwn(leading, 1, BatchKind.Marker, default, null, now);
    }

    public static Step OnPropose(RaftState s, Propose p)
    {
        if (s.Lead is not { } lead)
            return Step.Create(s, new NotTaken(p.Tag, s.Leader, "not leading"));
        if (lead.Successor is { } successor)
            return Step.Create(s, new NotTaken(p.Tag, successor.To, "a leadership transfer is in progress"));
        var first = s.Log.Last.Index.Next;
        var step = AppendOwn(s, p.Count, BatchKind.Commands, p.Payload, null, p.Now);
        return step with { Effects = step.Effects.Insert(0, new Accepted(p.Tag, first, step.State.Log.Last.Index)) };
    }

    /// <summary>
    /// Appends a batch to the leader's log. It is sent to the followers in parallel with the local disk write.
    /// </summary>
    public static Step AppendOwn(
        RaftState s,
        uint count,
        BatchKind kind,
        ReadOnlyMemory<byte> payload,
        Membership? membership,
        Instant now
    )
    {
        var batch = new LogBatch(s.Term, s.Log.Last.Index.Next, count, s.LogTime(now), kind, payload, membership);
        var next = s with
        {
            Log = s.Log.Append(batch).Shorten(s.Settings.TailEntries, s.Settings.TailBytes),
            LogTimeBase = (batch.LogTime, now),
        };
        if (membership is not null)
            next = next with { Memberships = next.Memberships.Add((batch.First, membership)) };
        return FeedAll(next, now).And(new Persist(next.Term, next.Vote, null, [batch]));
    }

    public static Step OnTick(RaftState s, Instant now)
    {
        if (s.IsOnlyVoter && now > s.LogTimeBase.At)
            s = s with { LogTimeBase = (s.LogTime(now), now) };
        var lead = s.Lead!;
        if (s.DiskBroken)
            return Election.StepDown(s, now).And(new Note("the log's disk is failing: stepping down"));
        var contact = Lease.QuorumContact(s, now);
        if (now - (contact > lead.Since ? contact : lead.Since) > s.Settings.ElectionMax)
            return Election.StepDown(s, now).And(new Note("no contact with a quorum: stepping down"));
        if (lead.Successor is { } successor && now > successor.Until)
            s = s with { Lead = lead with { Successor = null } };
        s = s with
        {
            Lead = s.Lead! with
            {
                Peers = s.Lead.Peers.ToImmutableSortedDictionary(p => p.Key, p => ApplyTimeout(s, p.Value, now)),
            },
        };
        var step = FeedAll(s, now);
        return now - s.Lead.LastHeartbeat >= s.Settings.Heartbeat ? step.Then(x => Beat(x, now)) : step;
    }

    internal static TimeSpan ResponseTimeout(RaftState s) => s.Settings.Heartbeat * 2;

    /// <summary>Resets a follower's progress after a response timeout, so that the request is sent again.</summary>
    private static Progress ApplyTimeout(RaftState s, Progress p, Instant now)
    {
        if (p.Waiting is not { } since || now - since < ResponseTimeout(s))
            return p;
        if (p.Mode != ProgressMode.Snapshot)
            return p.ToProbe(p.Match.Next);
        // If a newer snapshot has replaced the one being sent, start over with the newer one.
        return p.Snapshot!.Position == s.Snapshot!.Position
            ? p with
            {
                Waiting = null,
            }
            : p with
            {
                Snapshot = s.Snapshot,
                Offset = 0,
                Waiting = null,
            };
    }

    /// <summary>
    /// Checks whether the leader may send. A sole voter, unlike others, leads before its term is persisted, so it waits
    /// until its marker is stored. After a crash it could otherwise lead the same term again, with entries that differ
    /// from those an observer received.
    /// </summary>
    private static bool CanSend(RaftState s) => s.Membership.Quorum > 1 || s.StoredUpTo >= s.Lead!.ServesFrom;

    public static Step Beat(RaftState s, Instant now)
    {
        var lead = s.Lead!;
        if (!CanSend(s))
            return Step.Create(s);
        return new Step(
            s with
            {
                Lead = lead with { LastHeartbeat = now },
            },
            [
                .. lead.Peers.Select(p => new Send(
                    p.Key,
                    new Heartbeat(s.Term, LogIndex.Min(s.Committed, p.Value.Match), now)
                )),
            ]
        );
    }

    public static Step FeedAll(RaftState s, Instant now)
    {
        var step = Step.Create(s);
        foreach (var member in s.Lead!.Peers.Keys)
            step = step.Then(x => Feed(x, member, now));
        return step;
    }

    /// <summary>Sends a follower its missing entries, as far as its replication mode and window allow.</summary>
    public static Step Feed(RaftState s, MemberId to, Instant now)
    {
        if (!CanSend(s))
            return Step.Create(s);
        var p = s.Lead!.Peers[to];
        var effects = ImmutableList.CreateBuilder<Effect>();
        if (p.Mode == ProgressMode.Snapshot)
        {
            if (p.Waiting is null)
            {
                effects.Add(new SendSnapshot(to, p.Snapshot!, p.Offset, now));
                p = p with { Waiting = now };
            }
        }
        else if (p.Mode == ProgressMode.Probe)
        {
            if (p.Waiting is null)
                p = SendSome(s, to, p, now, effects, probing: true);
        }
        else
        {
            while (p.InFlightCount < s.Settings.Window && p.Next <= s.Log.Last.Index && p.Mode == ProgressMode.Stream)
            {
                var before = p.Next;
                p = SendSome(s, to, p, now, effects, probing: false);
                if (p.Next == before)
                    break;
            }
        }
        return new Step(s with { Lead = s.Lead with { Peers = s.Lead.Peers.SetItem(to, p) } }, effects.ToImmutable());
    }

    private static Progress SendSome(
        RaftState s,
        MemberId to,
        Progress p,
        Instant now,
        ImmutableList<Effect>.Builder effects,
        bool probing
    )
    {
        if (s.Log.TermAt(p.Next.Previous) is not { } term)
            return StartSnapshot(s, to, p, now, effects);
        if (s.Log.After(p.Next.Previous, s.Settings.MessageBytes) is not { } batches)
        {
            if (p.InFlightCount > 0)
                return p;
            var messages = p.Next == p.Match.Next ? Math.Min(MessagesPerRead, s.Settings.Window) : 1;
            effects.Add(new ReadLog(to, p.Next, (ulong)messages * s.Settings.MessageBytes));
            return p.ToProbe(p.Next) with { Waiting = now };
        }
        var previous = new LogPosition(term, p.Next.Previous);
        if (!batches.IsEmpty && batches[0].First != p.Next)
        {
            var before = batches[0].First.Previous;
            if (s.Log.TermAt(before) is not { } earlier)
                return StartSnapshot(s, to, p, now, effects);
            previous = new LogPosition(earlier, before);
        }
        effects.Add(new Send(to, new Append(s.Term, previous, batches, s.Committed, now)));
        if (probing)
            return p with { Waiting = now };
        var last = batches[^1].Last;
        return p with
        {
            Next = last.Next,
            InFlight = p.InFlight.Enqueue(last),
            InFlightCount = p.InFlightCount + 1,
            Waiting = p.Waiting ?? now,
        };
    }

    private static Progress StartSnapshot(
        RaftState s,
        MemberId to,
        Progress p,
        Instant now,
        ImmutableList<Effect>.Builder effects
    )
    {
        if (s.Snapshot is not { } snapshot)
        {
            effects.Add(new Note($"{to} is behind the log and there is no snapshot yet"));
            return p.ToProbe(p.Next) with { Waiting = now };
        }
        effects.Add(new SendSnapshot(to, snapshot, 0, now));
        return p with
        {
            Mode = ProgressMode.Snapshot,
            Snapshot = snapshot,
            Offset = 0,
            Waiting = now,
            InFlight = [],
            InFlightCount = 0,
        };
    }

    /// <summary>Sends the entries that were read from disk for a follower that is behind the in-memory tail.</summary>
    public static Step OnLogRead(RaftState s, LogRead read)
    {
        if (s.Lead is not { } lead || !lead.Peers.TryGetValue(read.For, out var p) || p.Mode != ProgressMode.Probe)
            return Step.Create(s);
        if (read.Batches.IsEmpty || !s.Log.Has(read.Previous) || read.Batches.Any(b => !s.Log.Has(b.Position)))
            return Step.Create(
                s with
                {
                    Lead = lead with { Peers = lead.Peers.SetItem(read.For, p with { Waiting = null }) },
                }
            );

        var appends = AppendsOf(s, read).ToList();
        var next = p with { Waiting = read.Now };
        if (read.Previous.Index == p.Match)
            next = next with
            {
                Mode = ProgressMode.Stream,
                Next = read.Batches[^1].Last.Next,
                InFlight = [.. appends.Select(append => append.Batches[^1].Last)],
                InFlightCount = appends.Count,
            };
        return new Step(
            s with
            {
                Lead = lead with { Peers = lead.Peers.SetItem(read.For, next) },
            },
            [.. appends.Select(append => new Send(read.For, append))]
        );
    }

    /// <summary>Splits the batches read from disk into append messages.</summary>
    private static IEnumerable<Append> AppendsOf(RaftState s, LogRead read)
    {
        var previous = read.Previous;
        for (var rest = read.Batches; !rest.IsEmpty; )
        {
            var batches = LogView.FirstOf(rest, 0, s.Settings.MessageBytes);
            yield return new Append(s.Term, previous, batches, s.Committed, read.Now);
            previous = batches[^1].Position;
            rest = rest[batches.Length..];
        }
    }

    public static Step OnAppended(RaftState s, MemberId from, Appended m, Instant now)
    {
        if (Peer(s, from, m.Term) is not { } p)
            return Step.Create(s);
        var match = LogIndex.Max(p.Match, m.Match);
        var inFlight = p.InFlight;
        var count = p.InFlightCount;
        while (!inFlight.IsEmpty && inFlight.Peek() <= match)
        {
            inFlight = inFlight.Dequeue();
            count--;
        }
        var next = p with
        {
            Match = match,
            Next = LogIndex.Max(p.Next, match.Next),
            Mode = p.Mode == ProgressMode.Snapshot ? p.Mode : ProgressMode.Stream,
            InFlight = inFlight,
            InFlightCount = count,
            Contact = p.Contact > m.SentAt ? p.Contact : m.SentAt,
            Waiting =
                p.Mode == ProgressMode.Snapshot ? p.Waiting
                : count == 0 ? null
                : now,
        };
        return Heard(s, from, next, now)
            .Then(x => AdvanceCommit(x, now))
            .Then(x => x.Lead is null ? Step.Create(x) : Feed(x, from, now))
            .Then(Succession.Proceed);
    }

    public static Step OnRejected(RaftState s, MemberId from, Rejected m, Instant now)
    {
        if (Peer(s, from, m.Term) is not { } p)
            return Step.Create(s);
        var heard = p with { Contact = p.Contact > m.SentAt ? p.Contact : m.SentAt };
        var stale = p.Mode == ProgressMode.Snapshot || m.Asked <= p.Match;
        if (!stale)
        {
            var below =
                m.Hint.Index < s.Log.Base.Index
                    ? m.Hint.Index
                    : s.Log.LastNotAfter(m.Hint.Term, LogIndex.Min(m.Hint.Index, m.Asked.Previous)).Index;
            heard = heard.ToProbe(below.Next);
        }
        return Heard(s, from, heard, now).Then(x => x.Lead is null ? Step.Create(x) : Feed(x, from, now));
    }

    public static Step OnAlive(RaftState s, MemberId from, Alive m, Instant now)
    {
        if (Peer(s, from, m.Term) is not { } p)
            return Step.Create(s);
        var heard = p with { Contact = p.Contact > m.SentAt ? p.Contact : m.SentAt };
        var isSnapshotDue = m.NeedsSnapshotOf > LogIndex.None && s.Snapshot?.Position.Index >= m.NeedsSnapshotOf;
        if (!isSnapshotDue || p.Mode == ProgressMode.Snapshot)
            return Heard(s, from, heard, now);

        var effects = ImmutableList.CreateBuilder<Effect>();
        var step = Heard(s, from, StartSnapshot(s, from, heard, now, effects), now);
        return step with { Effects = step.Effects.AddRange(effects) };
    }

    /// <summary>Returns a follower's progress, or null unless this member is the leader of the given term.</summary>
    public static Progress? Peer(RaftState s, MemberId from, Term term) =>
        s.Lead is { } lead && term == s.Term && lead.Peers.TryGetValue(from, out var p) ? p : null;

    /// <summary>Records a follower's reply and releases the reads that it confirms.</summary>
    public static Step Heard(RaftState s, MemberId from, Progress p, Instant now)
    {
        var heard = p.Moves(s.Lead!.Peers[from], s.Log.Last.Index) ? p with { Moved = now } : p;
        return Lease.Confirm(s with { Lead = s.Lead with { Peers = s.Lead.Peers.SetItem(from, heard) } }, now);
    }

    /// <summary>Commits what a quorum has stored, if the last entry is from this term (paper §5.4.2).</summary>
    public static Step AdvanceCommit(RaftState s, Instant now)
    {
        if (s.Lead is not { } lead)
            return Step.Create(s);
        var stored = s
            .Membership.Voters.Select(m =>
                m == s.Self ? s.StoredUpTo
                : lead.Peers.TryGetValue(m, out var p) ? p.Match
                : LogIndex.None
            )
            .OrderByDescending(i => i.Value)
            .ElementAt(s.Membership.Quorum - 1);
        if (stored <= s.Committed || s.Log.TermAt(stored) != s.Term)
            return Follower.TellCommit(s);
        return Follower
            .TellCommit(Members.Settle(s with { Committed = stored }))
            .Then(x => Members.LeaveIfRemoved(x, now));
    }
}
