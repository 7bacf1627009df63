using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Raft;

/// <summary>
/// Compares members' state digests. The state is a function of the log, so a member that a majority contradicts has a
/// corrupt state.
/// </summary>
/// <param name="Told">The reported digests, for the most recent indexes only.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DigestWatch(ImmutableSortedDictionary<LogIndex, ImmutableSortedDictionary<MemberId, string>> Told)
{
    private const int MaxIndexes = 16;

    public static readonly DigestWatch Empty = new(
        ImmutableSortedDictionary<LogIndex, ImmutableSortedDictionary<MemberId, string>>.Empty
    );

    /// <summary>The result of comparing the digests at one index.</summary>
    public enum Verdict
    {
        Agree = 0,

        /// <summary>The digests differ, but no majority shows which is correct.</summary>
        Differ = 1,

        /// <summary>A majority agrees on a digest that differs from this member's.</summary>
        Alone = 2,
    }

    public DigestWatch Add(MemberId member, LogIndex index, string digest)
    {
        var at = Told.GetValueOrDefault(index, ImmutableSortedDictionary<MemberId, string>.Empty);
        var told = Told.SetItem(index, at.SetItem(member, digest));
        while (told.Count > MaxIndexes)
            told = told.Remove(told.Keys.First());
        return new DigestWatch(told);
    }

    /// <param name="quorum">The number of members that must agree to show that another has diverged.</param>
    public Verdict Judge(MemberId self, LogIndex index, int quorum)
    {
        if (!Told.TryGetValue(index, out var at) || !at.TryGetValue(self, out var own))
            return Verdict.Agree;
        var others = at.Values.Where(d => d != own).GroupBy(d => d).Select(g => g.Count()).DefaultIfEmpty(0).Max();
        return others == 0 ? Verdict.Agree
            : others >= quorum ? Verdict.Alone
            : Verdict.Differ;
    }
}
