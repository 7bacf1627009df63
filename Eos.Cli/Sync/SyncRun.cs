using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// Synchronizes a target tree with a source tree. A first walk copies and notes what to remove, and a second one visits
/// only the directories with removals. No state is saved, so a sync is resumed by running it again.
/// </summary>
internal sealed class SyncRun(SyncOptions options, SyncReport report) : IDisposable
{
    private readonly SyncJobs _jobs = new(options.Jobs);
    private readonly FileSync _files = new(options, report);
    private readonly Removals _removals = new(options, report);

    public async Task RunAsync(
        ISyncSource source,
        string from,
        ISyncDirectory target,
        string to,
        CancellationToken cancel
    )
    {
        var top = await source.DescribeAsync(from, cancel)
            ?? throw new EosException(Errno.NoEntry, $"{source.PathOf(from)}: no such directory");
        var existing = await target.DescribeAsync(to, cancel);
        if (!top.IsDirectory || existing is { IsDirectory: false })
            throw top.Failure
                ?? existing?.Failure
                ?? new EosException(
                    Errno.NotADirectory,
                    $"{(top.IsDirectory ? target.PathOf(to) : source.PathOf(from))}: is not a directory"
                );

        var limited = options.Widens
            ? top
            : SyncAccess.LimitTop(top, new(await source.ListAncestorsAsync(from, cancel)), target.Creator is null);
        if (!limited.HasAccessOf(top))
            report.Warn($"{target.PathOf(to)}: {SyncAccess.AncestorsWarning}");

        var pair = new SyncPair(options, source, limited, target, existing, to);
        await TryAsync(pair, CopyAsync, cancel);
        if (_removals.MayBegin())
            await TryAsync(pair with { Existing = await pair.DescribeAsync(cancel) }, RemoveAsync, cancel);
    }

    public void Dispose() => _jobs.Dispose();

    /// <summary>Runs a step for an entry, and reports its failure.</summary>
    private async Task TryAsync(SyncPair pair, Func<SyncPair, CancellationToken, Task> step, CancellationToken cancel)
    {
        try
        {
            if ((pair.Entry?.Failure ?? pair.Existing?.Failure) is { } failure)
                throw failure;
            await step(pair, cancel);
        }
        catch (Exception failure) when (failure is IOException or EosException { Why: not Errno.NoNetwork })
        {
            report.Fail(failure as EosException ?? Failure.FromLocal(pair.Path, failure));

            // A file with an unusable name fails in every run, and must not prevent removals forever.
            if (pair.Entry is not (null or { MayBeDirectory: false, Failure: not null }))
                _removals.HasIncompleteCopy = true;
        }
    }

    private Task CopyAsync(SyncPair pair, CancellationToken cancel)
    {
        pair.RequireValidName();
        if (pair.Entry is { } entry)
            options.RejectWidening(
                pair,
                entry.WideningReason ?? (entry.IsDirectory ? null : pair.Target?.FindWidening(pair.Original))
            );
        if (!pair.IsRemoval)
            return pair.Entry!.IsDirectory ? CopyDirectoryAsync(pair, cancel) : _files.SyncAsync(pair, cancel);
        return options.Deletes
            ? _removals.AddAsync(pair, cancel)
            : throw new EosException(
                Errno.Exists,
                $"{pair.Path}: is {pair.Existing!.Kind.Text()}; use --delete to replace it"
            );
    }

    private async Task CopyDirectoryAsync(SyncPair pair, CancellationToken cancel)
    {
        using var source = pair.Source.Open(pair.Entry!);
        var entries = await source.ListAsync(cancel);
        if (pair.IsTop && options.Deletes)
            Removals.RequireContents(source, entries);

        var current = pair.Existing ?? await CreateAsync(pair, cancel);
        using var target = current is null ? null : pair.Target!.Open(current);
        options.RejectWidening(pair, target?.FindWidening(pair.Original));
        var wanted = pair.FindWanted(current);
        if (pair.Existing is { IsUnfinished: false } old && !target!.HoldsKeys)
            current = await SetAccessAsync(pair, wanted, old, cancel);

        await VisitAsync(pair, source, entries, target, current, _ => true, CopyAsync, cancel);
        if (pair.Existing is not null)
            report.Record(SyncRule.Compare(wanted, pair.Existing), pair.Path, 0);
    }

