using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Remembers which stripe the locations of recently read files have reported. Entries can be outdated, so readers
/// check the index in each response. Thread-safe.
/// </summary>
internal sealed class StripeIndexCache
{
    private const int MaxEntries = 8192;

    private readonly Dictionary<(FileId File, FsId Fs), int> _indexes = [];

    public int? Find(FileId file, FsId fs)
    {
        lock (_indexes)
            return _indexes.TryGetValue((file, fs), out var index) ? index : null;
    }

    public void Add(FileId file, FsId fs, int index)
    {
        lock (_indexes)
        {
            if (_indexes.Count >= MaxEntries)
                _indexes.Clear();
            _indexes[(file, fs)] = index;
        }
    }
}
