using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// Sets <see cref="DirectoryRecord.Exclusion"/> in a subtree. A directory is excluded if root has listed it, or if its
/// parent is excluded. Idempotent.
/// </summary>
internal sealed class ExclusionMarker(ExcludedDirectories listed, OperationFacts facts, IOperationContext context)
{
    /// <summary>The max number of changes to a directory whose parent or epoch keeps changing.</summary>
    private const int MaxTries = 8;

    private readonly DirectorySession _session = DirectorySession.OfRoot(facts, context);

    public static Refusal OfflineError(string name) =>
        new(Errno.NoMedium, $"'{name}' is on tape only, so no snapshot can keep it; stage it first");

    /// <summary>
    /// Returns a directory and its ancestors up to a tree's top, or nothing if it is in no such tree.
    /// </summary>
    public async Task<List<DirectoryId>> ReadLineageAsync(DirectoryId directory)
    {
        List<DirectoryId> lineage = [directory];
        while (facts.Snapshots.MarkOf(lineage[^1]) == default)
        {
            var spot = await _session.ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(lineage[^1]));
            if (spot is not { } at || lineage[^1] == DirectoryId.Root || lineage.Count > EosPath.MaxPath)
                return [];
            if (at.Name == "proc" && await ReadAsync(at.Directory) is { HoldsProc: true })
                return [];
            lineage.Add(at.Directory);
        }
        return lineage;
    }

    /// <summary>Returns a directory's record, or null if it has been removed.</summary>
    public async Task<DirectoryRecord?> ReadAsync(DirectoryId directory) =>
        (await TreeSnapshotReader.AskLiveAsync(_session.Lookup(directory, ""), facts, context) as Found)?.Self;

    /// <summary>Checks whether a directory has the state that follows from its parent.</summary>
    public async Task<bool> IsAlignedAsync(DirectoryId directory)
    {
        var self = await ReadAsync(directory);
        return self is null || self.Exclusion.IsActive == await ShouldExcludeAsync(self);
    }

    /// <summary>Gives a subtree the state that follows from its parent. Returns the error, or null.</summary>
    public Task<Refusal?> AlignAsync(DirectoryId top) => WalkAsync(top, includesTop: false);

    /// <summary>Includes a subtree regardless of its parent. Returns the error, or null.</summary>
    public Task<Refusal?> IncludeAsync(DirectoryId top) => WalkAsync(top, includesTop: true);

    /// <summary>Changes each directory before it lists the children, so that later ones inherit the change.</summary>
    private async Task<Refusal?> WalkAsync(DirectoryId top, bool includesTop)
    {
        var waiting = new Stack<DirectoryId>([top]);
        while (waiting.Count > 0)
        {
            var batch = new List<DirectoryId>();
            while (batch.Count < facts.Settings.WalkWidth && waiting.TryPop(out var next))
                batch.Add(next);

            var errors = await Task.WhenAll(batch.Select(VisitAsync));
            if (errors.OfType<Refusal>().FirstOrDefault() is { } error)
                return error;
        }
        return null;

        async Task<Refusal?> VisitAsync(DirectoryId directory)
        {
            var error = await MarkAsync(directory, mustInclude: includesTop && directory == top);
            return error ?? await AddChildrenAsync(directory, waiting, rejectsOffline: includesTop);
        }
    }

    /// <summary>Checks again after each change, because a concurrent rename may not have seen it.</summary>
    private async Task<Refusal?> MarkAsync(DirectoryId directory, bool mustInclude)
    {
        for (var tries = 0; tries < MaxTries; tries++)
        {
            if (await ReadAsync(directory) is not { } self)
                return null;
            var isExcluded = !mustInclude && await ShouldExcludeAsync(self);
            if (self.Exclusion.IsActive == isExcluded)
                return null;

            var epoch = (await UndoPage.ReadAsync(context, UndoKeys.Tree(self.Snapshots), limit: 1)).Epochs.Last;
            await _session.ChangeWithOwnIdAsync(call => new TreeSnapshotSpaceProtocol.SetExclusion(
                directory,
                call,
                isExcluded,
                epoch
            ));
            facts.Cache.Forget(directory);
        }
        return new(Errno.Busy, "a directory kept changing while it was marked for snapshots; try again");
    }

    private async Task<bool> ShouldExcludeAsync(DirectoryRecord directory) =>
        listed.Contains(directory.Id) || await ReadAsync(directory.Parent) is { Exclusion.IsActive: true };

    private async Task<Refusal?> AddChildrenAsync(
        DirectoryId directory,
        Stack<DirectoryId> waiting,
        bool rejectsOffline
    )
    {
        await foreach (var (page, end) in _session.ReadPagesAsync(directory))
        {
            if (end is Gateway.GatewayProtocol.Refused unread)
                return unread.Refusal;
            foreach (var entry in page.Entries)
            {
                if (entry is ChildEntry child && TreeRules.IsMember(page.Self, child.Name))
                    waiting.Push(child.Id);
                if (rejectsOffline && !page.Self.Exclusion.IsActive && entry is FileEntry file && file.File.IsOffline())
                    return OfflineError(file.Name);
            }
        }
        return null;
    }
}