    /// <summary>Creates a private directory. Returns null in a dry run.</summary>
    private async Task<SyncEntry?> CreateAsync(SyncPair pair, CancellationToken cancel)
    {
        await pair.Unlock.Value;
        if (!options.IsDryRun)
            await pair.Target!.CreateAsync(pair.FindWanted(null), cancel);
        report.Record(SyncAction.Create, pair.Path, 0);
        return options.IsDryRun ? null : await pair.DescribeAsync(cancel);
    }

    /// <summary>
    /// Gives an existing directory its permissions before any file arrives, and returns its new state.
    /// </summary>
    private async Task<SyncEntry> SetAccessAsync(
        SyncPair pair,
        SyncEntry wanted,
        SyncEntry old,
        CancellationToken cancel
    )
    {
        var isHeldBack = pair.IsHeldBack();
        if (
            (isHeldBack || old.KeepsPermissions || old.Owner.Uid != (pair.Target!.Creator ?? old.Owner).Uid)
            && !pair.Entry!.HasDefaultOwnership
            && !wanted.Access.IsWithin(pair.Original.Access, ModeAccess.ReadAndEnter)
        )
            options.RejectWidening(pair, $"the mode and owner of {pair.Path} would let other users read it");

        var notice = $"{pair.Path}: stays closed to users who can access its source; use --widen to open it";
        if (isHeldBack && pair.IsTop)
            report.Warn(notice);
        else if (isHeldBack)
            report.Fail(new EosException(Errno.NotPermitted, notice));
        if (options.IsDryRun || wanted.HasAccessOf(old))
            return old;

        await pair.SetAsync(wanted, old, cancel);
        return await pair.DescribeAsync(cancel);
    }

    /// <summary>
    /// Removes an entry, or the planned entries below it, if a new listing of the source confirms it.
    /// </summary>
    private async Task RemoveAsync(SyncPair pair, CancellationToken cancel)
    {
        if (pair.IsRemoval)
        {
            await _removals.RemoveAsync(pair, cancel);
            if (pair.Entry is not null)
                await CopyAsync(pair with { Existing = null }, cancel);
            return;
        }

        using var source = pair.Source.Open(pair.Entry!);
        using var target = pair.Target!.Open(pair.Existing!);
        var entries = await source.ListAsync(cancel);
        await VisitAsync(pair, source, entries, target, pair.Existing, _removals.Affects, RemoveAsync, cancel);
    }

    /// <summary>Runs a step for the chosen entries of a directory, then sets the directory's properties.</summary>
    /// <param name="current">The target directory's entry, or null if a dry run did not create it.</param>
    private async Task VisitAsync(
        SyncPair pair,
        ISyncSource source,
        List<SyncEntry> entries,
        ISyncDirectory? target,
        SyncEntry? current,
        Func<SyncPair, bool> isChosen,
        Func<SyncPair, CancellationToken, Task> step,
        CancellationToken cancel
    )
    {
        var unlock = new Lazy<Task>(() =>
            options.IsDryRun ? Task.CompletedTask : pair.Target!.UnlockAsync(current!, cancel)
        );
        if ((current?.Mode & Modes.OwnerReadExecute) != Modes.OwnerReadExecute)
            await unlock.Value;
        var existing = pair.Existing is null ? [] : await target!.ListAsync(cancel);
        var pairs = pair.PairEntries(source, entries, target, existing, unlock).Where(isChosen).ToList();
        await _jobs.RunAllAsync(pairs, one => TryAsync(one, step, cancel), cancel);
        if (options.IsDryRun || target!.HoldsKeys)
            return;

        target.Flush();
        await pair.FinishAsync(cancel);
    }
}
