using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Maintains the snapshots of one tree: marks its directories, runs its schedule, and deletes the undo rows and
/// preserved files that no snapshot needs. Cleaning takes one page per round, so that it never delays the schedule.
/// </summary>
internal sealed class TreeSnapshotWorker(TreeDependencies dependencies, DirectoryId mark) : ITreeWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The pause after cleaning has run out of work, in which changes of the same holders add up.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(5);

    /// <summary>Null before the first round, and after one has failed.</summary>
    private TreeSnapshotCleaner? _cleaner;
    private (TreeSnapshotSettings? Tree, Instant Since) _idle;

    public async Task<TimeSpan> RunRoundAsync(CancellationToken cancel)
    {
        if (TreeSnapshotTable.Of(dependencies.Instance).Trees.GetValueOrDefault(mark) is not { } tree)
            return Interval;

        if (tree.State == TreeSnapshotState.Ending)
            await EndAsync(tree, cancel);
        else if (!TreeSnapshotChanges.IsTree(dependencies.Instance, tree) && tree.Snapshots.IsEmpty)
            await ChangeAsync(
                now => now.Snapshots.IsEmpty ? now with { State = TreeSnapshotState.Ending } : now,
                cancel
            );
        else if (tree is { State: TreeSnapshotState.Marking, Error: "" })
            await BeginAsync(tree, cancel);
        else if (tree.State == TreeSnapshotState.Ready)
        {
            await RunScheduleAsync(tree, cancel);
            if (await CleanAsync(tree, cancel))
                return TimeSpan.Zero;
        }

        return Interval;
    }

    public ValueTask DisposeAsync() => default;

    private Task<InstanceState> ChangeAsync(
        Func<TreeSnapshotSettings, TreeSnapshotSettings?> change,
        CancellationToken cancel
    ) =>
        dependencies.ChangeInstanceAsync(
            now =>
                TreeSnapshotTable.Of(now).Trees.GetValueOrDefault(mark) is { } tree
                    ? TreeSnapshotTable.Set(mark, change(tree), $"snapshot state cid:{tree.Top}")
                    : Revision.None,
            cancel
        );

    private Task<T> InStoreAsync<T>(Func<TreeSnapshotStore, Task<T>> step, CancellationToken cancel) =>
        dependencies.RunAsync(steps => step(steps.SnapshotStore(mark)), cancel);

    private Task<Refusal?> MarkAsync(TreeSnapshotSettings tree, DirectoryId with, CancellationToken cancel) =>
        dependencies.RunAsync(
            async steps =>
                await steps
                    .SnapshotMarker(with)
                    .MarkTreeAsync(await steps.PathOfAsync(new(new(tree.Top), "")), new(tree.Top)),
            cancel
        );

    private async Task BeginAsync(TreeSnapshotSettings tree, CancellationToken cancel)
    {
        var error = await InStoreAsync(store => store.CreateAsync(), cancel) ?? await MarkAsync(tree, mark, cancel);
        await ChangeAsync(
            now =>
                now.State != TreeSnapshotState.Marking ? now
                : error is null ? now with { State = TreeSnapshotState.Ready }
                : now with { Error = error.Text },
            cancel
        );
    }

    private async Task EndAsync(TreeSnapshotSettings tree, CancellationToken cancel)
    {
        if (!dependencies.Pause.Allows(DeletionKind.Cleanup))
            return;

        await MarkAsync(tree, default, cancel);
        for (var shard = 0; shard < TreeSnapshotIds.StoreDirectories; shard++)
        for (var next = ""; next is { } after; )
            next = await InStoreAsync(store => store.RemoveAllFilesAsync(shard, after), cancel);
        if (!await InStoreAsync(store => store.RemoveAsync(), cancel))
            return;

        // The first row of a scan holds the epochs.
        while ((await dependencies.ScanAsync(UndoRows.Index, UndoKeys.Tree(mark))).Rows is [_, _, ..] rows)
            await dependencies.WriteAsync(rows.Skip(1).Select(row => TreeDependencies.Delete(UndoRows.Index, row.Key)));
        await ClearChargesAsync(cancel);
        await dependencies.ChangeInstanceAsync(
            now =>
                ExcludedDirectories
                    .Of(now)
                    .AtOrBelow(new(tree.Top))
                    .Aggregate(Revision.None, ExcludedDirectories.Remove),
            cancel
        );
        await ChangeAsync(_ => null, cancel);
    }

    private async Task RunScheduleAsync(TreeSnapshotSettings tree, CancellationToken cancel)
    {
        var (time, pause) = (dependencies.Now, dependencies.Pause);
        if (TreeSnapshotChanges.RemoveExpired(dependencies.Instance, mark, pause.ExpiryTime(time)) != Revision.None)
            await dependencies.ChangeInstanceAsync(
                now => TreeSnapshotChanges.RemoveExpired(now, mark, pause.ExpiryTime(time)),
                cancel
            );

        // A wrong clock would lock a snapshot for too long.
        if (!tree.IsDue(time.Seconds) || pause.Check(DeletionKind.Expiry) == PauseCause.Clock)
            return;

        var held = tree.HasLimit ? await InStoreAsync(store => store.MeasureSpaceAsync(), cancel) : default;
        var mirror = MirrorSettings.Of(dependencies.Instance, new(tree.Top)) is null
            ? null
            : await dependencies.ReadAsync<MirrorStatus>(TreeRows.Key(new(tree.Top), TreeRows.Mirror));
        if (Create(dependencies.Instance).Refusal is null)
            await dependencies.ChangeInstanceAsync(Create, cancel);
        else if (Skip(dependencies.Instance) != Revision.None)
            await dependencies.ChangeInstanceAsync(Skip, cancel);

        Revision Skip(InstanceState now) => TreeSnapshotChanges.SkipIfFull(now, mark, time, held);

        Revision Create(InstanceState now) =>
            TreeSnapshotChanges.CreateIfDue(now, mark, time, mirror?.CompleteAt ?? 0, held);
    }

    /// <returns>Whether more work is waiting.</returns>
    private async Task<bool> CleanAsync(TreeSnapshotSettings tree, CancellationToken cancel)
    {
        var mayDelete = dependencies.Pause.Allows(DeletionKind.Cleanup);
        if (ReferenceEquals(tree, _idle.Tree) && (dependencies.Now - _idle.Since).Duration() < IdleInterval)
            return false;

        if (_cleaner is null)
            await dependencies.FlushAsync();

        var cleaner = _cleaner ?? new(mark);
        _cleaner = null;
        var hasMore = await cleaner.RunRoundAsync(tree, mayDelete, async step =>
            await dependencies.WriteAsync(await dependencies.RunAsync(steps => steps.CleanAsync(step), cancel))
        );
        _cleaner = cleaner;
        _idle = hasMore ? default : (tree, dependencies.Now);
        return hasMore;
    }

    private async Task ClearChargesAsync(CancellationToken cancel)
    {
        var holders = await InQuotaAsync(quota => Task.FromResult(quota.Holders.ToList()));
        foreach (var holder in holders)
            await InQuotaAsync(quota => quota.ChargeAsync(new(holder, 0, 0, 0), allowance: null));
        await dependencies.DeleteAllAsync(TreeRows.Index, NamespaceIndex.Key(mark));

        Task<T> InQuotaAsync<T>(Func<HistoryQuota, Task<T>> step) =>
            dependencies.RunAsync(steps => step(steps.HistoryMeter(mark).Quota), cancel);
    }
}
