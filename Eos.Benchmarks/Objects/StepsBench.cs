using System.Diagnostics;
using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>
/// Counts the steps of one client's small requests on three nodes, as medians of five rounds. What idle nodes do in
/// the same time is subtracted. Requires Linux and redis-cli; strace counts the syncs.
/// </summary>
public sealed class StepsBench : IBenchmark
{
    private const int Nodes = 3;

    private static readonly string[] Columns = ["messages", "round trips", "commits", "wake-ups", "KiB", "syncs"];

    public string Name => "steps";

    public string Purpose =>
        "messages, round trips, commits, syncs, wake-ups and allocations per request: [seconds per round, default 1]";

    public async Task Run(string[] args)
    {
        var time = TimeSpan.FromSeconds(args is [var arg, ..] ? double.Parse(arg, CultureInfo.InvariantCulture) : 1);
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            var (data, redis) = (ServerProcess.FreePorts(Nodes), ServerProcess.FreePorts(Nodes));
            await using var server = await SmallServer.StartEosAsync(folder, Nodes, portOf: (node, key) => key switch
                {
                    "http.fst-port" => data[node],
                    "resp.port" => redis[node],
                    _ => 0,
                });
            var nodes = (HostNodes)server.Processes[0];
            using var counters = new StepCounters(nodes.All, data, redis[0]);
            await using var mount = new MountedFolder("mount", folder);
            await mount.MountNodeAsync(Path.Combine(folder, "node1", "socket"));
            await MeasureAsync(server, counters, mount.MountPoint, time);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task MeasureAsync(SmallServer server, StepCounters counters, string mountPoint, TimeSpan time)
    {
        using var dav = Kernel.DirectHttp.Client(TimeSpan.FromSeconds(60));
        dav.BaseAddress = new Uri($"http://127.0.0.1:{server.Plain.Port}{SmallServer.Folder}/");
        dav.DefaultRequestHeaders.Authorization = new("Bearer", server.Plain.Token);
        var stored = SmallLoad.Put(server.Signed!, "warm-", 16, 10 * time).Count;
        var removable = SmallLoad.Put(server.Plain, "old-", 16, 20 * time).Count;
        SmallLoad.Get(server.Signed!, "warm-", stored, 16, 3 * time);
        var (next, removed, bytes) = (0, 0, new byte[4096]);

        (string Name, Func<Task<int>> Round)[] loads =
        [
            ("S3 PUT", () => Task.FromResult(SmallLoad.Put(server.Signed!, $"{next++}-", 1, time).Count)),
            ("S3 GET", () => Task.FromResult(SmallLoad.Get(server.Signed!, "warm-", stored, 1, time).Count)),
            ("WebDAV PUT", () => Task.FromResult(SmallLoad.Put(server.Plain, $"{next++}-", 1, time).Count)),
            ("mkdir", () => RepeatAsync(() => SendAsync("MKCOL", $"dir-{next++}"))),
            ("remove", () => RepeatAsync(() => SendAsync("DELETE", $"old-{removed++}"), removable / 10)),
            ("mount create", () => RepeatAsync(() => File.WriteAllBytesAsync($"{mountPoint}/small/m-{next++}", bytes))),
        ];
        Console.WriteLine($"{"per request", -14}{string.Concat(Columns.Select(column => $"{column, 13}"))}");
        foreach (var (name, round) in loads)
        {
            await round();
            var figures = await PerRequestAsync(round, counters.ReadAsync, time, Report.Rounds);
            var syncs = await counters.TraceSyncsAsync(read => PerRequestAsync(round, read, time, 3));
            Console.WriteLine($"{name, -14}{string.Concat(figures.Concat(syncs).Select(one => $"{one, 13:f1}"))}");
        }

        async Task SendAsync(string method, string name)
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), name);
            using var response = await dav.SendAsync(request);
            response.EnsureSuccessStatusCode();
        }

        async Task<int> RepeatAsync(Func<Task> request, int max = int.MaxValue)
        {
            var count = 0;
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < time && count < max; count++)
                await request();
            return count;
        }
    }

    /// <summary>Returns each counter's median growth per request, beyond its growth on idle nodes.</summary>
    private static async Task<double[]> PerRequestAsync(
        Func<Task<int>> round,
        Func<Task<double[]>> read,
        TimeSpan time,
        int rounds
    )
    {
        await Task.Delay(2 * time);
        var idle = await SampleAsync(async () =>
        {
            await Task.Delay(time);
            return 0;
        });
        var samples = new List<double[]>();
        while (samples.Count < rounds)
        {
            var (growth, seconds, count) = await SampleAsync(round);
            samples.Add([.. growth.Zip(idle.Growth, (all, own) => (all - (own * seconds / idle.Seconds)) / count)]);
        }
        return [.. idle.Growth.Select((_, i) => samples.Select(sample => sample[i]).Order().ElementAt(rounds / 2))];

        async Task<(double[] Growth, double Seconds, int Count)> SampleAsync(Func<Task<int>> work)
        {
            var before = await read();
            var clock = Stopwatch.StartNew();
            var count = await work();
            var after = await read();
            return ([.. after.Zip(before, (end, start) => end - start)], clock.Elapsed.TotalSeconds, count);
        }
    }
}
