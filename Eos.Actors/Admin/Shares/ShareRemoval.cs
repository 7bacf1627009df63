using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>Removes shares, and keeps those from the time of snapshots in <see cref="ShareTable.Ended"/>.</summary>
internal static class ShareRemoval
{
    /// <summary>The max number of ended shares, which every node holds in memory.</summary>
    private const int MaxEnded = 1_000;

    public static Revision AddTo(Revision revision, List<Share> shares, InstanceState instance, OperationFacts facts)
    {
        revision = shares.Aggregate(revision, (all, share) => all.And(ShareTable.Section, share.Id, null));
        if (facts.Format < Levels.ExactRestoreFormat)
            return revision;

        var snapshots = TreeSnapshotTable.Of(instance).Trees.Values.SelectMany(tree => tree.Snapshots);
        var times = snapshots.Select(snapshot => snapshot.CreatedAt).Distinct().ToList();
        var earlier = ShareTable.Of(instance).Ended;
        var kept = shares
            .Select(share => share.HasExpired(facts.Now) ? share : share with { Expires = facts.Now.Seconds })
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
