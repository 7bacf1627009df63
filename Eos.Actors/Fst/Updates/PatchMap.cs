using Eos.Kernel;

namespace Eos.Fst;

/// <summary>A range of a replica whose new data is in the journal.</summary>
/// <param name="Position">The offset of the data among all patches.</param>
[Wire("replica-patch")]
internal readonly partial record struct Patch(
    [Field(1, Signed = false)] long Start,
    [Field(2, Signed = false)] long Length,
    [Field(3, Signed = false)] long Position
)
{
    public long End => Start + Length;
}

/// <summary>The ranges that an update has written, in order. Each byte keeps the position that it got first.</summary>
internal sealed class PatchMap(IEnumerable<Patch> patches)
{
    private readonly List<Patch> _all = [.. patches];

    public IReadOnlyList<Patch> All => _all;

    /// <summary>The number of bytes that <see cref="Add"/> has given a position.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns the leading part of a range that is in one patch, or else has no position.</summary>
    public (int Length, long? Position) Find(long start, int length)
    {
        var index = IndexFrom(start);
        if (index == _all.Count)
            return (length, null);

        var next = _all[index];
        return next.Start > start
            ? ((int)Math.Min(length, next.Start - start), null)
            : ((int)Math.Min(length, next.End - start), next.Position + start - next.Start);
    }

    /// <summary>Like <see cref="Find"/>, but gives the part a position if it has none.</summary>
    public (int Length, long Position) Add(long start, int length)
    {
        var (count, known) = Find(start, length);
        if (known is { } position)
            return (count, position);

        var index = IndexFrom(start);
        if (index > 0 && _all[index - 1] is var last && last.End == start && last.Position + last.Length == Bytes)
            _all[index - 1] = last with { Length = last.Length + count };
        else
            _all.Insert(index, new Patch(start, count, Bytes));
        Bytes += count;
        return (count, Bytes - count);
    }

    /// <summary>Removes and returns everything from the offset on.</summary>
    public List<Patch> CutAt(long end)
    {
        var index = IndexFrom(end);
        var removed = _all[index..];
        _all.RemoveRange(index, removed.Count);
        if (removed is [var split, ..] && split.Start < end)
        {
            _all.Add(split with { Length = end - split.Start });
            removed[0] = new Patch(end, split.End - end, split.Position + end - split.Start);
        }
        return removed;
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
