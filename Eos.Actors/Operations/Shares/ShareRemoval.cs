using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>Removes shares, and keeps those from the time of snapshots in <see cref="ShareTable.Ended"/>.</summary>
internal static class ShareRemoval
{
    /// <summary>The max number of ended shares, which every node holds in memory.</summary>
    private const int MaxEnded = 1_000;

    /// <summary>The max number of lines about ended shares, so that a report fits into one message.</summary>
    private const int MaxDescribed = 100;

    /// <summary>Returns the lines about the shares that a change of an account has ended.</summary>
    public static IEnumerable<string> Describe(List<Share> shares, UserBook users)
    {
        foreach (var share in shares.Take(MaxDescribed))
        {
            var how = share.Kind switch
            {
                ShareKind.User => $"with {users.User(share.With)}",
                ShareKind.Team => $"with {users.Group(share.With)}",
                _ => "by link",
            };
            yield return $"note: {users.User(share.Owner)}'s share of {PlainText.OneLine(share.Path)} {how} has ended";
        }

        if (shares.Count > MaxDescribed)
            yield return $"note: {shares.Count - MaxDescribed} more shares have ended";
    }

    public static Revision AddTo(Revision revision, List<Share> shares, InstanceState instance, OperationFacts facts)
    {
        revision = shares.Aggregate(revision, (all, share) => all.And(ShareTable.Section, share.Id, null));
        foreach (var left in shares.Where(share => ShareTable.Of(instance).LeftBy[share.Id].Any()))
            revision = revision.And(ShareTable.LeftSection, left.Id, null);

        var snapshots = TreeSnapshotTable.Of(instance).Trees.Values.SelectMany(tree => tree.Snapshots);
        var times = snapshots.Select(snapshot => snapshot.CreatedAt).Distinct().ToList();
        var earlier = ShareTable.Of(instance).Ended;
        var kept = shares
            .Select(share => share.HasExpired(facts.Now) ? share : share with { Expires = facts.Now.Seconds })
            .Select(share => share with { PasswordHash = "" })
            .Concat(earlier)
            .Where(share => times.Exists(time => share.Created <= time && time < share.Expires))
            .OrderByDescending(share => share.Expires)
            .Take(MaxEnded)
            .ToList();
        foreach (var old in earlier.Except(kept))
            revision = revision.And(ShareTable.EndedSection, old.Id, null);
        foreach (var added in kept.Except(earlier))
            revision = revision.And(ShareTable.EndedSection, added.Id, added.Write());
        return revision;
    }
}
