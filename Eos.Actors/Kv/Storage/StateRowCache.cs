namespace Eos.Kv;

/// <summary>
/// The row cache of a state file. It holds all unflushed rows, and as many others as fit. Changes have generations: the
/// current one is still open, and the previous one is being flushed.
/// </summary>
internal sealed class StateRowCache
{
    private readonly StateReader _file;
    private readonly long _capacity;
    private readonly Dictionary<byte[], StateRow> _rows = new(ByteKeyComparer.Instance);
    private readonly Dictionary<byte[], StateRow>.AlternateLookup<ReadOnlySpan<byte>> _bySpan;
    private readonly Queue<StateRow> _clock = [];
    private readonly List<StateRow> _changed = [];
    private UnflushedKeys _fresh = new();
    private UnflushedKeys _writingFresh = new();
    private StateRow? _last;
    private long _generation = 1;
    private long _writtenGeneration;
    private long _bytes;

    public StateRowCache(StateReader file, long room)
    {
        _file = file;
        _capacity = room;
        _bySpan = _rows.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>Whether the file has no rows, so that reads can skip it.</summary>
    public bool FileIsEmpty { get; set; }

    /// <summary>The size of all cached rows, in bytes.</summary>
    public long Bytes => _bytes;

    public long ChangedBytes { get; private set; }

    public long WritingBytes { get; private set; }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        var row = Find(key) ?? Load(key);
        row.Used = true;
        return row.Value;
    }

    /// <summary>Records that a row does not exist, so that the file need not be read.</summary>
    public void MarkAbsent(ReadOnlySpan<byte> key)
    {
        if (Find(key) is null)
            Add(key, null).IsNew = true;
    }

    public StateRow Set(ReadOnlySpan<byte> key, byte[]? value)
    {
        var row = Find(key) ?? Add(key, null);
        if (row.Value is null && value is not null && row.Fresh != _generation)
        {
            row.Fresh = _generation;
            _fresh.Add(row.Key);
        }
        var before = row.Size;
        row.Value = value;
        _bytes += row.Size - before;
        if (row.Changed == _generation)
        {
            ChangedBytes += row.Size - before;
            return row;
        }
        row.Changed = _generation;
        _changed.Add(row);
        ChangedBytes += row.Size;
        return row;
    }

    /// <summary>Enumerates the rows of the cache and the file, merged in key order.</summary>
    public IEnumerable<KvRow> Range(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> until)
    {
        if (from.Span.SequenceCompareTo(until.Span) >= 0)
            yield break;
        var first = from.ToArray();
        var end = until.ToArray();
        using var fresh = UnflushedKeysIn(first, end).GetEnumerator();
        using var file = (FileIsEmpty ? [] : _file.Range(first, end)).GetEnumerator();
        var hasFresh = fresh.MoveNext();
        var hasFile = file.MoveNext();
        while (hasFresh || hasFile)
        {
            var order =
                !hasFile ? -1
                : !hasFresh ? 1
                : fresh.Current.AsSpan().SequenceCompareTo(file.Current.Key.Span);
            var row = order <= 0 ? CurrentRow(fresh.Current) : CurrentRow(file.Current);
            if (order <= 0)
                hasFresh = fresh.MoveNext();
            if (order >= 0)
                hasFile = file.MoveNext();
            if (row is { } found)
                yield return found;
        }
    }

    /// <summary>Ends the generation and returns its changes, except rows both created and deleted in it.</summary>
    public List<ChangedRow> TakeChanged()
    {
        var taken = new List<ChangedRow>(_changed.Count);
        foreach (var row in _changed)
        {
            if (!row.IsNew || row.Value is not null)
                taken.Add(new ChangedRow(row.Key, row.Value, row.IsNew));
            row.IsNew = row.Value is null;
        }
        _changed.Clear();
        _generation++;
        WritingBytes = ChangedBytes;
        ChangedBytes = 0;
        _writingFresh = _fresh;
        _fresh = new UnflushedKeys();
        return taken;
    }

    /// <summary>Records that the flushed generation is now visible to reads of the file.</summary>
    public void Written()
    {
        _writtenGeneration = _generation - 1;
        WritingBytes = 0;
        _writingFresh = new UnflushedKeys();
    }

    /// <summary>Evicts clean rows until the cache fits, using the second-chance algorithm.</summary>
    public void Evict()
    {
        var room = _capacity + ChangedBytes + WritingBytes;
        for (var tries = _clock.Count; _bytes > room && tries > 0; tries--)
        {
            var row = _clock.Dequeue();
            if (row.Used || row.Changed > _writtenGeneration)
            {
                row.Used = false;
                _clock.Enqueue(row);
                continue;
            }
            _rows.Remove(row.Key);
            _bytes -= row.Size;
        }
        _last = null;
    }

    private StateRow? Find(ReadOnlySpan<byte> key)
    {
        if (_last is { } last && key.SequenceEqual(last.Key))
            return last;
        return _bySpan.TryGetValue(key, out var row) ? _last = row : null;
    }

    private StateRow Load(ReadOnlySpan<byte> key)
    {
        var row = Add(key, FileIsEmpty ? null : _file.Get(key));
        row.IsNew = row.Value is null;
        return row;
    }

    private StateRow Add(ReadOnlySpan<byte> key, byte[]? value)
    {
        var row = new StateRow(key.ToArray(), value);
        _rows.Add(row.Key, row);
        _clock.Enqueue(row);
        _bytes += row.Size;
        return _last = row;
    }

    private KvRow? CurrentRow(byte[] fresh) => _rows[fresh].Value is { } value ? new KvRow(fresh, value) : null;

    private KvRow? CurrentRow(KvRow stored)
    {
        if (!_bySpan.TryGetValue(stored.Key.Span, out var row))
            return stored;
        return row.Value is { } value ? new KvRow(row.Key, value) : null;
    }

    /// <summary>Returns the distinct keys that may be missing from the file.</summary>
    private IEnumerable<byte[]> UnflushedKeysIn(byte[] from, byte[] until)
    {
        if (_writingFresh.IsEmpty)
            return _fresh.IsEmpty ? [] : _fresh.Range(from, until);
        return _fresh.IsEmpty
            ? _writingFresh.Range(from, until)
            : Merged(_writingFresh.Range(from, until), _fresh.Range(from, until));
    }

    private static IEnumerable<byte[]> Merged(IEnumerable<byte[]> one, IEnumerable<byte[]> two)
    {
        using var a = one.GetEnumerator();
        using var b = two.GetEnumerator();
        var hasA = a.MoveNext();
        var hasB = b.MoveNext();
        while (hasA || hasB)
        {
            var order =
                !hasB ? -1
                : !hasA ? 1
                : a.Current.AsSpan().SequenceCompareTo(b.Current);
            yield return order <= 0 ? a.Current : b.Current;
            if (order <= 0)
                hasA = a.MoveNext();
            if (order >= 0)
                hasB = b.MoveNext();
        }
    }
}
