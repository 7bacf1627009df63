using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Tracks the replicas whose patches stay in the journal while a series of updates lasts, and merges them when it has
/// ended. Readers do not depend on that, so a failed merge is only postponed. Thread-safe.
/// </summary>
internal sealed class DeferredMerges(FolderDisk disk)
{
    /// <summary>The calls of <see cref="MergeIdle"/>, about one per second, until a series counts as ended.</summary>
    private const int IdleRounds = 2;

    private const int RetryRounds = 60;
    private const int MaxMergesPerRound = 32;

    private readonly ConcurrentDictionary<FileId, (OpenId Open, long Due)> _files = new();
    private long _round;

    public bool IsEmpty => _files.IsEmpty;

    /// <param name="open">The update whose merge is deferred when it is kept.</param>
    public void Add(FileId file, OpenId open) => _files[file] = (open, Volatile.Read(ref _round) + IdleRounds);

    /// <summary>Adds a replica that an earlier run has left unmerged.</summary>
    public void AddLeftover(FileId file) => _files.TryAdd(file, default);

    public bool Includes(FileId file, OpenId open) => _files.TryGetValue(file, out var known) && known.Open == open;

    public void MergeIdle()
    {
        var round = Interlocked.Increment(ref _round);
        if (IsEmpty)
            return;

        foreach (var (file, known) in _files.Where(one => one.Value.Due <= round).Take(MaxMergesPerRound))
        {
            if (_files.TryUpdate(file, known with { Due = round + RetryRounds }, known))
                Merge(file);
        }
    }

    /// <summary>Durably merges the patches of a replica's kept version, also while the next update runs.</summary>
    public void Merge(FileId file)
    {
        using var alone = disk.Writer.LockOf(file).EnterScope();
        using var found = RecordFile.Open(disk.Volume, disk.Paths.RecordPath(file));
        if (found is { Journal.IsUnmerged: true })
        {
            try
            {
                CopyPatches(file);
            }
            catch (IOException)
            {
                disk.PatchJournals.Revoke(file); // A failed sync may have lost writes of the running update too.
                throw;
            }
            disk.PatchJournals.RemoveAbortedWrites(file);
        }
        _files.TryRemove(file, out _);
    }

    /// <remarks>This writes appended bytes again, because the cache may hide that their first write failed.</remarks>
    private void CopyPatches(FileId file)
    {
        using var record = disk.PatchJournals.OpenToWrite(file);
        using var data = disk.Volume.Open(disk.Paths.PathOf(file), FileMode.Open, FileAccess.Write);
        var journal = record.Journal!;
        disk.PatchJournals.Change(file, () =>
        {
            journal.CopyPatches(journal.Unmerged, data);
            data.SyncData();
            journal.MarkMerged();
        });
        disk.PatchJournals.FindClaim(file)?.ReloadRoot();
    }
}
