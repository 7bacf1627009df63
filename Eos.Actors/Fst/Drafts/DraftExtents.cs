namespace Eos.Fst;

/// <summary>Which record of a draft has the newest bytes of each range of the file.</summary>
internal sealed class DraftExtents
{
    /// <summary>In order, and apart.</summary>
    private readonly List<DraftExtent> _all = [];

    public IReadOnlyList<DraftExtent> All => _all;

    public void Add(DraftExtent extent) => _all.Insert(Clear(extent.Start, extent.End), extent);

    public void CutAt(long length) => Clear(length, long.MaxValue);

    /// <summary>The first that ends behind the offset; null: none.</summary>
    public DraftExtent? FindFrom(long at) => IndexFrom(at) is var i && i < _all.Count ? _all[i] : null;

    /// <summary>Returns the index of the gap.</summary>
    private int Clear(long start, long end)
    {
        var first = IndexFrom(start);
        var behind = first;
        while (behind < _all.Count && _all[behind].Start < end)
            behind++;
        if (behind == first)
            return first;
        var (left, right) = (_all[first], _all[behind - 1]);
        _all.RemoveRange(first, behind - first);
        if (right.End > end)
            _all.Insert(first, right.From(end));
        if (left.Start < start)
            _all.Insert(first++, left with { Length = (int)(start - left.Start) });
        return first;
    }

    private int IndexFrom(long at)
    {
        var (low, high) = (0, _all.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _all[middle].End > at ? (low, middle) : (middle + 1, high);
        }
        return low;
    }
}

/// <param name="Record">Where its record begins in the draft.</param>
/// <param name="Skip">Bytes of the record's body before it.</param>
internal readonly record struct DraftExtent(long Start, int Length, long Record, int Skip)
{
    public long End => Start + Length;

    public DraftExtent From(long at) => new(at, (int)(End - at), Record, Skip + (int)(at - Start));
}
