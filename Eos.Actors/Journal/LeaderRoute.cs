using System.Collections.Immutable;
using Eos.Raft;

namespace Eos.Journal;

/// <summary>
/// Chooses the member to send requests to: the known leader, else the local member, which learns of a new leader first,
/// else each member in turn. Pure.
/// </summary>
/// <param name="Members">All possible members, the local one first.</param>
/// <param name="LocalMember">The local member, if there is one.</param>
/// <param name="Leader">The last reported leader.</param>
/// <param name="Turn">The index of the member to try while no leader is known.</param>
/// <param name="Hints">The number of consecutive wrong leader hints.</param>
/// <param name="ConfirmedLeader">The leader according to the local member, which is in contact with it.</param>
/// <param name="Waits">How many times in a row the local member had no leader or an unresponsive one.</param>
internal sealed record LeaderRoute(
    ImmutableArray<MemberId> Members,
    MemberId? LocalMember,
    MemberId? Leader,
    int Turn,
    int Hints,
    MemberId? ConfirmedLeader,
    int Waits
)
{
    private const int MaxHints = 3;

    /// <summary>
    /// The max waits for an election. After that, the local member is presumed partitioned or removed, and other
    /// members are tried.
    /// </summary>
    private const int MaxWaits = 60;

    public static readonly LeaderRoute None = new([], null, null, 0, 0, null, 0);

    /// <summary>The member to send requests to, or null if there are no members.</summary>
    public MemberId? Target => Leader ?? (Members.IsEmpty ? null : Members[Turn % Members.Length]);

    /// <summary>
    /// Handles a rejection by a member. With a leader hint, the retry is immediate, unless too many hints were wrong.
    /// </summary>
    public (LeaderRoute Next, bool AtOnce) OnRejected(MemberId by, MemberId? hint)
    {
        if (Target != by)
            return (this, true);
        if (hint is { } leader && leader != by && Hints < MaxHints)
            return (this with { Leader = leader, Hints = Hints + 1 }, true);
        if (by == ConfirmedLeader)
            return (this, false); // The member is the leader, but is overloaded.
        return (by == LocalMember && Waits < MaxWaits ? this with { Waits = Waits + 1 } : NextAfter(by), false);
    }

    /// <summary>
    /// Handles a timeout. A leader that the local member is in contact with is retried for a while: the local member
    /// soon detects its loss, and other members would only redirect to it.
    /// </summary>
    public LeaderRoute OnTimeout(MemberId by)
    {
        if (Target != by)
            return this;
        return by == ConfirmedLeader && Waits < MaxWaits ? this with { Waits = Waits + 1 } : NextAfter(by);
    }

    /// <summary>
    /// Adopts the leader that the local member reports. If there is none, the old leader may be lost, so requests go to
    /// the local member until it has a new one.
    /// </summary>
    public LeaderRoute OnLeaderReported(MemberId? leader) =>
        leader is null
            ? this with
            {
                Leader = null,
                Turn = 0,
                Hints = 0,
                ConfirmedLeader = null,
                Waits = 0,
            }
            : this with
            {
                Members = With(leader.Value),
                Leader = leader,
                Hints = 0,
                ConfirmedLeader = leader,
                Waits = 0,
            };

    /// <summary>Records that a member has answered a request, which confirms it as the leader.</summary>
    public LeaderRoute OnResponse(MemberId by) =>
        Leader == by && Hints == 0 && Waits == 0
            ? this
            : this with
            {
                Members = With(by),
                Leader = by,
                Hints = 0,
                Waits = 0,
            };

    /// <summary>Adds a leader to the members. If the local member is removed, no other may be configured.</summary>
    private ImmutableArray<MemberId> With(MemberId leader) => Members.Contains(leader) ? Members : Members.Add(leader);

    /// <summary>Advances to the next member, skipping the one that was just tried.</summary>
    private LeaderRoute NextAfter(MemberId asked)
    {
        var next = this with { Leader = null, Turn = Turn + 1, Hints = 0, ConfirmedLeader = null, Waits = 0 };
        return next.Target == asked && Members.Length > 1 ? next with { Turn = Turn + 2 } : next;
    }
}
