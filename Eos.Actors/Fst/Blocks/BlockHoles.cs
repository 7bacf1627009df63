using System.Collections.Immutable;
using System.Globalization;

namespace Eos.Fst;

/// <summary>Full blocks that nobody has written. They are zeros, and have neither bytes nor checksums.</summary>
internal sealed class BlockHoles
{
    /// <summary>So many runs fit into an HTTP header.</summary>
    private const int MaxRunsInText = 1000;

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

    /// <summary>Reads <see cref="ToText"/>. Other text has no holes.</summary>
    public static BlockHoles Parse(string text)
    {
        var runs = ImmutableArray.CreateBuilder<ulong>();
        foreach (var field in text.Split(' '))
        {
            if (!ulong.TryParse(field, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                return None;
            runs.Add(number);
        }
        return new BlockHoles(runs.ToImmutable());
    }

    /// <summary>The longest runs, in order, as numbers with spaces between them.</summary>
    public string ToText() => string.Join(' ', Longest().Runs);

    /// <summary>The bytes of a replica of that length which a copy does not store.</summary>
    public ulong BytesSavedIn(ulong length) =>
        Math.Min(
            length,
            (ulong)Longest().CountBefore((long)(length / BlockTable.UsualBlockSize)) * BlockTable.UsualBlockSize
        );

    /// <summary>How many holes follow each other from this block on; 0: it is none.</summary>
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
