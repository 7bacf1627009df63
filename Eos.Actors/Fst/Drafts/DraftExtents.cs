namespace Eos.Fst;

/// <summary>Maps each range of a file to the draft record that has its latest data.</summary>
internal sealed class DraftExtents
{
    /// <summary>The extents, sorted and non-overlapping.</summary>
    private readonly List<DraftExtent> _all = [];

    public IReadOnlyList<DraftExtent> All => _all;

    public void Add(DraftExtent extent) => _all.Insert(Clear(extent.Start, extent.End), extent);

    public void CutAt(long length) => Clear(length, long.MaxValue);

    /// <summary>Returns the first extent that ends after the offset, or null.</summary>
    public DraftExtent? FindFrom(long at) => IndexFrom(at) is var i && i < _all.Count ? _all[i] : null;

    /// <summary>Removes a range from the extents, and returns the index of the resulting gap.</summary>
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

/// <param name="Record">The offset of the extent's record in the draft.</param>
/// <param name="Skip">The offset of the extent's data in the record's body.</param>
internal readonly record struct DraftExtent(long Start, int Length, long Record, int Skip)
{
    public long End => Start + Length;

    /// <summary>The length of the piece of <see cref="DraftData"/> that the record refers to, or 0 if none.</summary>
    public int PieceLength { get; init; }

    public DraftExtent From(long at) =>
        this with
        {
            Start = at,
            Length = (int)(End - at),
            Skip = Skip + (int)(at - Start),
        };
}
