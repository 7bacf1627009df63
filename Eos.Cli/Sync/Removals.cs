using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Collects what <c>--delete</c> will remove, decides whether that is safe, and removes it.</summary>
internal sealed class Removals(SyncOptions options, SyncReport report)
{
    private readonly ConcurrentDictionary<(string Path, bool IsDirectory), bool> _planned = [];

    /// <summary>The directories that have a planned removal somewhere below them.</summary>
    private readonly ConcurrentDictionary<string, bool> _ancestors = [];

    private long _count;

    /// <summary>
    /// Whether a part of the source was not listed or copied. An entry that seems gone may have moved there.
    /// </summary>
    public bool HasIncompleteCopy { get; set; }

    /// <summary>Rejects a source that looks like a new or unmounted disk.</summary>
    public static void RequireContents(ISyncSource source, List<SyncEntry> entries)
    {
        if (entries.TrueForAll(entry => entry.Name == "lost+found" || entry is { IsMarker: true, Size: 0 }))
            throw new EosException(
                Errno.Invalid,
                $"{source.PathOf("")}: is empty, so --delete would remove everything"
            );
    }

    public async Task AddAsync(SyncPair pair, CancellationToken cancel)
    {
        if (pair.Entry is { } replacement)
            await RequireListingAsync(pair.Source, replacement, pair.Relative, cancel);
        if (options.MaxDelete is not null)
            await WalkAsync(
                pair.Target!,
                pair.Existing!,
                pair.Relative,
                removes: false,
                _ => Interlocked.Increment(ref _count),
                cancel
            );
        _planned[(pair.Relative, pair.Existing!.IsDirectory)] = true;
        for (var path = pair.Relative; path.Length > 0; )
            _ancestors[path = path[..path.LastIndexOf('/')]] = true;
    }

    /// <summary>Checks whether there is something to remove and it is safe to do so. Reports why it is not.</summary>
    public bool MayBegin() => !_planned.IsEmpty && IsSafe(HasIncompleteCopy, _count, options, report);

    /// <summary>Checks whether a number of entries may be removed. Reports why they may not.</summary>
    public static bool IsSafe(bool hasIncompleteCopy, long count, SyncOptions options, SyncReport report)
    {
        if (hasIncompleteCopy)
            report.Warn("nothing was removed, because some entries could not be copied; fix or --exclude them");
        else if (count > options.MaxDelete)
            report.Fail(
                new(
                    Errno.Invalid,
                    $"nothing was removed, because {count} entries exceed --max-delete {options.MaxDelete}"
                )
            );
        else
            return true;
        return false;
    }

    /// <summary>Checks whether the pair is a planned removal, or a directory above one.</summary>
    public bool Affects(SyncPair pair) =>
        pair.IsRemoval
            ? _planned.ContainsKey((pair.Relative, pair.Existing!.IsDirectory))
            : pair.Existing is { IsDirectory: true } && _ancestors.ContainsKey(pair.Relative);

    public async Task RemoveAsync(SyncPair pair, CancellationToken cancel)
    {
        await pair.Unlock.Value;
        var isGone = await WalkAsync(
            pair.Target!,
            pair.Existing!,
            pair.Relative,
            removes: !options.IsDryRun,
            path => report.Record(SyncAction.Remove, path, 0),
            cancel
        );
        if (!isGone && pair.Entry is not null)
            throw new EosException(
                Errno.NotEmpty,
                $"{pair.Path}: can't be replaced, because it holds excluded or hidden entries"
            );
    }

    /// <summary>Lists a source tree that can be copied only after the removals, and throws if that fails.</summary>
    private async Task RequireListingAsync(
        ISyncSource parent,
        SyncEntry entry,
        string relative,
        CancellationToken cancel
    )
    {
        if (!entry.MayBeDirectory || options.Excludes.Matches(relative, isDirectory: true))
            return;

        using var directory = entry.Failure is null ? parent.Open(entry) : throw entry.Failure;
        foreach (var one in await directory.ListAsync(cancel))
            await RequireListingAsync(directory, one, $"{relative}/{one.Name}", cancel);
    }

    /// <summary>Visits a tree from the bottom up.</summary>
    /// <param name="removed">Receives the path of each entry that is or would be removed.</param>
    /// <returns>False if the entry stays, because of an exclusion or hidden entries such as S3 versions.</returns>
    private async Task<bool> WalkAsync(
        ISyncDirectory parent,
        SyncEntry entry,
        string relative,
        bool removes,
        Action<string> removed,
        CancellationToken cancel
    )
    {
        if (options.Excludes.Matches(relative, entry.IsDirectory))
            return false;

        using var below = entry.IsDirectory ? parent.Open(entry) : null;
        var isEmptied = true;
        if (below is not null)
        {
            if (removes)
                await parent.UnlockAsync(entry, cancel);
            foreach (var one in await ListAsync(below, cancel))
                isEmptied &= await WalkAsync(below, one, $"{relative}/{one.Name}", removes, removed, cancel);
        }

        try
        {
            if (removes && isEmptied)
                await parent.RemoveAsync(entry, cancel);
        }
        catch (EosException refusal) when (refusal.Why == Errno.NotEmpty && below is not null)
        {
            if ((await ListAsync(below, cancel)).Count > 0)
                throw;
            return false;
        }

        // A folder in a bucket is only a prefix of keys.
        if (isEmptied && !(entry.IsDirectory && parent.HoldsKeys))
            removed(parent.PathOf(entry.Name));
        return isEmptied;
    }

    private static async Task<List<SyncEntry>> ListAsync(ISyncDirectory directory, CancellationToken cancel) =>
        (await directory.ListAsync(cancel)).FindAll(entry => directory.HoldsKeys || entry.StoredName is null);
}
