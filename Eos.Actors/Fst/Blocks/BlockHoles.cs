using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The full blocks of a replica that were never written. They read as zeros and have no checksums.</summary>
internal sealed class BlockHoles
{
    /// <summary>The max number of runs that fit into an HTTP header.</summary>
    private const int MaxRunsInText = 1000;

    /// <summary>The cumulative number of holes up to the end of each run.</summary>
    private readonly long[] _counts;

    /// <param name="runs">Pairs of first block and block count, in ascending order.</param>
    public BlockHoles(ImmutableArray<ulong> runs)
    {
        Runs = runs;
        _counts = new long[runs.Length / 2];
        for (var run = 0; run < _counts.Length; run++)
            _counts[run] = (run > 0 ? _counts[run - 1] : 0) + (long)runs[(2 * run) + 1];
    }

    public static BlockHoles None { get; } = new([]);

    public ImmutableArray<ulong> Runs { get; }

    /// <summary>Parses the output of <see cref="ToText"/>. Invalid text yields no holes.</summary>
    public static BlockHoles Parse(string text)
    {
        var runs = ImmutableArray.CreateBuilder<ulong>();
        foreach (var field in text.Split(' '))
        {
            if (!Digits.TryParse(field, out ulong number))
                return None;
            runs.Add(number);
        }
        return new BlockHoles(runs.ToImmutable());
    }

    /// <summary>Formats the longest runs, in ascending order, as space-separated numbers.</summary>
    public string ToText() => string.Join(' ', Longest().Runs);

    /// <summary>Returns the number of bytes that a copy of a replica of this length saves by its holes.</summary>
    public ulong BytesSavedIn(ulong length) =>
        Math.Min(
            length,
            (ulong)Longest().CountBefore((long)(length / BlockTable.UsualBlockSize)) * BlockTable.UsualBlockSize
        );

    /// <summary>Returns the number of consecutive holes starting at the block, or 0 if it is not a hole.</summary>
    public long CountFrom(long block) => RunAt(block) is var run and >= 0 ? Math.Max(0, EndOf(run) - block) : 0;

    public long CountBefore(long block) => RunAt(block) is var run and >= 0 ? _counts[run] - CountFrom(block) : 0;

    private BlockHoles Longest()
    {
        if (_counts.Length <= MaxRunsInText)
            return this;

        var longest = Runs.Chunk(2).OrderByDescending(run => run[1]).Take(MaxRunsInText);
        return new BlockHoles([.. longest.OrderBy(run => run[0]).SelectMany(run => run)]);
    }

    private long EndOf(int run) => (long)(Runs[2 * run] + Runs[(2 * run) + 1]);

    /// <summary>Returns the index of the last run that starts at or before the block, or -1.</summary>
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
