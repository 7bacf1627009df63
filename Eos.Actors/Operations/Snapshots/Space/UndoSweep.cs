using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;

namespace Eos.Operations;

/// <summary>A part of the index by epoch that remains to be checked.</summary>
/// <param name="End">The first epoch after the range.</param>
internal sealed record EpochRange(byte[] After, ulong End);

/// <summary>The position of a pass over all undo rows, and then over all preserved files.</summary>
/// <param name="Row">The last row that was checked, or null after all rows.</param>
internal sealed record FullScan(byte[]? Row, int Shard = 0, string Name = "");

/// <summary>The stored position of an <see cref="UndoSweep"/>, and the tree's settings that it has seen.</summary>
internal sealed record SweepProgress
{
    public ImmutableArray<ulong> Snapshots { get; init; } = [];

    public ulong Removals { get; init; }

    public HistoryAllowance? Allowance { get; init; }

    public ImmutableArray<EpochRange> Ranges { get; init; } = [];

    /// <summary>The running full scan, or null.</summary>
    public FullScan? Scan { get; init; }

    /// <summary>Whether another full scan must begin as soon as possible.</summary>
    public bool NeedsScan { get; init; }

    /// <summary>The end of the last full scan, in Unix seconds, or null if none has ended.</summary>
    public long? ScannedAt { get; init; }

    /// <summary>Whether the index by epoch and the ledger include what was stored before they existed.</summary>
    [JsonIgnore]
    public bool IsFilled => ScannedAt is not null;
}

/// <summary>
/// Deletes the undo rows that serve no snapshot, and queues the preserved files whose snapshots have changed. After a
/// removal, it checks only the rows of the epochs near that snapshot. A full scan runs once to index older data, after
/// a purge, and daily to follow changes of homes and teams. An instance does one step.
/// </summary>
internal sealed class UndoSweep(DirectoryId mark, OperationFacts facts, IOperationContext context)
{
    private const int PageSize = 256;

    private static readonly TimeSpan ScanInterval = TimeSpan.FromDays(1);

    private readonly HistoryLedger _ledger = new(mark, facts, context);
    private readonly TreeSnapshotStore _store = new(mark, facts, context);
    private readonly List<IndexOp> _changes = [];

    /// <param name="mayDelete">False while cleanup is paused.</param>
    /// <param name="isQueueEmpty">Whether the files that earlier steps have queued were checked.</param>
    /// <returns>The changes may be stored in parts. Each can be repeated, and the progress is the last.</returns>
    public async Task<(List<IndexOp> Changes, SweepProgress Progress)> StepAsync(
        TreeSnapshotSettings tree,
        bool mayDelete,
        bool isQueueEmpty
    )
    {
        var stored = await TreeRows.ReadAsync<SweepProgress>(context, mark, TreeRows.Sweep) ?? new();
        var progress = await FollowAsync(stored, tree);
        if (mayDelete && !progress.Ranges.IsEmpty)
            progress = await CheckRangeAsync(progress);
        else if (mayDelete && isQueueEmpty)
            progress = await ScanAsync(progress);

        _changes.AddRange(_ledger.Changes);
        if (!ReferenceEquals(progress, stored))
            _changes.Add(TreeRows.Write(TreeRows.Key(mark, TreeRows.Sweep), progress));
        return (_changes, progress);
    }

    /// <summary>Plans the work that changes of the tree's settings require.</summary>
    private async Task<SweepProgress> FollowAsync(SweepProgress seen, TreeSnapshotSettings tree)
    {
        ImmutableArray<ulong> epochs = [.. tree.Snapshots.Select(snapshot => snapshot.Epoch)];
        if (epochs.SequenceEqual(seen.Snapshots) && tree.Removals == seen.Removals && tree.Allowance == seen.Allowance)
            return seen;

        await _ledger.RequireChargesAsync(ofAll: tree.Allowance != seen.Allowance);

        // Rows before the next snapshot may be unused now. Those up to the one after it may now serve only the next.
        var removed = seen.Snapshots.Except(epochs).ToList();
        var ranges = removed.Select(epoch => new EpochRange(
            UndoKeys.At(UndoKeys.EpochIndex(mark), epoch),
            epochs.Where(later => later > epoch).Skip(1).FirstOrDefault(ulong.MaxValue)
        ));
        return seen with
        {
            Snapshots = epochs,
            Removals = tree.Removals,
            Allowance = tree.Allowance,
            Ranges = [.. seen.Ranges, .. ranges.DistinctBy(range => range.End)],
            // Any other removal was a purge, or of a snapshot that came and went between two steps.
            NeedsScan = seen.NeedsScan || tree.Removals != seen.Removals + (ulong)removed.Count,
        };
    }

