using System.Collections.Concurrent;
using Eos.Cli.Copying;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Cli.Sync;

/// <summary>
/// Synchronizes a target tree with a source tree, one directory at a time. No state is saved, so a sync is resumed by
/// running it again. A failure affects only its own entry.
/// </summary>
internal sealed class SyncRun(SyncOptions options, SyncReport report) : IDisposable
{
    private const uint OwnerBits = 0x1c0,
        OwnerReads = 0x140;

    private const int MaxSmallSize = 64 << 10,
        SmallPerJob = 4;

    private readonly SemaphoreSlim _jobs = new(options.Jobs);

    /// <summary>The slots for small files. The limit is higher so that the batches they are sent in fill up.</summary>
    private readonly SemaphoreSlim _smallJobs = new(SmallPerJob * options.Jobs);

    /// <summary>Limits the number of directories that are traversed in parallel.</summary>
    private readonly SemaphoreSlim _walks = new(Math.Max(1, options.Jobs / 4));

    /// <summary>The first target name of each hard-linked file. A null result means that the copy failed.</summary>
    private readonly ConcurrentDictionary<(ulong, ulong), Task<FirstLink?>> _firstLinks = [];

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
        if (top.Kind != LocalKind.Directory || existing is { Kind: not LocalKind.Directory })
            throw new EosException(
                Errno.NotADirectory,
                $"{(top.Kind != LocalKind.Directory ? source.PathOf(from) : target.PathOf(to))}: is not a directory"
            );
        await SyncAsync(new Pair(source, top, target, existing, to) { IsTop = true }, cancel);
    }

    public void Dispose()
    {
        _jobs.Dispose();
        _smallJobs.Dispose();
        _walks.Dispose();
    }

    private async Task SyncAsync(Pair pair, CancellationToken cancel)
    {
        try
        {
            if ((pair.Entry?.Failure ?? pair.Existing?.Failure) is { } failure)
                throw failure;
            if (pair.Entry is { } entry)
                RejectWidening(
                    pair,
                    entry.WideningReason ?? (IsDirectory(entry) ? null : pair.Target?.FindWidening(entry))
                );
            if (pair.Existing is { } old && (pair.Entry is null || IsDirectory(old) != IsDirectory(pair.Entry)))
            {
                if (!options.Deletes && pair.Entry is not null)
                    throw new EosException(
                        Errno.Exists,
                        $"{pair.Path}: is {old.Kind.Text()}; use --delete to replace it"
                    );
                await pair.Unlock.Value;
                await RemoveAsync(pair.Target!, old, cancel);
                pair = pair with { Existing = null };
            }

            if (pair.Entry is not null)
                await (
                    IsDirectory(pair.Entry) ? SyncDirectoryAsync(pair, cancel)
                    : pair.Entry.HardLinkId is null ? SyncFileAsync(pair, cancel)
                    : SyncHardLinkAsync(pair, cancel)
                );
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            report.Fail(failure);
        }
        catch (IOException local)
        {
            report.Fail(Failure.FromLocal(pair.Path, local));
        }
    }

    private void RejectWidening(Pair pair, string? reason)
    {
        if (reason is not null && !options.Widens)
            throw new EosException(
                Errno.NotPermitted,
                $"{pair.Source.PathOf(pair.Entry!.Name)}: skipped because {reason}; use --widen to copy it"
            );
    }

    private static bool IsDirectory(SyncEntry entry) => entry.Kind == LocalKind.Directory;

    private SyncEntry FindWanted(Pair pair, SyncEntry? existing)
    {
        var entry = options.Owners.Apply(pair.Entry!) with { Name = pair.Name };
        if (entry.HasDefaultOwnership && pair.Existing is { } old && old.Kind == entry.Kind)
            entry = entry with { Mode = old.Mode, Owner = old.Owner, Attributes = old.Attributes };
        if (entry is { HasDefaultOwnership: true, Kind: LocalKind.Directory } && existing is not null)
            entry = entry with { Modified = existing.Modified };
        if (pair.Target?.Creator is { } creator)
            entry = SyncRule.ForOwner(entry, existing?.Owner ?? creator, options.Widens);
        return pair.Target?.Adapt(entry, existing) ?? entry;
    }

    private async Task SyncDirectoryAsync(Pair pair, CancellationToken cancel)
    {
        using var source = pair.Source.Open(pair.Entry!);
        var entries = await source.ListAsync(cancel);
        if (pair.IsTop && options.Deletes && entries.Count == 0)
            throw new EosException(
                Errno.Invalid,
                $"{source.PathOf("")}: is empty, so --delete would remove everything"
            );

        var existing = await PrepareAsync(pair, cancel);
        var unlock = new Lazy<Task>(() => UnlockAsync(pair.Target, existing, cancel));
        if ((existing?.Mode & OwnerReads) != OwnerReads)
            await unlock.Value;
        using (var target = existing is null ? null : pair.Target!.Open(existing))
        {
            RejectWidening(pair, target?.FindWidening(pair.Entry!));
            var others = (pair.Existing is null ? [] : await target!.ListAsync(cancel)).ToDictionary(one => one.Name);
            var pairs = entries.ConvertAll(entry => new Pair(
                source,
                entry,
                target,
                others.Remove(entry.Name, out var old) ? old : null,
                entry.Name
            )
            {
                ParentPath = pair.Path,
                Unlock = unlock,
            });
            if (options.Deletes)
                pairs.InsertRange(
                    0,
                    others.Values.Select(old => new Pair(source, null, target, old, old.Name) { Unlock = unlock })
                );
            await SyncAllAsync(pairs, cancel);
            if (!options.IsDryRun)
                target!.Flush();
        }

        var action = SyncRule.Compare(FindWanted(pair, pair.Existing), pair.Existing);
        if (!options.IsDryRun)
            await FinishAsync(pair, cancel);
        if (pair.Existing is not null)
            report.Record(action, pair.Path, 0);
    }

    /// <summary>Returns the target directory, creating it if needed, or null if a dry run did not create it.</summary>
    private async Task<SyncEntry?> PrepareAsync(Pair pair, CancellationToken cancel)
    {
        if (pair.Existing is not null)
            return pair.Existing;
        await pair.Unlock.Value;
        if (!options.IsDryRun)
            await pair.Target!.CreateAsync(FindWanted(pair, null), cancel);
        report.Record(SyncAction.Create, pair.Path, 0);
        return options.IsDryRun ? null : await DescribeAsync(pair, cancel);
    }

    /// <summary>Grants the owner full access to a directory, so that a non-root user can change its entries.</summary>
    private Task UnlockAsync(ISyncDirectory? parent, SyncEntry? directory, CancellationToken cancel) =>
        parent?.Creator is null || directory is null || (directory.Mode & OwnerBits) == OwnerBits || options.IsDryRun
            ? Task.CompletedTask
            : parent.SetAsync(directory.WithMode(directory.Mode | OwnerBits), directory, cancel);

    private async Task SyncAllAsync(List<Pair> pairs, CancellationToken cancel)
    {
        var running = new List<Task>();
        try
        {
            foreach (var pair in pairs)
            {
                var isWalk = pair.Entry is { } entry && IsDirectory(entry);
                var jobs = pair.Entry is { Size: <= MaxSmallSize } ? _smallJobs : _jobs;
                if (!isWalk)
                    await jobs.WaitAsync(cancel);
                if (isWalk && !await _walks.WaitAsync(0, cancel))
                    await SyncAsync(pair, cancel);
                else
                    running.Add(RunAsync(pair, isWalk ? _walks : jobs));
                if (running.Count > 2 * SmallPerJob * options.Jobs)
                    running.RemoveAll(task => task.IsCompletedSuccessfully);
                if (running.Exists(task => task.IsFaulted))
                    break;
            }
        }
        finally
        {
            await Task.WhenAll(running);
        }

        async Task RunAsync(Pair pair, SemaphoreSlim slots)
        {
            try
            {
                await Task.Yield();
                await SyncAsync(pair, cancel);
            }
            finally
            {
                slots.Release();
            }
        }
    }

    private async Task SyncFileAsync(Pair pair, CancellationToken cancel)
    {
        var wanted = FindWanted(pair, pair.Existing);
        var action = SyncRule.Compare(wanted, pair.Existing, await CompareBytesAsync(pair, cancel));
        var isFile = wanted.Kind == LocalKind.File;
        if (action == SyncAction.Update && !options.IsDryRun)
            await pair.Target!.SetAsync(wanted, pair.Existing!, cancel);
        if (action is SyncAction.Create or SyncAction.Replace && !options.IsDryRun)
        {
            await using var bytes = isFile ? await pair.Source.ReadAsync(pair.Entry!, cancel) : null;

            await pair.Unlock.Value;
            // Remove the old entry first, because writing through a link would also change other names.
            if (pair.Existing is { } old && !(isFile && old is { Kind: LocalKind.File, HardLinkId: null }))
                await pair.Target!.RemoveAsync(old, cancel);
            await (
                bytes is null
                    ? pair.Target!.CreateAsync(FindWanted(pair, null), cancel)
                    : pair.Target!.WriteAsync(FindWanted(pair, null), bytes, cancel)
            );
            if (bytes is null)
                await FinishAsync(pair, cancel);
        }

        report.Record(action, pair.Path, action is SyncAction.Create or SyncAction.Replace ? wanted.Size : 0);
    }

    private async Task SyncHardLinkAsync(Pair pair, CancellationToken cancel)
    {
        var own = new TaskCompletionSource<FirstLink?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var named = _firstLinks.GetOrAdd(pair.Entry!.HardLinkId!.Value, own.Task);
        if (named == own.Task)
        {
            try
            {
                await SyncFileAsync(pair, cancel);
                own.SetResult(
                    new FirstLink(
                        pair.Path,
                        pair.Target is null ? null : (await pair.Target.DescribeAsync(pair.Name, cancel))?.HardLinkId
                    )
                );
            }
            finally
            {
                own.TrySetResult(null);
            }

            return;
        }

        var first = await named
            ?? throw new EosException(
                Errno.TryAgain,
                $"{pair.Path}: skipped because another hard link to the same file could not be copied"
            );
        var action =
            pair.Existing is null ? SyncAction.Create
            : first.HardLinkId is not null && first.HardLinkId == pair.Existing.HardLinkId ? SyncAction.None
            : SyncAction.Replace;
        if (action == SyncAction.None || options.IsDryRun || await TryLinkAsync(pair, first.Path, cancel))
            report.Record(action, pair.Path, 0);
        else
            await SyncFileAsync(pair, cancel);
    }

    /// <summary>Creates a hard link. The existing entry is removed only if the link fails with EEXIST.</summary>
    /// <returns>False if the target does not support hard links, as in a versioned bucket.</returns>
    private static async Task<bool> TryLinkAsync(Pair pair, string first, CancellationToken cancel)
    {
        await pair.Unlock.Value;
        try
        {
            await pair.Target!.LinkAsync(pair.Name, first, cancel);
        }
        catch (EosException refusal) when (refusal.Why is Errno.NotPermitted or Errno.CrossDevice)
        {
            return false;
        }
        catch (EosException refusal) when (refusal.Why == Errno.Exists && pair.Existing is { } old)
        {
            await pair.Target!.RemoveAsync(old, cancel);
            await pair.Target.LinkAsync(pair.Name, first, cancel);
        }

        return true;
    }

    /// <summary>Compares two files by checksum. Returns null if modification times should be used instead.</summary>
    private async Task<bool?> CompareBytesAsync(Pair pair, CancellationToken cancel)
    {
        if (
            !options.ComparesChecksums
            || pair is not { Entry: { Kind: LocalKind.File } entry, Existing: { Kind: LocalKind.File } old }
            || entry.Size != old.Size
        )
            return null;

        var (known, directory, file) =
            entry.Checksum == Checksum.None
                ? (old.Checksum, pair.Source, entry)
                : (entry.Checksum, (ISyncSource)pair.Target!, old);
        if (entry.Size == 0 || known == Checksum.None || !ChecksumStream.Knows(known.Type))
            return entry.Size == 0;

        await using var bytes = await directory.ReadAsync(file, cancel);
        await using var summing = new ChecksummingStream(bytes, known.Type);
        await summing.CopyToAsync(Stream.Null, cancel);
        return summing.Finish() == known;
    }

    /// <summary>Sets the properties of a new entry, or of a directory whose entries have changed.</summary>
    private async Task FinishAsync(Pair pair, CancellationToken cancel)
    {
        var existing = await DescribeAsync(pair, cancel);
        await pair.Target!.SetAsync(FindWanted(pair, existing), existing, cancel);
    }

    private static async Task<SyncEntry> DescribeAsync(Pair pair, CancellationToken cancel) =>
        await pair.Target!.DescribeAsync(pair.Name, cancel)
        ?? throw new EosException(Errno.NoEntry, $"{pair.Path}: was removed during the sync");

    /// <summary>Removes a tree. Returns false if hidden entries, such as old S3 versions, keep a directory.</summary>
    private async Task<bool> RemoveAsync(ISyncDirectory directory, SyncEntry entry, CancellationToken cancel)
    {
        var staying = 0;
        if (IsDirectory(entry))
        {
            await UnlockAsync(directory, entry, cancel);
            using var below = directory.Open(entry);
            foreach (var one in await below.ListAsync(cancel))
                staying += await RemoveAsync(below, one, cancel) ? 0 : 1;
        }

        try
        {
            if (!options.IsDryRun)
                await directory.RemoveAsync(entry, cancel);
        }
        catch (EosException refusal) when (refusal.Why == Errno.NotEmpty && IsDirectory(entry))
        {
            using var below = directory.Open(entry);
            if ((await below.ListAsync(cancel)).Count > staying)
                throw;
            return false;
        }

        report.Record(SyncAction.Remove, directory.PathOf(entry.Name), 0);
        return true;
    }

    /// <summary>The source and target entries that have the same name.</summary>
    /// <param name="Entry">The source entry, or null if the name exists only in the target.</param>
    /// <param name="Target">The target directory, or null if a dry run did not create it.</param>
    private sealed record Pair(
        ISyncSource Source,
        SyncEntry? Entry,
        ISyncDirectory? Target,
        SyncEntry? Existing,
        string Name
    )
    {
        public bool IsTop { get; init; }

        public string ParentPath { get; init; } = "";

        /// <summary>Makes the target directory writable. Must be awaited before changing its entries.</summary>
        public Lazy<Task> Unlock { get; init; } = new(Task.CompletedTask);

        public string Path => Target?.PathOf(Name) ?? $"{ParentPath}/{Name}";
    }

    private sealed record FirstLink(string Path, (ulong, ulong)? HardLinkId);
}
