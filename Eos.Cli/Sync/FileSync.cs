using System.Collections.Concurrent;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// Compares and copies all entries other than directories. A name is never missing while it is replaced.
/// </summary>
internal sealed class FileSync(SyncOptions options, SyncReport report)
{
    private readonly SyncReader _reader = new(options);

    /// <summary>
    /// The first target name of each hard-linked source file. A null result means that the copy failed.
    /// </summary>
    private readonly ConcurrentDictionary<(ulong, ulong), Task<FirstLink?>> _firstLinks = [];

    /// <summary>The hard-linked target files that already serve as the copy of some source file.</summary>
    private readonly ConcurrentDictionary<(ulong, ulong), bool> _claimed = [];

    public Task SyncAsync(SyncPair pair, CancellationToken cancel) =>
        pair.Entry!.HardLinkId is { } id && pair.Target is not { HoldsKeys: true } && !StaysPrivate(pair)
            ? SyncHardLinkAsync(pair, id, cancel)
            : SyncFileAsync(pair, cancel);

    /// <summary>Checks for a file that keeps its own permissions, and so cannot become a hard link either.</summary>
    private static bool StaysPrivate(SyncPair pair) => pair.Existing is { IsPrivate: true } && pair.IsHeldBack();

    private async Task SyncFileAsync(SyncPair pair, CancellationToken cancel)
    {
        var wanted = pair.FindWanted(pair.Existing);
        if (StaysPrivate(pair))
            report.Warn($"{pair.Path}: stays private; use --widen to give it the permissions of its source");
        var action = await CompareAsync(pair, wanted, cancel);
        var copies = action is SyncAction.Create or SyncAction.Replace;
        if (action == SyncAction.Update && !options.IsDryRun)
            await pair.SetAsync(wanted, pair.Existing!, cancel);
        if (copies && !options.IsDryRun)
            await CopyAsync(pair, cancel);
        report.Record(action, pair.Path, copies ? wanted.Size : 0);
    }

    private async Task<SyncAction> CompareAsync(SyncPair pair, SyncEntry wanted, CancellationToken cancel)
    {
        var action = SyncRule.Compare(wanted, pair.Existing, await CompareBytesAsync(pair, cancel));
        if (action is SyncAction.Create or SyncAction.Replace)
            return action;

        // An update in place would also change names that are not links in the source.
        var isShared =
            pair.Existing!.HardLinkId is { } id
            && ((action == SyncAction.Update && wanted.HardLinkId is null) || !_claimed.TryAdd(id, true));
        return isShared || !await pair.Target!.IsReadableAsync(pair.Existing, cancel) ? SyncAction.Replace : action;
    }

    /// <summary>Compares two files by checksum. Returns null if modification times should be used instead.</summary>
    private async Task<bool?> CompareBytesAsync(SyncPair pair, CancellationToken cancel)
    {
        if (
            !options.ComparesChecksums
            || pair is not { Entry: { Kind: LocalKind.File } entry, Existing: { Kind: LocalKind.File } old }
            || entry.Size != old.Size
        )
            return null;

        var known = entry.Checksum == Checksum.None ? old.Checksum : entry.Checksum;
        if (entry.Size == 0 || known == Checksum.None || !ChecksumStream.Knows(known.Type))
            return entry.Size == 0;
        if (entry.Checksum == Checksum.None && !await MatchesAsync(pair.Source, entry))
            return false;
        try
        {
            if (old.IsOnlyOnTape)
                return true;
            if (!await pair.Target!.IsReadableAsync(old, cancel))
                return false;
            return await MatchesAsync(pair.Target, old);
        }
        catch (Exception unreadable) when (unreadable is IOException or EosException { Why: not Errno.NoNetwork })
        {
            return false;
        }

        async Task<bool> MatchesAsync(ISyncSource directory, SyncEntry file) =>
            await _reader.SumAsync(() => directory.ReadAsync(file, cancel), known.Type, cancel) == known;
    }

    private async Task CopyAsync(SyncPair pair, CancellationToken cancel)
    {
        var (target, wanted) = (pair.Target!, pair.FindWanted(null));
        await pair.Unlock.Value;
        if (wanted.Kind != LocalKind.File)
        {
            await ReplaceAsync(pair, name => target.CreateAsync(wanted with { Name = name }, cancel), cancel);
            await (pair with { Existing = null }).FinishAsync(cancel);
        }
        else if (pair.Existing is { Kind: LocalKind.File } old && (target.HoldsKeys || CanOverwrite(old)))
        {
            await WriteAsync(pair.Name);
            if (target.HoldsKeys) // An object inherits properties from the one that it replaces.
                await target.SetAsync(wanted, old, cancel);
        }
        else
            await ReplaceAsync(pair, WriteAsync, cancel);

        bool CanOverwrite(SyncEntry file) =>
            file.HardLinkId is null
            && (target.Creator is null || !file.HasPosixRules || (file.Mode & Modes.OwnerWrite) != 0);

        Task WriteAsync(string name) =>
            _reader.ReadAsync(
                () =>
                    pair.Entry!.IsEmptyDirectory
                        ? Task.FromResult(Stream.Null)
                        : pair.Source.ReadAsync(pair.Entry, cancel),
                async (bytes, metadata) =>
                {
                    await target.WriteAsync(wanted with { Name = name, ObjectMetadata = metadata }, bytes, cancel);
                    if (!target.HoldsKeys && metadata.ContainsKey(Api.ObjectAttributes.Checksum))
                        report.Omissions.Add(Omissions.Checksums);
                }
            );
    }

    /// <summary>
    /// Creates an entry beside the existing one and renames it, for a name that is a link or not writable.
    /// </summary>
    private static async Task ReplaceAsync(SyncPair pair, Func<string, Task> create, CancellationToken cancel)
    {
        var target = pair.Target!;
        if (pair.Existing is null || target.HoldsKeys) // Keys can't be renamed.
        {
            if (pair.Existing is not null)
                await target.RemoveAsync(pair.Existing, cancel);
            await create(pair.Name);
            return;
        }

        var temporary = SyncRule.TemporaryName(pair.Name);
        await RemoveTemporaryAsync();
        await create(temporary);
        try
        {
            await target.RenameAsync(temporary, pair.Name, cancel);
        }
        finally
        {
            await RemoveTemporaryAsync(); // A rename does nothing if both names are links to one file.
        }

        async Task RemoveTemporaryAsync()
        {
            if (await target.DescribeAsync(temporary, cancel) is { } leftover)
                await target.RemoveAsync(leftover, cancel);
        }
    }

    private async Task SyncHardLinkAsync(SyncPair pair, (ulong, ulong) id, CancellationToken cancel)
    {
        var own = new TaskCompletionSource<FirstLink?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var named = _firstLinks.GetOrAdd(id, own.Task);
        if (named == own.Task)
        {
            try
            {
                await SyncFileAsync(pair, cancel);
                var copy = pair.Target is null ? null : await pair.Target.DescribeAsync(pair.Name, cancel);
                own.SetResult(new FirstLink(pair.Path, copy?.HardLinkId));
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

    /// <returns>False if the target does not support the link.</returns>
    private static async Task<bool> TryLinkAsync(SyncPair pair, string first, CancellationToken cancel)
    {
        await pair.Unlock.Value;
        try
        {
            await ReplaceAsync(pair, name => pair.Target!.LinkAsync(name, first, cancel), cancel);
            return true;
        }
        catch (EosException refusal) when (refusal.Why is Errno.NotPermitted or Errno.CrossDevice)
        {
            return false;
        }
    }

    private sealed record FirstLink(string Path, (ulong, ulong)? HardLinkId);
}
