using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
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

    /// <summary>
    /// Adds those of today's shares and links that opened an entry when its snapshot was taken, unless the owner has
    /// moved the entry out of their reach since. A share from the same second may be newer, so it does not count.
    /// </summary>
    public AccessSite WithPastShares(OperationFacts facts)
    {
        var slot = TreeSnapshotIds.SlotOf(Directory.Id.Value);
        var snapshot = facts.Snapshots[Directory.InSnapshot!.Mark]?.Snapshots.FirstOrDefault(one => one.Slot == slot);
        var limits = (File is null ? Directory.InSnapshot : File.InSnapshot)?.Limits ?? [];
        var moves = limits.Where(limit => limit.MovedTo != default).GroupBy(limit => limit.MovedTo).ToList();
        List<DirectoryRecord> outside =
        [
            .. Way.Select(step => step.Directory).Where(one => one.InSnapshot is null && one.Snapshots == default),
        ];
        var shares = SharesOf([.. Way.SelectMany(PastOf), Directory], File, facts);
        return this with { Shares = [.. shares.Where(share => share.Created < snapshot?.CreatedAt && Follows(share))] };

        bool Follows(Share share) =>
            moves.TrueForAll(move =>
                outside.Concat(move.Select(limit => limit.Directory!)).Any(one => one.Id.Value == share.Entry.Id)
            );

        // The live directories that lead to a snapshot need not have been its ancestors.
        static IEnumerable<DirectoryRecord> PastOf((DirectoryRecord Directory, DirectoryEntry? Entry) step) =>
            step.Entry is ChildEntry { Seed.InSnapshot: { } top } ? top.Ancestors.Reverse()
            : step.Directory.Snapshots == default ? [step.Directory]
            : [];
    }
}
