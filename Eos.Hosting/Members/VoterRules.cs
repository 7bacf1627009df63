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
        int maxVoters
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
        return members.Voters.Count < odd ? (Change.Promote, ready.First()) : null;
    }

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
}
