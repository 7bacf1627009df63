using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Eos.Client;

namespace Eos.Benchmarks;

/// <summary>Measures what snapshots cost a growing log and small writes, and how long it takes to create one.</summary>
public sealed class SnapshotBench : IBenchmark
{
    private const string Plain = $"{SmallServer.Folder}/plain",
        Small = $"{SmallServer.Folder}/1000",
        Large = $"{SmallServer.Folder}/100000",
        Busy = $"{SmallServer.Folder}/busy",
        Logs = $"{SmallServer.Folder}/logs";

    private const int Clients = 16,
        OverwrittenKeys = 500;

    private int _snapshots;

    public string Name => "snapshots";

    public string Purpose =>
        "a growing log, 4 KiB writes and the creation of snapshots: [seconds per round, default 3 | log]";

    public async Task Run(string[] args)
    {
        var time = TimeSpan.FromSeconds(
            args is [not "log" and var arg, ..] ? double.Parse(arg, CultureInfo.InvariantCulture) : 3
        );
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var server = await SmallServer.StartEosAsync(folder, 1);
            await using var client = ((HostNodes)server.Processes[0]).Connect();

            // Trees do not nest, and one directory must be in none.
            await client.AdministerAsync("tree", "rm", ["/eos/dev"], [new("snapshots", "")]);
            await ServerProcess.UntilAsync(
                async () => (await client.AdministerAsync("tree", "ls", [])).Records.IsEmpty,
                "tree rm"
            );
            await GrowLogAsync(client, Path.Combine(folder, "node1", "fst"));
            if (args is ["log", ..])
                return;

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

    /// <summary>Appends to a log after each hour of a month, and keeps 24 hourly and 30 daily snapshots.</summary>
    private static async Task GrowLogAsync(EosClient client, string disks)
    {
        const int hours = 30 * 24;
        const int bytesPerHour = 100_000;
        await client.MakeDirectoryAsync(Logs);
        await EnableAsync(client, Logs);
        var data = RandomNumberGenerator.GetBytes(hours * bytesPerHour);
        var before = await MeasureDisksAsync(disks);
        var times = new List<double>();
        await using var log = await client.OpenAsync($"{Logs}/log", OpenIntent.Create);
        for (var hour = 0; hour < hours; hour++)
        {
            var clock = Stopwatch.StartNew();
            await log.WriteAsync(data.AsMemory(hour * bytesPerHour, bytesPerHour), hour * bytesPerHour);
            await log.SyncAsync();
            times.Add(clock.Elapsed.TotalMilliseconds);
            await client.AdministerAsync("snapshot", "create", [Logs, $"h{hour}"]);
            if (hour > 24 && hour % 24 != 0)
                await client.AdministerAsync("snapshot", "rm", [Logs, $"h{hour - 24}"]);
        }

        var used = await MeasureDisksAsync(disks) - before;
        for (var hour = 0; hour < hours; hour += 24)
        {
            using var shown = new MemoryStream();
            await client.GetAsync($"{Logs}/.snap/h{hour}/log", shown);
            if (!data.AsSpan(0, (hour + 1) * bytesPerHour).SequenceEqual(shown.ToArray()))
                throw new InvalidOperationException($"the snapshot of hour {hour} shows wrong data");
        }

        Console.WriteLine(
            $"a month of a log: {data.Length / 1e6:F1} MB, {used / 1e6:F1} MB on disk; ratio {used / data.Length:F2}"
        );
        Console.WriteLine($"an append after a snapshot: {Report.MedianOf(times):F1} ms");
    }

    /// <summary>Returns the allocated bytes, without backups of the metadata.</summary>
    private static async Task<double> MeasureDisksAsync(string folder)
    {
        using var du = Process.Start(
            new ProcessStartInfo("du", ["-sB1", "--exclude=.eosbackup", folder]) { RedirectStandardOutput = true }
        )!;
        return double.Parse((await du.StandardOutput.ReadToEndAsync()).Split('\t')[0], CultureInfo.InvariantCulture);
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
