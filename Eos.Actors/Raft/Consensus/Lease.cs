using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Serves reads without a log entry, under the leader lease or after a heartbeat round (Raft thesis §6.4).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Lease
{
    private static readonly Instant Never = new(long.MinValue / 4);

    /// <summary>
    /// Returns the latest time at or after which messages were sent that a quorum, including this leader, has
    /// acknowledged.
    /// </summary>
    public static Instant QuorumContact(RaftState s, Instant now)
    {
        if (s.Lead is not { } lead)
            return Never;
        var needed = s.Membership.Quorum - (s.IsVoter ? 1 : 0);
        if (needed <= 0)
            return now;
        var contacts = s
            .OtherVoters.Select(m => lead.Peers.TryGetValue(m, out var p) ? p.Contact : Never)
            .OrderByDescending(c => c.Nanoseconds);
        return contacts.ElementAt(needed - 1);
    }

    /// <summary>
    /// Checks whether the leader lease is valid at a given time, which must be taken <i>after</i> the value was read.
    /// </summary>
    public static bool Holds(RaftState s, Instant now) => now < Until(s);

    /// <summary>Returns the time at which the leader lease expires, based on the acknowledgments so far.</summary>
    public static Instant Until(RaftState s)
    {
        if (s.Lead is not { LeaseForfeited: false } lead || s.Committed < lead.ServesFrom)
            return Never;
        return s.IsVoter && s.Membership.Quorum == 1
            ? new Instant(long.MaxValue)
            : QuorumContact(s, Never) + s.Settings.LeaseDuration;
    }

    public static Step OnAskRead(RaftState s, AskRead ask)
    {
        if (s.Lead is not { } lead)
            return Step.Create(s, new NotTaken(ask.Tag, s.Leader, "not leading"));
        var at = LogIndex.Max(s.Committed, lead.ServesFrom);
        if (Holds(s, ask.Now))
            return Step.Create(s, new ReadFrom(ask.Tag, at, Confirmed: false));
        var waiting = s with { Lead = lead with { Reads = lead.Reads.Add(new PendingRead(ask.Tag, at, ask.Now)) } };
        if (waiting.Membership.Quorum == 1 && waiting.IsVoter)
            return Confirm(waiting, ask.Now);
        return lead.LastHeartbeat == ask.Now ? Step.Create(waiting) : Replication.Beat(waiting, ask.Now);
    }

    /// <summary>Releases the pending reads that a quorum has confirmed.</summary>
    public static Step Confirm(RaftState s, Instant now)
    {
        if (s.Lead is not { Reads.IsEmpty: false } lead)
            return Step.Create(s);
        var contact = QuorumContact(s, now);
        var ready = lead.Reads.TakeWhile(r => r.AskedAt <= contact).ToImmutableList();
        if (ready.IsEmpty)
            return Step.Create(s);
        return new Step(
            s with
            {
                Lead = lead with { Reads = lead.Reads.RemoveRange(0, ready.Count) },
            },
            [.. ready.Select(r => new ReadFrom(r.Tag, r.At, Confirmed: true))]
        );
    }
}
