using System.Collections.Concurrent;
using System.Text;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Manages the <c>.eosclean</c> marker, which holds the replica count and shows that the last run left nothing to
/// sweep. The marker is removed before the next run writes, so a crash leaves none. Thread-safe.
/// </summary>
internal sealed class CleanStop(FolderDisk disk)
{
    private const string Prefix = "replicas=";

    /// <summary>Opens that may still have temporary files. The value is true for opens begun in this run.</summary>
    private readonly ConcurrentDictionary<(FileId File, OpenId Open), bool> _unsettled = new();

    /// <summary>Whether the unsettled opens include all those left by earlier runs.</summary>
    private volatile bool _includesEarlierRuns;
    private volatile bool _isMarkerConsumed;
    private volatile bool _isStopped;

    private string MarkerPath => Path.Combine(disk.Root, ".eosclean");

    /// <summary>Registers an open before it creates files. Throws ENODEV after shutdown.</summary>
    public void NoteBegun(FileId file, OpenId open)
    {
        _unsettled[(file, open)] = true;
        if (_isStopped)
            throw new DiskFault(Errno.NoDevice, $"the filesystem on {disk.Root} has stopped");
    }

    public void NoteSettled(FileId file, OpenId open) => _unsettled.TryRemove((file, open), out _);

    /// <summary>Checks whether an unsettled open has begun in this run.</summary>
    public bool WasBegun(FileId file, OpenId open) => _unsettled.GetValueOrDefault((file, open));

    /// <summary>Passes a survey through lazily, and records the unsettled opens that it finds.</summary>
    public IEnumerable<FoundFolder?> TrackUnsettled(IEnumerable<FoundFolder?> survey)
    {
        _includesEarlierRuns = false;
        foreach (var folder in survey)
        {
            foreach (var record in folder?.Complete ?? [])
                _unsettled.TryAdd((record.File, record.Open), false);
            foreach (var part in folder?.Partial ?? [])
                _unsettled.TryAdd((part.File, part.Open), false);
            yield return folder;
        }
        _includesEarlierRuns = true;
    }

    /// <summary>Returns these files' leftovers from earlier runs. Lists folders until a survey has ended.</summary>
    public IEnumerable<(FileId File, OpenId Open)> LeftoversOf(IReadOnlyCollection<FileId> files) =>
        (
            _includesEarlierRuns
                ? _unsettled.Keys
                : files.DistinctBy(FolderPaths.FolderNumberOf).SelectMany(disk.Listing.ListPartsBeside)
        ).Where(left => files.Contains(left.File) && !_unsettled.GetValueOrDefault(left));

    /// <summary>Resets the cached state, because the disk may have been replaced or rolled back.</summary>
    public void Reset() => _includesEarlierRuns = _isMarkerConsumed = false;

    /// <summary>Removes the marker durably. Returns its replica count, or null if it is missing or malformed.</summary>
    public ulong? ConsumeMarker()
    {
        if (_isMarkerConsumed || _isStopped)
            return null;
        var mark = disk.Volume.ReadFile(MarkerPath);
        if (mark is not null)
            disk.Volume.Remove(MarkerPath);
        disk.Volume.SyncFolder(disk.Root); // An earlier attempt may have failed between removal and sync.
        _isMarkerConsumed = true;

        var replicas = Parse(Encoding.ASCII.GetString(mark ?? []));
        _includesEarlierRuns |= replicas is not null;
        return replicas;
    }

    /// <summary>Rejects further opens, and writes the marker unless an open has left files behind.</summary>
    public void Shutdown(ulong replicas)
    {
        _isStopped = true;
        Interlocked.MemoryBarrier();
        if (
            !_includesEarlierRuns
            || !disk.DeferredMerges.IsEmpty
            || _unsettled.Keys.Any(left => disk.Paths.FilesOf(left.File, left.Open).Any(disk.Volume.Exists))
            || _unsettled.Keys.Any(left => disk.PatchJournals.HasLeftovers(left.File))
        )
            return;
        disk.CheckLabel();
        disk.Volume.WriteFile(MarkerPath, Encoding.ASCII.GetBytes($"{Prefix}{replicas}\n"));
    }

    private static ulong? Parse(string text) =>
        text.StartsWith(Prefix, StringComparison.Ordinal)
        && text.EndsWith('\n')
        && Digits.TryParse(text.AsSpan(Prefix.Length..^1), out ulong count)
            ? count
            : null;
}
