using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The checksums of one block, as in a <see cref="BlockTable"/>.</summary>
internal readonly record struct BlockSum(long Block, uint Crc, ulong Sum);

/// <summary>
/// The block checksums that have changed since a table was stored. The result is the same for the table of any later
/// version, such as that of a repaired replica.
/// </summary>
/// <param name="TableEnd">The block at which the table stops being valid. Unlisted blocks beyond it are holes.</param>
/// <param name="Blocks">The changed blocks, in ascending order.</param>
[Wire("block-overlay")]
internal sealed partial record BlockOverlay(
    [Field(1, Signed = false)] long TableEnd,
    [Field(2)] ImmutableArray<ulong> Blocks,
    [Field(3)] ImmutableArray<ulong> Crcs,
    [Field(4)] ImmutableArray<ulong> Sums
)
{
    public static readonly BlockOverlay None = new(long.MaxValue, [], [], []);

    public BlockSum? Find(long block) => Blocks.BinarySearch((ulong)block) is var index and >= 0 ? At(index) : null;

    /// <summary>Returns the overlay after an update.</summary>
    /// <param name="end">The first block that has none of its earlier data.</param>
    public BlockOverlay With(long end, IEnumerable<BlockSum> changed)
    {
        var earlier = Enumerable.Range(0, Blocks.Length).Select(At).Where(sum => sum.Block < end);
        var all = changed.UnionBy(earlier, sum => sum.Block).OrderBy(sum => sum.Block).ToList();
        return new BlockOverlay(
            Math.Min(TableEnd, end),
            [.. all.Select(sum => (ulong)sum.Block)],
            [.. all.Select(sum => (ulong)sum.Crc)],
            [.. all.Select(sum => sum.Sum)]
        );
    }

    /// <summary>Returns the table of a replica of this size, without its checksums.</summary>
    public BlockTable Describe(BlockTable stored, long size)
    {
        var runs = ImmutableArray.CreateBuilder<ulong>();
        var old = stored.Holes.Runs;
        for (var run = 0; run < old.Length; run += 2)
            AddHoles(runs, old[run], Math.Min(old[run] + old[run + 1], (ulong)TableEnd));
        AddHoles(runs, (ulong)TableEnd, (ulong)(size / stored.BlockSize));

        var holes = new BlockHoles(runs.ToImmutable());
        var blocks = (size + stored.BlockSize - 1) / stored.BlockSize;
        return stored with
        {
            Holes = holes,
            Unread = stored.Unread! with { Count = (int)(blocks - holes.CountBefore(blocks)) },
        };
    }

    /// <summary>Adds the checksums to a table that <see cref="Describe"/> returned.</summary>
    public BlockTable Load(BlockTable described, BlockTable stored, ChecksumType type)
    {
        var all = new BlockSum[described.Unread!.Count];
        for (long block = 0, index = 0; index < all.Length; block++, index++)
        {
            block += described.Holes.CountFrom(block);
            all[index] = Find(block) ?? stored.SumOf(block);
        }
        return described with
        {
            Crcs = [.. all.Select(sum => sum.Crc)],
            Sums = BlockTable.HasSums(type) ? [.. all.Select(sum => sum.Sum)] : [],
            Unread = null,
        };
    }

    private BlockSum At(int index) => new((long)Blocks[index], (uint)Crcs[index], Sums[index]);

    /// <summary>Adds the unchanged blocks of a range.</summary>
    private void AddHoles(ImmutableArray<ulong>.Builder runs, ulong start, ulong end)
    {
        var found = Blocks.BinarySearch(start);
        for (var index = found < 0 ? ~found : found; start < end; index++)
        {
            var stop = index < Blocks.Length ? Math.Min(Blocks[index], end) : end;
            if (runs.Count > 0 && runs[^2] + runs[^1] == start)
                runs[^1] += stop - start;
            else if (stop > start)
                runs.AddRange(start, stop - start);
            start = stop + 1;
        }
    }
}
