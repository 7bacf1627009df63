using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>A file or directory, with everything on its path that decides on access to it.</summary>
/// <param name="Way">The directories above <paramref name="Directory"/>, each with its entry if that matters.</param>
/// <param name="File">The file in the directory, or null for the directory itself.</param>
internal sealed record AccessSite(
    ImmutableArray<(DirectoryRecord Directory, DirectoryEntry? Entry)> Way,
    DirectoryRecord Directory,
    FileRecord? File
)
{
    /// <summary>The shares and links that open the entry. They count only where they have been added.</summary>
    public ImmutableArray<Share> Shares { get; init; } = [];

    /// <summary>The buckets whose rules apply to the entry. They count only where they have been added.</summary>
    public ImmutableArray<BucketSite> Buckets { get; init; } = [];

    /// <summary>Returns the shares and links that open the last directory of a path, or a file in it.</summary>
    /// <param name="path">The directories, from the top down.</param>
    public static ImmutableArray<Share> SharesOf(List<DirectoryRecord> path, FileRecord? file, OperationFacts facts)
    {
        var (table, shares) = (ShareTable.Of(facts.Instance()), new List<Share>());
        foreach (var directory in path)
            Enter(PrivateEntries.IsPrivate(directory), new(IsFile: false, TreeSnapshotIds.Real(directory.Id).Value));
        if (file is not null)
            Enter(PrivateEntries.IsPrivate(path[^1], file), file.ShareId is { } id ? new(IsFile: true, id) : null);
        return [.. shares.Where(share => !share.IsUpload && !share.HasExpired(facts.Now)).Distinct()];

        void Enter(bool isPrivate, SharedEntry? entry)
        {
            if (isPrivate)
                shares.Clear();
            shares.AddRange(table.OfEntry(entry));
        }
    }

    /// <summary>Adds the shares and links that open a live entry.</summary>
    public AccessSite WithShares(OperationFacts facts) =>
        this with
        {
            Shares = SharesOf([.. Way.Select(step => step.Directory), Directory], File, facts),
        };

    /// <summary>Adds the buckets of a live entry that has, or would have, a path.</summary>
    public AccessSite WithBuckets(EosPath path) =>
        this with
        {
            Buckets = BucketSite.Find([.. Way.Select(step => step.Directory), Directory], path.Names, File is not null),
        };

    /// <summary>
    /// Adds the buckets, and those of today's shares and links, that opened an entry when its snapshot was taken,
    /// unless the owner has moved the entry out of their reach since. A share from the same second may be newer, so it
    /// does not count.
    /// </summary>
    /// <param name="path">The entry's path in the snapshot.</param>
    public AccessSite WithPastGrants(EosPath path, OperationFacts facts)
    {
        var slot = TreeSnapshotIds.SlotOf(Directory.Id.Value);
        var snapshot = facts.Snapshots[Directory.InSnapshot!.Mark]?.Snapshots.FirstOrDefault(one => one.Slot == slot);
        var limits = (File is null ? Directory.InSnapshot : File.InSnapshot)?.Limits ?? [];
        var moves = limits.Where(limit => limit.MovedTo != default).GroupBy(limit => limit.MovedTo).ToList();
        List<DirectoryRecord> outside =
        [
            .. Way.Select(step => step.Directory).Where(one => one.InSnapshot is null && one.Snapshots == default),
        ];
        List<DirectoryRecord> past = [.. Way.SelectMany(PastOf), Directory];
        var shares = SharesOf(past, File, facts).Where(share => share.Created < snapshot?.CreatedAt);
        var at = Math.Max(0, path.Names.IndexOf(TreeSnapshotSettings.DirectoryName));
        var names = path.Names.Take(at).Concat(path.Names.Skip(at + 2));
        var buckets = BucketSite.Find(past.ConvertAll(AsItWas), names, File is not null);
        return this with
        {
            Shares = [.. shares.Where(share => IsStillBelow(share.Entry.Id))],
            Buckets = [.. buckets.Where(one => IsStillBelow(TreeSnapshotIds.Real(one.Bucket.Id).Value))],
        };

        bool IsStillBelow(ulong id) =>
            moves.TrueForAll(move =>
                outside.Concat(move.Select(limit => limit.Directory!)).Any(one => one.Id.Value == id)
            );

        static DirectoryRecord AsItWas(DirectoryRecord one) =>
            one with
            {
                InSnapshot = null,
                Attributes = one.InSnapshot?.PastAttributes ?? one.Attributes,
            };

        // The live directories that lead to a snapshot need not have been its ancestors.
        static IEnumerable<DirectoryRecord> PastOf((DirectoryRecord Directory, DirectoryEntry? Entry) step) =>
            step.Entry is ChildEntry { Seed.InSnapshot: { } top } ? top.Ancestors.Reverse()
            : step.Directory.Snapshots == default ? [step.Directory]
            : [];
    }
}
