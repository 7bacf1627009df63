using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>Compares Eos, MinIO and SeaweedFS on 4 KiB objects. They alternate in each of five rounds.</summary>
public sealed class SmallBench : IBenchmark
{
    private static readonly int[] Clients = [1, 16, 64];

    /// <summary>The warm-up time, which lets the JIT compiler finish most of its work.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(30);

    public string Name => "small";

    public string Purpose =>
        "4 KiB objects over HTTP and S3, compared with MinIO and SeaweedFS: [seconds per round, default 2] [Eos.Host.dll of another build to compare with instead]";

    public async Task Run(string[] args)
    {
        var time = TimeSpan.FromSeconds(args is [var arg, ..] ? double.Parse(arg, CultureInfo.InvariantCulture) : 2);
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var eos = await SmallServer.StartEosAsync(Path.Combine(folder, "eos"), 1);
            if (args is [_, var program])
            {
                await using var other = await SmallServer.StartEosAsync(Path.Combine(folder, "other"), 1, program);
                CompareProtocols([eos, other], time);
                return;
            }

            await CompareWithRivalsAsync(eos, folder, time);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task CompareWithRivalsAsync(SmallServer eos, string folder, TimeSpan time)
    {
        await using var minio = await SmallServer.StartMinioAsync(Path.Combine(folder, "minio"));
        await using var seaweed = await SmallServer.StartSeaweedAsync(Path.Combine(folder, "seaweedfs"));
        CompareProtocols([.. new[] { eos, minio, seaweed }.OfType<SmallServer>()], time);
    }

    private static void CompareProtocols(SmallServer[] all, TimeSpan time)
    {
        Compare("HTTP", [.. all.Select(server => (server.Name, server.Plain))], time, "http");
        Compare(
            "signed S3",
            [.. from server in all where server.Signed is not null select (server.Name, server.Signed)],
            time,
            "s3"
        );
    }

    /// <summary>Prints PUT and GET rates, and the ratio of the first system to the fastest other one.</summary>
    /// <param name="prefix">The prefix of the object names.</param>
    private static void Compare(string title, (string Name, HttpTarget Target)[] systems, TimeSpan time, string prefix)
    {
        Console.WriteLine($"{title}: objects per second");
        var stored = new Dictionary<HttpTarget, int>();
        foreach (var (name, target) in systems)
        {
            var warmUp = target == systems[0].Target || name == SmallServer.OtherBuild ? WarmUp : time;
            stored[target] = SmallLoad.Put(target, $"{prefix}-", 16, warmUp).Count;
            SmallLoad.Get(target, $"{prefix}-", stored[target], 16, warmUp / 3);
        }
        foreach (var clients in Clients)
            MeasureAndPrint($"PUT by {clients}", systems, (target, round) =>
                SmallLoad.Put(target, $"{prefix}{clients}-{round}-", clients, time).Rate
            );
        foreach (var clients in Clients)
            MeasureAndPrint($"GET by {clients}", systems, (target, _) =>
                SmallLoad.Get(target, $"{prefix}-", stored[target], clients, time).Rate
            );
    }

    private static void MeasureAndPrint(
        string line,
        (string Name, HttpTarget Target)[] systems,
        Func<HttpTarget, int, double> run
    )
    {
        var turns = Enumerable.Range(0, Report.Rounds).SelectMany(round => systems.Select(system => (system, round)));
        Print(line, turns.ToLookup(turn => turn.system.Name, turn => run(turn.system.Target, turn.round)));
    }

    internal static void Print(string line, ILookup<string, double> rates)
    {
        var medians = rates.Select(Report.MedianOf).ToList();
        var figures = string.Concat(rates.Zip(medians, (system, median) => $"  {system.Key} {median, 7:N0}"));
        var ratio = medians.Count > 1 ? $"  ratio {medians[0] / medians.Skip(1).Max():f2}" : "";
        Console.WriteLine($"  {line, -10}{figures}{ratio}");
    }
}
