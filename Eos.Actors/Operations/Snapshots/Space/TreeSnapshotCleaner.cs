using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Kv.SystemProtocol;

namespace Eos.Operations;

/// <summary>A step that runs as one operation, and returns the rows to store before the next.</summary>
internal delegate Task<List<IndexOp>> CleanupStep(OperationFacts facts, IOperationContext context);

/// <summary>
/// Frees and counts the space of a tree's snapshots. It visits only the preserved files in the tree's queue, to which
/// their directories, the metadata store and the <see cref="UndoSweep"/> add. All work that remains is stored, so a new
/// instance resumes it. An instance whose round has failed must be replaced.
/// </summary>
internal sealed class TreeSnapshotCleaner(DirectoryId mark)
{
    /// <summary>The number of files in a step. Their changes, up to seven each, must fit in one commit.</summary>
    private const int PageSize = 128;

    /// <summary>
    /// The checked files that no row names, with the log index of their row in the queue. They stay in the queue until
    /// they are gone, and are checked again after the next removal of a snapshot.
    /// </summary>
    private readonly Dictionary<(int Shard, string Name), ulong> _unreferenced = [];
    private (ulong Removals, bool MayDelete) _checkedAt;

    /// <summary>The positions in the queue and in the holders to charge, or null at their ends.</summary>
    private byte[]? _queueCursor,
        _chargeCursor;

    /// <summary>Does one page of each kind of work.</summary>
    /// <param name="mayDelete">False while cleanup is paused.</param>
    /// <param name="run">Runs a step and stores its rows.</param>
    /// <returns>Whether more work is waiting.</returns>
    public async Task<bool> RunRoundAsync(TreeSnapshotSettings tree, bool mayDelete, Func<CleanupStep, Task> run)
    {
        if (_checkedAt != (tree.Removals, mayDelete))
            _unreferenced.Clear();
        _checkedAt = (tree.Removals, mayDelete);
        await run((facts, context) => CheckQueueAsync(mayDelete, facts, context));

        var hasSwept = false;
        var isFilled = false;
        await run(
            async (facts, context) =>
            {
                var sweep = new UndoSweep(mark, facts, context);
                var (changes, progress) = await sweep.StepAsync(tree, mayDelete, isQueueEmpty: _queueCursor is null);
                hasSwept = changes.Count > 0;
                isFilled = progress.IsFilled;
                return changes;
            }
        );

        // Until the ledger has all files, the charges from before it stay.
        if (isFilled)
            await run((facts, context) => ChargeAsync(tree.Allowance, new(mark, facts, context)));
        return hasSwept || _queueCursor is not null || _chargeCursor is not null;
    }

    private async Task<List<IndexOp>> ChargeAsync(HistoryAllowance? allowance, HistoryLedger ledger)
    {
        (var changes, _chargeCursor) = await ledger.ChargeAsync(allowance, _chargeCursor ?? []);
        return changes;
    }

    private async Task<List<IndexOp>> CheckQueueAsync(bool mayDelete, OperationFacts facts, IOperationContext context)
    {
        var page = await UndoPage.ReadAsync(context, UndoKeys.Queue(mark), _queueCursor, PageSize);
        _queueCursor = page.More ? page.Rows[^1].Key.ToArray() : null;

        var store = new TreeSnapshotStore(mark, facts, context);
        var meter = new HistoryMeter(mark, facts, context);
        var ledger = new HistoryLedger(mark, facts, context);
        var files = new List<QueuedFile>();
        foreach (var some in page.Rows.Where(IsUnchecked).Chunk(facts.Settings.WalkWidth))
            files.AddRange(await Task.WhenAll(some.Select(row => ReadAsync(row, store, meter, ledger))));

        var changes = new List<IndexOp>();
        foreach (var file in files)
        {
            var (shard, name) = UndoKeys.ParseQueued(file.Row.Key.Span);
            await ledger.ReplaceAsync(shard, name, file.Counted, file.Measured);
            _unreferenced.Remove((shard, name));
            if (file.Entry is null || file.Use == PreservedUse.Referenced)
                changes.Add(UndoRows.Dequeue(file.Row));
            else
                _unreferenced[(shard, name)] = Keys.Number(file.Row.Value.Span);
        }

        if (mayDelete)
            await store.RemoveFilesAsync(
                from file in files
                where file is { Entry: not null, Use: PreservedUse.Unused }
                select (UndoKeys.ParseQueued(file.Row.Key.Span).Shard, file.Entry!)
            );
        return [.. changes, .. ledger.Changes];
    }

    private bool IsUnchecked(KvRow row) =>
        _unreferenced.GetValueOrDefault(UndoKeys.ParseQueued(row.Key.Span)) != Keys.Number(row.Value.Span);

    private static async Task<QueuedFile> ReadAsync(
        KvRow row,
        TreeSnapshotStore store,
        HistoryMeter meter,
        HistoryLedger ledger
    )
    {
        var (shard, name) = UndoKeys.ParseQueued(row.Key.Span);
        var counted = await ledger.ReadAsync(shard, name);
        if (await store.FindFileAsync(shard, name) is not { } entry)
            return new(row, null, PreservedUse.Unused, counted, null);

        // An update has charged its copy at once, and maybe not to the holder for which the copy counts.
        if (counted is null && await meter.FindPayerAsync(entry) is { } payer)
            ledger.RequireCharge(payer);

        var use = await store.ReadUseAsync(entry);
        return new(row, entry, use, counted, use == PreservedUse.Unused ? null : await meter.MeasureAsync(entry));
    }

    /// <param name="Entry">Null if no preserved file has the name.</param>
    private sealed record QueuedFile(
        KvRow Row,
        FileEntry? Entry,
        PreservedUse Use,
        CountedFile? Counted,
        MeasuredFile? Measured
    );
}
