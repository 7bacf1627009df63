using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>
/// Compares three nodes each of Eos, MinIO and Garage over signed S3, as medians of five. The systems run one after
/// another, so that the background work of one does not take CPU time from the next.
/// </summary>
public sealed class ClusterBench : IBenchmark
{
    private const int Nodes = 3;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(90);

    private static readonly (string Name, int Size, int Clients)[] Loads =
    [
        ("4 KiB", 4 << 10, 1),
        ("4 KiB", 4 << 10, 16),
        ("4 KiB", 4 << 10, 64),
        ("1 MiB", 1 << 20, 16),
        ("256 MiB", 256 << 20, 1),
    ];

    public string Name => "cluster";

    public string Purpose =>
        "three nodes over S3, compared with three of MinIO and of Garage: [seconds per round, default 2]";

    public async Task Run(string[] args)
    {
        var time = TimeSpan.FromSeconds(args is [var arg, ..] ? double.Parse(arg, CultureInfo.InvariantCulture) : 2);
        List<Result> results =
        [
            .. await MeasureAsync(GarageNodes.StartAsync, 3 * time, time),
            .. await MeasureAsync(folder => SmallServer.StartMinioAsync(folder, Nodes), 3 * time, time),
        ];
        var ours = await MeasureAsync(async folder => await SmallServer.StartEosAsync(folder, Nodes), WarmUp, time);

        Console.WriteLine("objects a second (p99 in ms); the ratio is to the faster rival");
        foreach (var own in ours)
        {
            var rivals = results.FindAll(result => result.Line == own.Line);
            var figures = rivals.Prepend(own).Select(one => $"  {one.System} {one.Rate, 8:f2} ({one.P99, 5:f0})");
            var ratio = rivals.Count > 0 ? $"  ratio {own.Rate / rivals.Max(rival => rival.Rate):f2}" : "";
            Console.WriteLine($"  {own.Line, -26}{string.Concat(figures)}{ratio}");
        }
    }

    private static async Task<List<Result>> MeasureAsync(
        Func<string, Task<SmallServer?>> start,
        TimeSpan warmUp,
        TimeSpan time
    )
    {
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var server = await start(folder);
            if (server?.Signed is not { } target)
                return [];

            Console.Error.WriteLine($"measuring {server.Name}");
            var stored = SmallLoad.Put(target, "warm-", 16, warmUp / 2).Count;
            SmallLoad.Put(target, "warm-", 16, warmUp / 3, stored);
            SmallLoad.Get(target, "warm-", stored, 16, warmUp / 6);
            return
            [
                .. Loads.SelectMany(load =>
                    Measure(server.Name, target with { Size = load.Size }, load.Name, load.Clients, time)
                ),
            ];
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
            await ServerProcess.RunAsync("sync");
        }
    }

    private static Result[] Measure(string system, HttpTarget target, string size, int clients, TimeSpan time)
    {
        var prefixes = Enumerable.Range(0, Report.Rounds).Select(round => $"{target.Size}-{clients}-{round}-").ToList();
        var created = prefixes.ConvertAll(prefix => SmallLoad.Put(target, prefix, clients, time));
        var read = prefixes
            .Zip(created, (prefix, put) => SmallLoad.Get(target, prefix, put.Count, clients, time))
            .ToList();
        var replaced = prefixes
            .Zip(created, (prefix, put) => SmallLoad.Put(target, prefix, clients, time, put.Count))
            .ToList();
        return [Summarize("new key", created), Summarize("overwrite", replaced), Summarize("GET", read)];

        Result Summarize(string request, List<HttpLoadResult> rounds) =>
            new(
                system,
                $"{size}, {request} by {clients}",
                Report.MedianOf(rounds.Select(round => round.Rate)),
                Report.MedianOf(rounds.Select(round => round.P99))
            );
    }

    private sealed record Result(string System, string Line, double Rate, double P99);
}
