using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Counts the ordinary files of a mount by their names, a few folders at a time, while others come and go. Safe for
/// concurrent use.
/// </summary>
internal sealed class ReplicaCensus(FolderDisk disk)
{
    /// <summary>Names that one step reads on average. A folder counts as <see cref="NamesPerFolder"/> more.</summary>
    private const int NamesPerStep = 1000,
        NamesPerFolder = 100;

    private readonly Lock _lock = new();

    /// <summary>Folders that are not counted yet.</summary>
    private SortedSet<ulong> _waiting = [];

    /// <summary>Files in all other folders.</summary>
    private long _files;
    private long _namesAhead;
    private volatile bool _isDoubted = true;
    private bool _isNews;

    /// <summary>Files may have come or gone by another hand. They are counted again.</summary>
    public void Doubt() => _isDoubted = true;

    /// <summary>Makes or removes the bytes of a file.</summary>
    public void Change(FileId file, Action<string> change)
    {
        var path = disk.PathOf(file);
        lock (_lock)
        {
            var before = disk.Volume.Exists(path);
            try
            {
                change(path);
                if (disk.Volume.Exists(path) != before && !_waiting.Contains(FolderPaths.FolderNumberOf(file)))
                    _files += before ? -1 : 1;
            }
            catch
            {
                Doubt();
                throw;
            }
        }
    }

    /// <summary>Null: a count is due or under way. Each count is given at least once, also if it is doubted.</summary>
    public ulong? Read()
    {
        lock (_lock)
        {
            var isKnown = _waiting.Count == 0 && (_isNews || !_isDoubted);
            _isNews &= !isKnown;
            return isKnown ? (ulong)Math.Max(0, _files) : null;
        }
    }

    /// <summary>Counts on, if there is anything to count. One caller at a time.</summary>
    public void Step()
    {
        BeginIfDoubted();
        for (_namesAhead = Math.Max(0, _namesAhead - NamesPerStep); _namesAhead < NamesPerStep; )
        {
            lock (_lock)
            {
                if (_waiting.Count == 0)
                    return;
                var files = disk.Listing.ListFiles(_waiting.Min).Count;
                disk.CheckLabel();
                _waiting.Remove(_waiting.Min);
                _files += files;
                _namesAhead += NamesPerFolder + files;
            }
        }
    }

    private void BeginIfDoubted()
    {
        lock (_lock)
        {
            if (!_isDoubted || _isNews)
                return;
            var folders = disk.Listing.ListFolders();
            disk.CheckLabel();
            (_waiting, _files, _isDoubted, _isNews) = ([.. folders], 0, false, true);
        }
    }
}
