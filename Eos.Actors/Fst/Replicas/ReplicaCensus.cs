using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Counts the regular (unpacked) files of a mount by listing a few folders at a time, while files are being created and
/// removed. Thread-safe.
/// </summary>
internal sealed class ReplicaCensus(FolderDisk disk)
{
    /// <summary>The average names read per step. Each folder adds <see cref="NamesPerFolder"/>.</summary>
    private const int NamesPerStep = 1000,
        NamesPerFolder = 100;

    private readonly Lock _lock = new();

    /// <summary>The folders that have not been counted yet.</summary>
    private SortedSet<ulong> _uncountedFolders = [];

    /// <summary>The number of files in the folders that have been counted.</summary>
    private long _files;
    private long _namesAhead;
    private volatile bool _needsRecount = true;
    private bool _isCountUnread;

    /// <summary>Schedules a recount, because files may have been created or removed externally.</summary>
    public void Invalidate() => _needsRecount = true;

    /// <summary>Runs an action that creates or removes a file's data, and updates the count.</summary>
    public void Change(FileId file, Action<string> change)
    {
        var path = disk.PathOf(file);
        lock (_lock)
        {
            var before = disk.Volume.Exists(path);
            try
            {
                change(path);
                if (disk.Volume.Exists(path) != before && !_uncountedFolders.Contains(FolderPaths.FolderNumberOf(file)))
                    _files += before ? -1 : 1;
            }
            catch
            {
                Invalidate();
                throw;
            }
        }
    }

    /// <summary>Returns the count, or null if one is due or running. Each is returned at least once.</summary>
    public ulong? Read()
    {
        lock (_lock)
        {
            var isKnown = _uncountedFolders.Count == 0 && (_isCountUnread || !_needsRecount);
            _isCountUnread &= !isKnown;
            return isKnown ? (ulong)Math.Max(0, _files) : null;
        }
    }

    /// <summary>Counts the next few folders, if any. Must not be called concurrently.</summary>
    public void Step()
    {
        StartRecountIfNeeded();
        for (_namesAhead = Math.Max(0, _namesAhead - NamesPerStep); _namesAhead < NamesPerStep; )
        {
            lock (_lock)
            {
                if (_uncountedFolders.Count == 0)
                    return;
                var files = disk.Listing.ListFiles(_uncountedFolders.Min).Count;
                disk.CheckLabel();
                _uncountedFolders.Remove(_uncountedFolders.Min);
                _files += files;
                _namesAhead += NamesPerFolder + files;
            }
        }
    }

    private void StartRecountIfNeeded()
    {
        lock (_lock)
        {
            if (!_needsRecount || _isCountUnread)
                return;
            var folders = disk.Listing.ListFolders();
            disk.CheckLabel();
            (_uncountedFolders, _files, _needsRecount, _isCountUnread) = ([.. folders], 0, false, true);
        }
    }
}
