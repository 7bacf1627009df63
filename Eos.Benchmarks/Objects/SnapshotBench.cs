using System.Diagnostics;
using System.Globalization;
using Eos.Client;

namespace Eos.Benchmarks;

/// <summary>Measures what snapshots cost small writes, and how long it takes to create one.</summary>
public sealed class SnapshotBench : IBenchmark
{
    private const string Plain = $"{SmallServer.Folder}/plain",
        Small = $"{SmallServer.Folder}/1000",
        Large = $"{SmallServer.Folder}/100000",
        Busy = $"{SmallServer.Folder}/busy";

    private const int Clients = 16,
        OverwrittenKeys = 500;

    private int _snapshots;

    public string Name => "snapshots";

    public string Purpose =>
        "4 KiB writes with and without snapshots, and their creation: [seconds per round, default 3]";

    public async Task Run(string[] args)
    {
        var time = TimeSpan.FromSeconds(args is [var arg, ..] ? double.Parse(arg, CultureInfo.InvariantCulture) : 3);
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var server = await SmallServer.StartEosAsync(folder, 1);
            await using var client = ((HostNodes)server.Processes[0]).Connect();
            foreach (var directory in (string[])[Plain, Small, Large, Busy])
                await client.MakeDirectoryAsync(directory);
            await EnableAsync(client, Busy);
            await CompareWritesAsync(client, server.Plain, time);
            foreach (var (tree, files) in ((string, int)[])[(Small, 1000), (Large, 100_000)])
                await FillAsync(client, tree, files);
            foreach (var tree in (string[])[Small, Large])
                await Report.Median($"create a snapshot of {Path.GetFileName(tree)} files", "µs", () =>
                    CreateAsync(client, tree)
                );
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task EnableAsync(EosClient client, string tree)
    {
        foreach (var (noun, verb) in ((string, string)[])[("tree", "add"), ("snapshot", "enable")])
        {
            await client.AdministerAsync(noun, verb, [tree]);
            await ServerProcess.UntilAsync(
                async () => (await client.AdministerAsync(noun, "ls", [tree])).Records[0]["state"] == "ready",
                $"{noun} {verb}"
            );
        }
    }

    private static async Task FillAsync(EosClient client, string tree, int files)
    {
        await Parallel.ForAsync(
            0,
            files / 100,
            new ParallelOptions { MaxDegreeOfParallelism = 64 },
            async (directory, cancel) =>
            {
                await client.MakeDirectoryAsync($"{tree}/{directory}", cancel: cancel);
                for (var file = 0; file < 100; file++)
                    await client.AskAsync<Gateway.GatewayProtocol.Done>(
                        head => new Gateway.GatewayProtocol.TouchFile(
                            head,
                            $"{tree}/{directory}/{file}",
                            Placed: false,
                            Truncate: false
                        ),
                        cancel
                    );
            }
        );
        await EnableAsync(client, tree);
    }

    /// <summary>
    /// Writes to both directories in turn. Each round follows a new snapshot, and the first ones warm up.
    /// </summary>
    private async Task CompareWritesAsync(EosClient client, HttpTarget target, TimeSpan time)
    {
        var rates = new List<(string Line, string Folder, double Rate)>();
        for (var round = -Report.Rounds; round < Report.Rounds; round++)
        {
            await CreateAsync(client, Busy);
            foreach (var directory in (string[])[Plain, Busy])
            {
                var to = target with { Folder = directory };
                var created = SmallLoad.Put(to, $"{round}-", Clients, time).Rate;
                var replaced = SmallLoad.Put(to, "same-", Clients, time, OverwrittenKeys).Rate;
                if (round >= 0)
                    rates.AddRange([("new files", directory, created), ("overwrites", directory, replaced)]);
                await Task.Delay(time); // The deletion of replaced files must not slow the other directory.
            }
        }

        foreach (var line in rates.GroupBy(one => one.Line))
        {
            var (without, with) = (MedianOf(Plain), MedianOf(Busy));
            Console.WriteLine(
                $"{line.Key} per second: {without:N0} without snapshots, {with:N0} with; ratio {with / without:F2}"
            );

            double MedianOf(string directory) =>
                Report.MedianOf(line.Where(one => one.Folder == directory).Select(one => one.Rate));
        }
    }

    /// <returns>The elapsed time in microseconds.</returns>
    private async Task<double> CreateAsync(EosClient client, string tree)
    {
        var clock = Stopwatch.StartNew();
        await client.AdministerAsync("snapshot", "create", [tree, $"s{++_snapshots}"]);
        return clock.Elapsed.TotalMicroseconds;
    }
}
