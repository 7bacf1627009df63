using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>Measures HTTP requests for 4 KiB objects on new servers in each of five rounds.</summary>
public sealed class FreshBench : IBenchmark
{
    private static readonly int[] Clients = [1, 16, 64];
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10);

    public string Name => "fresh";

    public string Purpose =>
        "4 KiB objects on a node that has served for 10 s, compared with MinIO: [seconds per round, default 2]";

    public async Task Run(string[] args)
    {
        var time = TimeSpan.FromSeconds(args is [var arg, ..] ? double.Parse(arg, CultureInfo.InvariantCulture) : 2);
        var rates = new List<(string Line, string System, double Rate)>();
        for (var round = 0; round < Report.Rounds; round++)
        {
            await MeasureAsync(async folder => await SmallServer.StartEosAsync(folder, 1), WarmUp);
            await MeasureAsync(folder => SmallServer.StartMinioAsync(folder), 2 * time);
        }
        foreach (var line in rates.GroupBy(one => one.Line))
            SmallBench.Print(line.Key, line.ToLookup(one => one.System, one => one.Rate));

        async Task MeasureAsync(Func<string, Task<SmallServer?>> start, TimeSpan warmUp)
        {
            var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
            try
            {
                await using var server = await start(folder);
                if (server is not { Name: var name, Plain: var target })
                    return;

                var stored = SmallLoad.Put(target, "warm-", 16, warmUp / 2).Count;
                SmallLoad.Get(target, "warm-", stored, 16, warmUp / 2);
                foreach (var clients in Clients)
                    rates.Add(($"PUT by {clients}", name, SmallLoad.Put(target, $"{clients}-", clients, time).Rate));
                foreach (var clients in Clients)
                    rates.Add(($"GET by {clients}", name, SmallLoad.Get(target, "warm-", stored, clients, time).Rate));
            }
            finally
            {
                Directory.Delete(folder, recursive: true);
            }
        }
    }
}
