using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using Eos.Layouts;

namespace Eos.Benchmarks;

/// <summary>
/// Measures the erasure code on one thread, alternating with ISA-L. A rebuild restores the first data stripes from the
/// K stripes that follow them.
/// </summary>
public sealed class ErasureBench : IBenchmark
{
    private const int Alignment = 64;

    /// <summary>The number of data bytes per measurement, enough for at least 0.05 s.</summary>
    private const long MeasuredBytes = 1L << 30;

    private static readonly (int Data, int Parity)[] Codes = [(4, 2), (8, 3), (10, 2), (12, 4)];
    private static readonly int[] BlockSizes = [64 << 10, 1 << 20];

    public string Name => "erasure";

    public string Purpose => "GB/s of the erasure code, encoding and rebuilding, compared with ISA-L";

    public Task Run(string[] args)
    {
        if (!IsaL.IsInstalled)
            Console.Error.WriteLine("skipping ISA-L: needs libisal2 (Debian package libisal2)");
        Console.WriteLine($"GB/s of data on one thread, {(Gfni.IsSupported ? "with" : "without")} GFNI; (times ISA-L)");
        Console.WriteLine();
        Console.WriteLine("| code | block | encode | rebuild one | rebuild as many as parities |");
        Console.WriteLine("|---|---|---|---|---|");
        foreach (var blockSize in BlockSizes)
        foreach (var (data, parity) in Codes)
        {
            var stripes = CreateStripes(data + parity, blockSize);
            string[] cells =
            [
                $"{data}+{parity}",
                $"{blockSize >> 10} KiB",
                MeasureEncoding(stripes, data, parity),
                MeasureRebuilding(stripes, data, parity, lost: 1),
                MeasureRebuilding(stripes, data, parity, lost: parity),
            ];
            Console.WriteLine($"| {string.Join(" | ", cells)} |");
        }
        return Task.CompletedTask;
    }

    private static string MeasureEncoding(Memory<byte>[] stripes, int data, int parity)
    {
        var code = ErasureCode.Create(data, parity);
        return Measure(() => code.Encode(stripes), stripes, data, parity);
    }

    private static string MeasureRebuilding(Memory<byte>[] stripes, int data, int parity, int lost)
    {
        var code = ErasureCode.Create(data, parity);
        int[] missing = [.. Enumerable.Range(0, lost)];
        int[] present = [.. Enumerable.Range(lost, data)];
        Memory<byte>[] presentThenMissing = [.. stripes[lost..(lost + data)], .. stripes[..lost]];
        return Measure(() => code.Rebuild(stripes, present, missing), presentThenMissing, data, lost);
    }

    /// <param name="stripes">The stripes for ISA-L: the inputs, followed by the outputs.</param>
    private static string Measure(Action run, Memory<byte>[] stripes, int inputs, int outputs)
    {
        using var rival = IsaL.IsInstalled ? new IsaL(stripes, inputs, outputs) : null;
        var bytes = (long)inputs * stripes[0].Length;
        var own = new List<double>();
        var others = new List<double>();
        for (var round = 0; round <= Report.Rounds; round++)
        {
            own.Add(RateOf(run, bytes));
            if (rival is not null)
                others.Add(RateOf(rival.Run, bytes));
        }
        var median = MedianOf(own);
        return rival is null ? $"{median:F1}" : $"{median:F1} ({median / MedianOf(others):F2})";
    }

    private static double RateOf(Action run, long bytes)
    {
        var count = MeasuredBytes / bytes;
        var clock = Stopwatch.StartNew();
        for (var i = 0; i < count; i++)
            run();
        return count * bytes / clock.Elapsed.TotalSeconds / 1e9;
    }

    /// <summary>Returns the median, excluding the first round, which is a warm-up.</summary>
    private static double MedianOf(List<double> rates) => rates.Skip(1).Order().ElementAt(Report.Rounds / 2);

    /// <summary>Creates pinned stripes of random bytes, aligned for every vector size.</summary>
    private static Memory<byte>[] CreateStripes(int count, int size)
    {
        var random = new Random(count);
        var stripes = new Memory<byte>[count];
        for (var i = 0; i < count; i++)
        {
            var bytes = GC.AllocateArray<byte>(size + Alignment, pinned: true);
            random.NextBytes(bytes);
            var address = Marshal.UnsafeAddrOfPinnedArrayElement(bytes, 0);
            stripes[i] = bytes.AsMemory((int)(-address & (Alignment - 1)), size);
        }
        return stripes;
    }
}
