namespace Eos.Mount;

/// <summary>A sorted set of byte ranges in which adjacent and overlapping ranges are merged.</summary>
internal sealed class Extents
{
    private readonly List<(long Start, long End)> _ranges = [];

    public IReadOnlyList<(long Start, long End)> All => _ranges;

    public long Bytes { get; private set; }

    /// <summary>The end of the last range, or 0 if the set is empty.</summary>
    public long End => _ranges.Count == 0 ? 0 : _ranges[^1].End;

    public void Add(long start, long end)
    {
        var first = FirstEndingFrom(start);
        var behind = first;
        for (; behind < _ranges.Count && _ranges[behind].Start <= end; behind++)
        {
            start = Math.Min(start, _ranges[behind].Start);
            end = Math.Max(end, _ranges[behind].End);
            Bytes -= _ranges[behind].End - _ranges[behind].Start;
        }

        _ranges.RemoveRange(first, behind - first);
        _ranges.Insert(first, (start, end));
        Bytes += end - start;
    }

    /// <summary>Removes everything at or beyond the given length.</summary>
    public void Truncate(long length)
    {
        while (End > length)
        {
            var (start, end) = _ranges[^1];
            _ranges.RemoveAt(_ranges.Count - 1);
            Bytes -= end - start;
            if (start < length)
                Add(start, length);
        }
    }

    /// <summary>Returns the ranges between two offsets, clipped to those offsets.</summary>
    public IEnumerable<(long Start, long End)> Within(long start, long end)
    {
        for (var i = FirstEndingFrom(start + 1); i < _ranges.Count && _ranges[i].Start < end; i++)
            yield return (Math.Max(start, _ranges[i].Start), Math.Min(end, _ranges[i].End));
    }

    private int FirstEndingFrom(long offset)
    {
        var at = _ranges.BinarySearch((offset, long.MinValue));
        at = at < 0 ? ~at : at;
        return at > 0 && _ranges[at - 1].End >= offset ? at - 1 : at;
    }
}
