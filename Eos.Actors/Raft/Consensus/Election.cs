using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Leader election (Raft paper §5.2, §5.4.1; pre-vote: thesis §9.6; stickiness: thesis §4.2.3).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Election
{
    /// <summary>Resets the election timer to a new random timeout.</summary>
    public static RaftState Rearm(RaftState s, Instant now) =>
        SetRandomTimeout(s, now, s.Settings.ElectionMin, s.Settings.ElectionMax);

    /// <summary>Sets a short first election timeout for a member that has no leader lease to honor.</summary>
    public static RaftState AwaitFirst(RaftState s, Instant now) =>
        SetShortTimeout(s with { HeardLeader = now - s.Settings.ElectionMin }, now);

    /// <summary>
    /// Sets a short timeout to retry a pre-vote or yield to another candidate while there is no leader. It lasts about
    /// one heartbeat, longer than a round trip, and is randomized to avoid another collision.
    /// </summary>
    private static RaftState SetShortTimeout(RaftState s, Instant now) =>
        SetRandomTimeout(s, now, s.Settings.Heartbeat / 2, s.Settings.Heartbeat * 1.5);

    private static RaftState SetRandomTimeout(RaftState s, Instant now, TimeSpan least, TimeSpan max)
    {
        var next = s.Chance + 0x9E3779B97F4A7C15;
        var z = next;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        z ^= z >> 31;
        var wait = least + TimeSpan.FromTicks((long)(z % (ulong)((max - least).Ticks + 1)));
        return s with { Chance = next, Deadline = now + wait };
    }

    public static Step OnTick(RaftState s, Instant now)
    {
        if (now < s.Deadline)
            return Step.Create(s);
        if (!s.MayStand || s.DiskBroken || s.NeedsSnapshot)
            return Step.Create(Rearm(s, now));
        return StartPreVote(s, now);
    }

    private static Step StartPreVote(RaftState s, Instant now)
    {
        var asking = SetShortTimeout(s with { Role = RoleKind.PreCandidate, Leader = null, Votes = s.OwnVote }, now);
        if (asking.Votes.Count >= asking.Membership.Quorum)
            return Stand(asking, now, byTransfer: false);
        return new Step(
            asking,
            [.. asking.OtherVoters.Select(m => new Send(m, new AskPreVote(asking.Term.Next, asking.Log.Last)))]
        );
    }

    /// <summary>Starts a real election. The new term and own vote are persisted before requesting votes.</summary>
    public static Step Stand(RaftState s, Instant now, bool byTransfer)
    {
        var standing = Rearm(
            s with
            {
                Role = RoleKind.Candidate,
                Term = s.Term.Next,
                Vote = s.Self,
                Leader = null,
                Votes = s.OwnVote,
                ByTransfer = byTransfer,
            },
            now
        );
        var step = Step.Create(standing, new Persist(standing.Term, standing.Vote, null, []));
        if (standing.Votes.Count >= standing.Membership.Quorum)
            return step.Then(x => Replication.Ascend(x, now));
        return step with
        {
            Effects = step.Effects.AddRange(
                standing.OtherVoters.Select(m => new Send(m, new AskVote(standing.Term, standing.Log.Last, byTransfer)))
            ),
        };
    }

    public static Step OnAskPreVote(RaftState s, MemberId from, AskPreVote m, Instant now)
    {
        var refusal = new Send(from, new PreVote(s.Term, Granted: false));
        if (m.Term <= s.Term || OwesLease(s, now))
            return Step.Create(s, refusal);
        if (m.Last.CompareTo(s.Log.Last) >= 0)
            return Step.Create(YieldToCandidate(s, from, m, now), new Send(from, new PreVote(m.Term, Granted: true)));
        // Both have lost the leader and this member's log is newer, so skip the rest of its election timeout.
        var missesLeader = s is { Role: RoleKind.Follower, Leader: not null };
        return Step.Create(missesLeader ? s with { Deadline = Min(s.Deadline, now) } : s, refusal);
    }

    /// <summary>
    /// Yields after granting a pre-vote, to avoid a split vote. Of two pre-candidates with equal logs only one yields,
    /// or both would start over.
    /// </summary>
    private static RaftState YieldToCandidate(RaftState s, MemberId other, AskPreVote m, Instant now)
    {
        if (s.Role is RoleKind.Candidate or RoleKind.Leader)
            return s;
        if (s.Role == RoleKind.PreCandidate && m.Last == s.Log.Last && s.Self.CompareTo(other) < 0)
            return s;
        var later = SetShortTimeout(s with { Role = RoleKind.Follower, Votes = [] }, now);
        return later with { Deadline = Max(later.Deadline, s.Deadline) };
    }

    public static Step OnPreVote(RaftState s, MemberId from, PreVote m, Instant now)
    {
        if (!m.Granted)
            return Adopt(s, m.Term, now);
        if (s.Role != RoleKind.PreCandidate || m.Term != s.Term.Next || !s.Membership.Voters.Contains(from))
            return Step.Create(s);
        var more = s with { Votes = s.Votes.Add(from) };
        return more.Votes.Count >= more.Membership.Quorum ? Stand(more, now, byTransfer: false) : Step.Create(more);
    }

    /// <summary>
    /// Grants one vote per term, to a candidate whose log is at least as new. No vote is granted while a leader may
    /// hold a lease, unless that leader requested the election.
    /// </summary>
    public static Step OnAskVote(RaftState s, MemberId from, AskVote m, Instant now)
    {
        if (m.Term < s.Term || (!m.ByTransfer && OwesLease(s, now)))
            return Step.Create(s, new Send(from, new Vote(s.Term, false, false)));
        var adopted = Adopt(s, m.Term, now);
        var t = adopted.State;
        var veto = m.Last.Index < t.Committed;
        var granted = !t.DiskBroken && !veto && (t.Vote ?? from) == from && m.Last.CompareTo(t.Log.Last) >= 0;
        var next = granted ? Rearm(t with { Vote = from, Role = RoleKind.Follower, Votes = [] }, now) : t;
        return new Step(
            next,
            adopted
                .Effects.RemoveAll(e => e is Persist)
                .Add(new Persist(next.Term, next.Vote, null, []))
                .Add(new Send(from, new Vote(next.Term, granted, veto)))
        );
    }

    public static Step OnVote(RaftState s, MemberId from, Vote m, Instant now)
    {
        if (m.Term > s.Term)
            return Adopt(s, m.Term, now);
        if (m.Term < s.Term || s.Role != RoleKind.Candidate)
            return Step.Create(s);
        if (m.Veto)
        {
            return Step.Create(
                Rearm(s with { Role = RoleKind.Follower, Votes = [] }, now),
                new Note($"{from} vetoed this member as leader, because committed entries would be lost")
            );
        }
        if (!s.Membership.Voters.Contains(from))
            return Step.Create(s);
        if (!m.Granted)
        {
            var again = SetShortTimeout(s, now);
            return Step.Create(again with { Deadline = Min(again.Deadline, s.Deadline) });
        }
        var more = s with { Votes = s.Votes.Add(from) };
        return more.Votes.Count >= more.Membership.Quorum ? Replication.Ascend(more, now) : Step.Create(more);
    }

    /// <summary>Starts an election at the leader's request, immediately and without a pre-vote.</summary>
    public static Step OnStandNow(RaftState s, MemberId from, StandNow m, Instant now) =>
        m.Term == s.Term && s.Leader == from && s.IsVoter && !s.DiskBroken && !s.NeedsSnapshot
            ? Stand(s, now, byTransfer: true)
            : Step.Create(s);

    /// <summary>Adopts a newer term seen from another member. A leader or candidate steps down.</summary>
    public static Step Adopt(RaftState s, Term term, Instant now)
    {
        if (term <= s.Term)
            return Step.Create(s);
        var down = StepDown(s, now);
        var next = down.State with { Term = term, Vote = null, Leader = null };
        return new Step(next, down.Effects.Add(new Persist(next.Term, null, null, [])));
    }

    /// <summary>Becomes a follower in the same term.</summary>
    public static Step StepDown(RaftState s, Instant now)
    {
        if (s.Role == RoleKind.Follower)
            return Step.Create(s);
        var follower = Rearm(
            s with
            {
                Role = RoleKind.Follower,
                Leader = s.Role == RoleKind.Leader ? null : s.Leader,
                Lead = null,
                Votes = [],
            },
            now
        );
        if (s.Lead is not { } lead)
            return Step.Create(follower);
        // A former leader honors its own lease: it rejects candidates for as long as its followers do.
        var owed = follower with { HeardLeader = Max(follower.HeardLeader, Lease.QuorumContact(s, now)) };
        return new Step(
            owed,
            [new Lost(s.Committed), .. lead.Reads.Select(r => new NotTaken(r.Tag, null, "not leading any more"))]
        );
    }

    /// <summary>Becomes the follower of a leader whose message has the current term or a later one.</summary>
    public static Step Follow(RaftState s, MemberId leader, Term term, Instant now)
    {
        var step = term > s.Term ? Adopt(s, term, now) : StepDown(s, now);
        return step with { State = Rearm(step.State with { Leader = leader, HeardLeader = now }, now) };
    }

    /// <summary>Checks whether a leader may hold a read lease that depends on this member not voting.</summary>
    public static bool OwesLease(RaftState s, Instant now)
    {
        var heard = s.Role == RoleKind.Leader ? Lease.QuorumContact(s, now) : s.HeardLeader;
        return now - heard < s.Settings.ElectionMin;
    }

    private static Instant Max(Instant a, Instant b) => a > b ? a : b;

    private static Instant Min(Instant a, Instant b) => a < b ? a : b;
}
