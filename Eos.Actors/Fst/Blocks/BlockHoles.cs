using System.Collections.Immutable;

namespace Eos.Fst;

/// <summary>Full blocks that nobody has written. They are zeros, and have neither bytes nor checksums.</summary>
internal sealed class BlockHoles
{
    /// <summary>For each run: the holes in it and before it.</summary>
    private readonly long[] _counts;

    /// <param name="runs">The first block of a run, then how many, in order.</param>
    public BlockHoles(ImmutableArray<ulong> runs)
    {
        Runs = runs;
        _counts = new long[runs.Length / 2];
        for (var run = 0; run < _counts.Length; run++)
            _counts[run] = (run > 0 ? _counts[run - 1] : 0) + (long)runs[(2 * run) + 1];
    }

    public static BlockHoles None { get; } = new([]);

    public ImmutableArray<ulong> Runs { get; }

    /// <summary>How many holes follow each other from this block on; 0: it is none.</summary>
    public long CountFrom(long block) => RunAt(block) is var run and >= 0 ? Math.Max(0, EndOf(run) - block) : 0;

    public long CountBefore(long block) => RunAt(block) is var run and >= 0 ? _counts[run] - CountFrom(block) : 0;

    private long EndOf(int run) => (long)(Runs[2 * run] + Runs[(2 * run) + 1]);

    /// <summary>The last run that does not begin behind the block; -1: there is none.</summary>
    private int RunAt(long block)
    {
        var (low, high) = (0, _counts.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = (long)Runs[2 * middle] <= block ? (middle + 1, high) : (low, middle);
        }
        return low - 1;
    }
}
