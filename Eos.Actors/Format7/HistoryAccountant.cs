using Eos.Api;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>Runs a <see cref="HistoryCensus"/> after a tree's preserved files or snapshots have changed.</summary>
internal sealed class HistoryAccountant(TreeDependencies dependencies, DirectoryId mark)
{
    private readonly CleanupPacer _pacer = new();

    /// <summary>The settings at the start of the last census.</summary>
    private (ulong LastEpoch, ulong Removals, HistoryAllowance? Allowance)? _settings;

    /// <summary>The holders that the last census has charged, or null if the next must visit all.</summary>
    private List<HistoryHolder>? _charged;
    private HistoryCensus? _census;

    private byte[] ReportKey => TreeRows.Key(mark, TreeRows.History);

    /// <returns>Whether more work is waiting.</returns>
    public async Task<bool> StepAsync(TreeSnapshotSettings tree, CancellationToken cancel)
    {
        _census ??= await BeginIfDueAsync(tree, cancel);
        if (_census is not { } census)
            return false;

        var began = dependencies.Now;
        var report = await dependencies.RunAsync(steps => census.StepAsync(steps.HistoryMeter(mark)), cancel);
        _pacer.RecordPage(began, dependencies.Now, hasRemoved: false);
        if (report is null)
            return true;

        await dependencies.WriteAsync(TreeDependencies.Set(ReportKey, report));
        _charged = [.. census.Charged];
        _census = null;
        return false;
    }

    private async Task<HistoryCensus?> BeginIfDueAsync(TreeSnapshotSettings tree, CancellationToken cancel)
    {
        var now = dependencies.Now;
        var hasNewAllowance = _settings?.Allowance != tree.Allowance;
        if (_pacer.IsPaused(now) && !hasNewAllowance)
            return null;

        if (_settings != (tree.LastEpoch, tree.Removals, tree.Allowance))
        {
            _settings = (tree.LastEpoch, tree.Removals, tree.Allowance);
            _pacer.RequirePass();
            // An update may have charged a holder for a copy that no census has seen.
            if (hasNewAllowance || tree.Allowance is not null)
                _charged = null;
        }

        var totals = await dependencies.RunAsync(steps => steps.SnapshotStore(mark).MeasureAsync(), cancel);
        return _pacer.TryBeginPass(now, totals) ? new(tree.Allowance, _charged, now) : null;
    }
}
