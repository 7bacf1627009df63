using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Handles the move of one entry into or out of an excluded directory. A directory is included before it leaves, and
/// excluded after it has arrived, so an interruption costs space, but no history.
/// </summary>
internal sealed class ExclusionBorder(DirectoryEntry entry, OperationFacts facts, IOperationContext context)
{
    private readonly ExcludedDirectories _listed = ExcludedDirectories.Of(facts.Instance());
    private bool _needsFinishing;

    private ExclusionMarker Marker => field ??= new(_listed, facts, context);

    /// <summary>Returns EPERM if the entry is or contains a directory that root has excluded, or else null.</summary>
    public async Task<Refusal?> CheckUserRenameAsync()
    {
        await foreach (var lineage in FindListedAsync())
        {
            var relation = lineage[0] == ((ChildEntry)entry).Id ? "is" : "contains a directory that is";
            return new(Errno.NotPermitted, $"{relation} excluded from snapshots, so only root can rename it");
        }
        return null;
    }

    /// <returns>The reason why the entry cannot move, or null.</returns>
    public async Task<Refusal?> PrepareAsync(DirectoryRecord source, TreeName to)
    {
        // A directory from the recycle bin may have an exclusion that is no longer listed.
        var mayCross = _listed.Count > 0 || source.Snapshots == default;
        if (!mayCross || facts.Snapshots.Trees.IsEmpty)
            return null;
        if (source.Id == to.Directory || (entry is FileEntry file && !file.File.IsOffline()))
            return null;

        var target = await Marker.ReadAsync(to.Directory);
        if (target is null || facts.Snapshots.MarkOf(target.Tree) == default || !TreeRules.IsMember(target, to.Name))
            return null;
        if (entry is not ChildEntry child)
            return target.Exclusion.IsActive ? null : ExclusionMarker.OfflineError(entry.Name);

        // The list decides, because an interrupted walk leaves the records of a subtree mixed.
        var origin = await Marker.ReadLineageAsync(source.Id);
        var arrivesExcluded = (await Marker.ReadLineageAsync(target.Id)).Exists(_listed.Contains);
        var mayBeExcluded = origin.Count == 0 || origin.Exists(_listed.Contains);
        _needsFinishing = true;
        return mayBeExcluded && !arrivesExcluded && !_listed.Contains(child.Id)
            ? await Marker.IncludeAsync(child.Id)
            : null;
    }

    /// <summary>Adapts the entry to where it is now, whether it has moved or not.</summary>
    public async Task FinishAsync()
    {
        if (!_needsFinishing || entry is not ChildEntry child)
            return;

        if (!await Marker.IsAlignedAsync(child.Id))
            await Marker.AlignAsync(child.Id);

        await foreach (var lineage in FindListedAsync())
            await context.AskInstanceAsync(
                new InstanceProtocol.Change(facts.NewOp(), now =>
                    ExcludedDirectories.Of(now).Contains(lineage[0])
                        ? ExcludedDirectories.Add(Revision.None, lineage)
                        : Revision.None
                )
            );
    }

    /// <summary>Returns the current lineage of each listed directory at or below the entry.</summary>
    private async IAsyncEnumerable<List<DirectoryId>> FindListedAsync()
    {
        if (entry is not ChildEntry child)
            yield break;

        foreach (var directory in _listed.AtOrBelow(child.Id))
        {
            var lineage = await Marker.ReadLineageAsync(directory);
            if (lineage.Contains(child.Id))
                yield return lineage;
        }
    }
}
