using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Frees and counts the space of a tree's snapshots in format 7, which lacks the rows that
/// <see cref="TreeSnapshotCleaner"/> needs. It passes over all undo rows and preserved files.
/// </summary>
internal sealed class ScanningCleaner(TreeDependencies dependencies, DirectoryId mark)
{
    private readonly CleanupPacer _pacer = new();
    private readonly HistoryAccountant _accountant = new(dependencies, mark);

    /// <summary>
    /// The number of removed snapshots when the last pass over the rows began, or null before the first.
    /// </summary>
    private ulong? _cleanedRemovals;

    /// <summary>The positions of the running passes, or null if none is running.</summary>
    private byte[]? _rowCursor;
    private (int Shard, string After)? _fileCursor;

    /// <returns>Whether more work is waiting.</returns>
    public async Task<bool> StepAsync(TreeSnapshotSettings tree, bool mayDelete, CancellationToken cancel)
    {
        var isCleaning = mayDelete && await CleanAsync(tree, cancel);

        // A census would count the rows that are about to be deleted.
        var isMeasuring = !(isCleaning && _rowCursor is not null) && await _accountant.StepAsync(tree, cancel);
        return isCleaning || isMeasuring;
    }

    private Task<T> InStoreAsync<T>(Func<TreeSnapshotStore, Task<T>> step, CancellationToken cancel) =>
        dependencies.RunAsync(steps => step(steps.SnapshotStore(mark)), cancel);

    /// <summary>
    /// Cleans one page: rows after a snapshot was removed, and files after that or after new ones came.
    /// </summary>
    /// <returns>Whether more work is waiting.</returns>
    private async Task<bool> CleanAsync(TreeSnapshotSettings tree, CancellationToken cancel)
    {
        if (_rowCursor is null && _cleanedRemovals != tree.Removals)
            (_cleanedRemovals, _rowCursor) = (tree.Removals, []);

        if (_rowCursor is { } row)
        {
            var (unused, _, next) = await InStoreAsync(store => store.FindUnusedRowsAsync(row), cancel);
            await dependencies.WriteAsync(unused.Select(key => TreeDependencies.Delete(UndoRows.Index, key)));
            _rowCursor = next;
            _pacer.RequirePass(); // A purge frees files without leaving unused rows.
            return true;
        }

        if (_fileCursor is not var (shard, after))
            return await BeginFilePassAsync(cancel);

        var began = dependencies.Now;
        var (last, removed) = await InStoreAsync(
            store => store.RemoveUnusedFilesAsync(shard, after, removesAll: false),
            cancel
        );
        _fileCursor =
            last is not null ? (shard, last)
            : shard + 1 < TreeSnapshotIds.StoreDirectories ? (shard + 1, "")
            : null;
        _pacer.RecordPage(began, dependencies.Now, removed > 0);
        return true;
    }

    private async Task<bool> BeginFilePassAsync(CancellationToken cancel)
    {
        var now = dependencies.Now;
        if (
            _pacer.IsPaused(now) || !_pacer.TryBeginPass(now, await InStoreAsync(store => store.MeasureAsync(), cancel))
        )
            return false;

        _fileCursor = (0, "");
        return true;
    }
}
