namespace Eos.Benchmarks;

/// <summary>A benchmark, selected by its name on the command line.</summary>
public interface IBenchmark
{
    string Name { get; }

    /// <summary>A one-line description of what the benchmark measures.</summary>
    string Purpose { get; }

    Task Run(string[] args);
}

/// <summary>Prints the medians of several runs as plain lines, which docs/reference/benchmarks.md quotes.</summary>
public static class Report
{
    public const int Rounds = 5;

    public static double MedianOf(IEnumerable<double> rounds)
    {
        var sorted = rounds.Order().ToList();
        return sorted[sorted.Count / 2];
    }

    /// <summary>Begins a Markdown table.</summary>
    public static void TableHeader(params string[] titles)
    {
        Console.WriteLine();
        TableRow(titles);
        Console.WriteLine($"|{string.Concat(titles.Select(_ => "---|"))}");
    }

    public static void TableRow(string[] cells) => Console.WriteLine($"| {string.Join(" | ", cells)} |");

    /// <summary>Formats two times in seconds and their ratio, which is above 1 if Eos is faster.</summary>
    public static string[] CompareTimes(double eos, double rival) =>
        [$"{eos:f2} s", $"{rival:f2} s", $"{rival / eos:f2}"];

    /// <summary>Runs once to warm up and then <see cref="Rounds"/> times, and prints the median, min and max.</summary>
    public static async Task<double> Median(string line, string unit, Func<Task<double>> run)
    {
        await run().ConfigureAwait(false);
        var figures = new double[Rounds];
        for (var i = 0; i < Rounds; i++)
        {
            GC.Collect();
            figures[i] = await run().ConfigureAwait(false);
        }
        Array.Sort(figures);
        var median = figures[Rounds / 2];
        Console.WriteLine($"{line, -64} {median, 14:N0} {unit}  [{figures[0]:N0} .. {figures[^1]:N0}]");
        return median;
    }
}
