using System.Collections.Immutable;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Host;

/// <summary>
/// Decides how candidates become voters. Each is added as an observer, then promoted only to reach an odd number of
/// voters, since an even number tolerates no more failures than one fewer. Observers that are not candidates are left
/// as the administrator set them.
/// </summary>
internal static class VoterRules
{
    /// <summary>The states of a candidate: not yet added, or added as an observer.</summary>
    public const string New = "new",
        Added = "added";

    /// <summary>Returns the state of a voter that becomes a candidate once the given one is promoted.</summary>
    public static string YieldsTo(MemberId candidate) => $"yields-to {candidate.Value}";

    /// <summary>Returns the next membership change, or null if none is needed.</summary>
    public static (Change Change, MemberId Member)? Next(
        Membership members,
        IReadOnlyDictionary<string, string> candidates,
        IReadOnlySet<MemberId> upToDate,
        int maxVoters,
        Func<string, string>? siteOf = null
    )
    {
        foreach (var (place, state) in candidates)
            if (state == New && !members.Knows(new MemberId(place)))
                return (Change.AddObserver, new MemberId(place));

        var ready = members.Observers.Where(member =>
            candidates.ContainsKey(member.Value) && upToDate.Contains(member)
        );
        var possible = Math.Min(maxVoters, members.Voters.Count + ready.Count());
        var odd = possible - (possible + 1) % 2;
        return members.Voters.Count < odd
            ? (Change.Promote, ready.MinBy(member => CountAt(members, siteOf?.Invoke(member.Value), siteOf)))
            : null;
    }

    /// <summary>Finds a candidate to replace a voter whose site has at least two more voters than its own.</summary>
    public static (MemberId Candidate, MemberId Voter)? FindSwap(
        Membership members,
        IEnumerable<MemberId> ready,
        MemberId leader,
        Func<string, string> siteOf
    ) =>
        (
            from candidate in ready.Intersect(members.Observers)
            from voter in members.Voters
            let difference = CountAt(members, siteOf(voter.Value), siteOf)
                - CountAt(members, siteOf(candidate.Value), siteOf)
            where
                voter != leader
                && siteOf(candidate.Value).Length > 0
                && siteOf(voter.Value).Length > 0
                && difference > 1
            orderby difference descending
            select ((MemberId, MemberId)?)(candidate, voter)
        ).FirstOrDefault();

    /// <summary>
    /// Finds a swap that lacks only its demotion. If its voter has become the leader, another one takes its place.
    /// </summary>
    public static (MemberId Candidate, MemberId Voter)? FindUnfinishedSwap(
        Membership members,
        IReadOnlyDictionary<string, string> candidates,
        MemberId leader,
        Func<string, string> siteOf
    ) =>
        (
            from promoted in members.Voters
            from planned in members.Voters
            where candidates.GetValueOrDefault(planned.Value) == YieldsTo(promoted)
            from voter in members.Voters.Except([leader, promoted])
            orderby voter != planned, siteOf(voter.Value) != siteOf(planned.Value)
            select ((MemberId, MemberId)?)(promoted, voter)
        ).FirstOrDefault();

    /// <summary>Updates the candidates' states, with null for those that became voters or were removed.</summary>
    public static ImmutableSortedDictionary<string, string?> Settle(
        Membership members,
        ImmutableSortedDictionary<string, string?> candidates
    ) =>
        candidates.ToImmutableSortedDictionary(
            candidate => candidate.Key,
            candidate =>
                members.Observers.Contains(new MemberId(candidate.Key)) ? Added
                : candidate.Value == New && !members.Knows(new MemberId(candidate.Key)) ? New
                : null
        );

    private static int CountAt(Membership members, string? site, Func<string, string>? siteOf) =>
        members.Voters.Count(voter => siteOf?.Invoke(voter.Value) == site);
}
