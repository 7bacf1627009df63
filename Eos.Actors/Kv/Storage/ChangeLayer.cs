using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Eos.Kv;

/// <summary>
/// The changes of one flush generation, for readers on other threads. The readers sort them, so that the applying
/// thread neither does that work nor waits for a lock.
/// </summary>
internal sealed class ChangeLayer
{
    private readonly ConcurrentQueue<ChangedRow[]> _unsorted = [];
    private readonly ImmutableList<ChangedRow>.Builder _sorted = ImmutableList.CreateBuilder<ChangedRow>();
    private readonly Lock _sorting = new();

    /// <summary>Adds the changes of a log batch, which become visible together.</summary>
    public void Add(ChangedRow[] batch) => _unsorted.Enqueue(batch);

    /// <summary>Returns the last change of each key so far, in key order.</summary>
    public ImmutableList<ChangedRow> Snapshot()
    {
        lock (_sorting)
        {
            for (var left = _unsorted.Count; left > 0 && _unsorted.TryDequeue(out var batch); left--)
                foreach (var row in batch)
                    Set(row);
            return _sorted.ToImmutable();
        }
    }

    private void Set(ChangedRow row)
    {
        var index = _sorted.BinarySearch(row);
        if (index >= 0)
            _sorted[index] = row;
        else
            _sorted.Insert(~index, row);
    }
}
