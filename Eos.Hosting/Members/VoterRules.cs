using System.Collections.Immutable;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Host;

/// <summary>
/// How candidates become voters: each is added as an observer, and they are promoted while that leads to an odd number
/// of voters, since an even number survives no more failures than one less. Observers that are no candidates stay what
/// an administrator has made them. Pure.
/// </summary>
internal static class VoterRules
{
    /// <summary>What a candidate is: not added yet, or added.</summary>
    public const string New = "new",
        Added = "added";

    /// <summary>The next change of the membership; null: none is due.</summary>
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

    /// <summary>A candidate and the voter whose place it takes, if its site has at least two voters fewer.</summary>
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

    /// <summary>What is left of the candidates: who votes or was removed is none any more (null).</summary>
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
