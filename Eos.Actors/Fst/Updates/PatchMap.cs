using System.Collections.Immutable;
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

    public long EndPosition => Position + Length;
}

/// <summary>The ranges that an update has written, in order. Each byte keeps the position that it got first.</summary>
/// <param name="firstPosition">The position of the first byte that is added.</param>
internal sealed class PatchMap(IEnumerable<Patch> patches, long firstPosition = 0)
{
    private readonly List<Patch> _all = [.. patches];

    public IReadOnlyList<Patch> All => _all;

    /// <summary>The number of bytes that <see cref="Add"/> has given a position.</summary>
    public long Bytes { get; private set; }

    /// <summary>The position of the next byte that is added.</summary>
    public long NextPosition => firstPosition + Bytes;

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

        var added = new Patch(start, count, NextPosition);
        Insert(_all, IndexFrom(start), added);
        Bytes += count;
        return (count, added.Position);
    }

    /// <summary>Returns these patches, with what they leave of earlier ones before the offset <c>end</c>.</summary>
    public ImmutableArray<Patch> Over(ImmutableArray<Patch> earlier, long end)
    {
        var pieces = new List<Patch>(_all);
        foreach (var patch in earlier)
        {
            var stop = Math.Min(patch.End, end);
            for (var at = patch.Start; at < stop; )
            {
                var (length, position) = Find(at, (int)(stop - at));
                if (position is null)
                    pieces.Add(new Patch(at, length, patch.Position + at - patch.Start));
                at += length;
            }
        }

        var joined = new List<Patch>(pieces.Count);
        foreach (var piece in pieces.OrderBy(piece => piece.Start))
            Insert(joined, joined.Count, piece);
        return [.. joined];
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

    /// <summary>Extends the patch before the index if the new one continues it.</summary>
    private static void Insert(List<Patch> all, int index, Patch patch)
    {
        if (index > 0 && all[index - 1] is var last && (last.End, last.EndPosition) == (patch.Start, patch.Position))
            all[index - 1] = last with { Length = last.Length + patch.Length };
        else
            all.Insert(index, patch);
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