    private async Task<SweepProgress> CheckRangeAsync(SweepProgress progress)
    {
        var range = progress.Ranges[0];
        var page = await UndoPage.ReadAsync(context, UndoKeys.EpochIndex(mark), range.After, PageSize);
        var keys = page
            .Rows.Select(row => UndoKeys.RowKeyOf(row.Key.Span))
            .TakeWhile(key => UndoKeys.EpochOf(key) < range.End)
            .ToList();
        foreach (var some in keys.Chunk(facts.Settings.WalkWidth))
            await Task.WhenAll(some.Select(key => CheckRowAsync(key, page.Epochs)));

        return progress with
        {
            Ranges =
                page.More && keys.Count == page.Rows.Length
                    ? progress.Ranges.SetItem(0, range with { After = page.Rows[^1].Key.ToArray() })
                    : progress.Ranges.RemoveAt(0),
        };
    }

    /// <summary>Deletes a row unless the last snapshot up to its epoch reads it. Otherwise queues its file.</summary>
    private async Task CheckRowAsync(byte[] key, UndoEpochs epochs)
    {
        var own = UndoKeys.EpochOf(key);
        var latest = epochs.Snapshots.LastOrDefault(epoch => epoch <= own);
        if (latest == 0)
        {
            Delete(key);
            return;
        }

        if (UndoKeys.IsDeparture(key))
            return;

        var item = UndoKeys.ItemOf(key).ToArray();
        var read = await UndoPage.ReadAsync(context, item, UndoKeys.At(item, latest - 1), limit: 1);
        if (read.Rows is [var row] && row.Key.Span.SequenceEqual(key))
        {
            var files = UndoRow.Codec.Decode(row.Value).References.Select(prefix => UndoKeys.QueuedFor(prefix.Span));
            _changes.AddRange(files.OfType<byte[]>().Select(UndoRows.Note));
        }
        else if (latest < own) // The epoch of an existing snapshot can get a new row at any time.
            Delete(key);
    }

    private async Task<SweepProgress> ScanAsync(SweepProgress progress)
    {
        var now = facts.Now.Seconds;
        if (progress.Scan is not { } scan)
        {
            var isRecent = progress.ScannedAt is { } last && Math.Abs(now - last) < ScanInterval.TotalSeconds;
            return isRecent && !progress.NeedsScan ? progress : progress with { Scan = new([]), NeedsScan = false };
        }

        if (scan.Row is { } after)
            return progress with { Scan = new(await ScanRowsAsync(after, fillsIndex: !progress.IsFilled)) };
        if (scan.Shard < TreeSnapshotIds.StoreDirectories)
            return progress with { Scan = await ScanFilesAsync(scan) };

        await _ledger.RequireChargesAsync(ofAll: true);
        return progress with { Scan = null, ScannedAt = now };
    }

    private async Task<byte[]?> ScanRowsAsync(byte[] after, bool fillsIndex)
    {
        var (unused, used, next) = await _store.FindUnusedRowsAsync(after);
        unused.ForEach(Delete);
        if (fillsIndex)
            _changes.AddRange(used.Select(key => UndoRows.Note(UndoKeys.IndexKeyOf(key))));
        return next;
    }

    private async Task<FullScan> ScanFilesAsync(FullScan scan)
    {
        var (files, next) = await _store.ReadFilesAsync(scan.Shard, scan.Name);
        _changes.AddRange(files.Select(file => UndoRows.Note(UndoKeys.Queued(mark, scan.Shard, file.Name))));
        return next is null ? new(null, scan.Shard + 1) : scan with { Name = next };
    }

    private void Delete(byte[] key) => _changes.Add(new(UndoRows.Index, key, IndexChange.Delete, default, 0));
}
