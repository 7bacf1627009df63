using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The mark <c>.eosclean</c>: the last run has left nothing for a sweep, and so many replicas. It is removed before the
/// next run writes, so a crash leaves none. Safe for concurrent use.
/// </summary>
internal sealed class CleanStop(FolderDisk disk)
{
    private const string Prefix = "replicas=";

    /// <summary>Opens that may have files which are neither kept nor discarded; true: begun in this run.</summary>
    private readonly ConcurrentDictionary<(FileId File, OpenId Open), bool> _unsettled = new();

    /// <summary>Those of earlier runs are among them.</summary>
    private volatile bool _knowsAll;
    private volatile bool _isTaken;
    private volatile bool _isOver;

    private string MarkPath => Path.Combine(disk.Root, ".eosclean");

    /// <summary>Comes before the first file of an open. ENODEV once the filesystem has stopped.</summary>
    public void NoteBegun(FileId file, OpenId open)
    {
        _unsettled[(file, open)] = true;
        if (_isOver)
            throw new DiskFault(Errno.NoDevice, $"the filesystem on {disk.Root} has stopped");
    }

    public void NoteSettled(FileId file, OpenId open) => _unsettled.TryRemove((file, open), out _);

    /// <summary>The same folders; what is unsettled in them is noted. Lazy.</summary>
    public IEnumerable<FoundFolder> Noting(IEnumerable<FoundFolder> survey)
    {
        _knowsAll = false;
        foreach (var folder in survey)
        {
            foreach (var record in folder.Complete)
                _unsettled.TryAdd((record.File, record.Open), false);
            foreach (var part in folder.Partial)
                _unsettled.TryAdd((part.File, part.Open), false);
            yield return folder;
        }
        _knowsAll = true;
    }

    /// <summary>What earlier runs have left of these files. Until a survey has ended, folders are listed.</summary>
    public IEnumerable<(FileId File, OpenId Open)> LeftoversOf(IReadOnlyCollection<FileId> files) =>
        (
            _knowsAll
                ? _unsettled.Keys
                : files.DistinctBy(FolderPaths.FolderNumberOf).SelectMany(disk.Listing.ListPartsBeside)
        ).Where(left => files.Contains(left.File) && !_unsettled.GetValueOrDefault(left));

    /// <summary>The disk may be another one, or an older state of itself.</summary>
    public void Forget() => _knowsAll = _isTaken = false;

    /// <summary>Removes the mark durably, and returns its count. Null: there is none, or it can't be read.</summary>
    public ulong? Take()
    {
        if (_isTaken || _isOver)
            return null;
        var mark = disk.Volume.ReadFile(MarkPath);
        if (mark is not null)
            disk.Volume.Remove(MarkPath);
        disk.Volume.SyncFolder(disk.Root); // an earlier try may have ended between the two
        _isTaken = true;

        var replicas = Parse(Encoding.ASCII.GetString(mark ?? []));
        _knowsAll |= replicas is not null;
        return replicas;
    }

    /// <summary>No open begins any more. The mark is written unless one has left something.</summary>
    public void Leave(ulong replicas)
    {
        _isOver = true;
        Interlocked.MemoryBarrier();
        if (!_knowsAll || _unsettled.Keys.Any(left => disk.Paths.FilesOf(left.File, left.Open).Any(disk.Volume.Exists)))
            return;
        disk.CheckLabel();
        disk.Volume.WriteFile(MarkPath, Encoding.ASCII.GetBytes($"{Prefix}{replicas}\n"));
    }

    private static ulong? Parse(string text) =>
        text.StartsWith(Prefix, StringComparison.Ordinal)
        && text.EndsWith('\n')
        && ulong.TryParse(
            text.AsSpan(Prefix.Length..^1),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var count
        )
            ? count
            : null;
}
