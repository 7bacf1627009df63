using System.Diagnostics;
using System.Globalization;
using Eos.Client;
using Eos.Gateway;

namespace Eos.Benchmarks;

/// <summary>
/// Measures how fast three nodes restore the copies of a failed disk, compared with <c>cp</c> and sync of the same data
/// and, for stripes, with MinIO.
/// </summary>
public sealed class HealBench : IBenchmark
{
    private const int LargeFile = 64 << 20,
        SmallFile = 64 << 10;

    /// <summary>The time after the uploads at which the disks are considered idle.</summary>
    private static readonly TimeSpan IdleDelay = TimeSpan.FromSeconds(3);

    /// <summary>The interval between status polls, each of which takes CPU time from the repair.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public string Name => "heal";

    public string Purpose =>
        "repair of a failed disk, compared with cp with sync and MinIO: [large files, default 24] [small files, 10000] [rounds, 5] [only this layout: replica or raid6]";

    public async Task Run(string[] args)
    {
        var large = int.Parse(args.ElementAtOrDefault(0) ?? "24", CultureInfo.InvariantCulture);
        var small = int.Parse(args.ElementAtOrDefault(1) ?? "10000", CultureInfo.InvariantCulture);
        var rounds = int.Parse(args.ElementAtOrDefault(2) ?? $"{Report.Rounds}", CultureInfo.InvariantCulture);
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            string[] settings =
            [
                "eos.fst.filesystems=3",
                "eos.http.mgm-port=0",
                "eos.http.fst-port=0",
                "eos.resp.port=0",
                "eos.root.port=0",
                "eos.root.fst-port=0",
                "eos.services.tick=100ms",
                // A snapshot would keep the files of earlier rounds, which would then be repaired too.
                "eos.gateway.snapshots=off",
            ];
            await using var nodes = await HostNodes.StartAsync(folder, 3, "qdb,mgm,fst", _ => settings);
            await using var client = nodes.Connect();
            await ServerProcess.UntilAsync(
                async () => (await client.FilesystemsAsync()).Rows.Count(fs => fs.Serves) == 9,
                "nine filesystems"
            );
            Load[] loads =
            [
                new("replica", large, LargeFile),
                new("raid6", large, LargeFile),
                new("raid6", large, LargeFile, LostDisks: 2),
                new("replica", small, SmallFile),
                new("replica", large, LargeFile, HasUser: true),
            ];
            var layout = args.ElementAtOrDefault(3);
            foreach (var load in loads.Where(load => load.Count > 0 && load.Layout == (layout ?? load.Layout)))
                await CompareAsync(nodes, client, folder, load, rounds);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task CompareAsync(HostNodes nodes, EosClient client, string folder, Load load, int rounds)
    {
        await using var minio = load.Layout == "raid6" ? MinioHealing.Start($"{folder}/minio{load.LostDisks}") : null;
        var bytes = new byte[load.Size];
        new Random(1).NextBytes(bytes);
        var results = new List<Result>();
        while (results.Count < rounds)
        {
            var result = await MeasureAsync(nodes, client, folder, load, bytes);
            var theirs = minio is null ? 0 : await minio.MeasureAsync(load.Count, bytes, load.LostDisks);
            results.Add(result with { MinioSeconds = theirs });
        }

        Print(load, results);
    }

    private static void Print(Load load, List<Result> results)
    {
        var comparison =
            load.Size == SmallFile ? "" : $", {Median(r => r.CopySeconds / r.Seconds):0.00} x cp with sync";
        Console.WriteLine(
            $"{load.Layout}, {load.Count} files of {load.Size >> 10} KiB"
                + (load.LostDisks > 1 ? $", {load.LostDisks} disks lost: " : ": ")
                + $"{Median(r => load.Count / r.Seconds):0} files/s, "
                + $"{Median(r => r.Bytes / r.Seconds / 1e6):0} MB/s{comparison}, {Median(r => r.Spent / r.Seconds):0.0} cores"
        );
        if (results[0].MinioSeconds > 0)
            Console.WriteLine(
                $"  MinIO heals the same 4+2 data at {Median(r => r.Bytes / r.MinioSeconds / 1e6):0} MB/s: "
                    + $"ratio {Median(r => r.MinioSeconds) / Median(r => r.Seconds):0.00}"
            );
        if (load.HasUser)
            Console.WriteLine(
                $"  that was beside a user, whose p99 of an upload and a download went from {Median(r => r.CalmP99):0} "
                    + $"to {Median(r => r.BusyP99):0} ms: {Median(r => r.BusyP99 / r.CalmP99):0.00} x"
            );

        double Median(Func<Result, double> figure) => results.Select(figure).Order().ElementAt(results.Count / 2);
    }

    /// <summary>
    /// Measures one repair. Only some disks accept the uploads, so every file has a copy on each failed disk.
    /// </summary>
    private static async Task<Result> MeasureAsync(
        HostNodes nodes,
        EosClient client,
        string folder,
        Load load,
        byte[] bytes
    )
    {
        var (layout, count, size, hasUser, lostDisks) = load;
        uint[] lost = [.. Enumerable.Range(1, lostDisks).Select(fs => (uint)fs)];
        var directory = $"/eos/dev/{Guid.NewGuid():n}";
        var isReplica = layout == "replica";
        uint[] closed = isReplica ? [101, 201, 3, 103, 203] : [201, 202, 203];
        await ConfigureAsync(client, closed, "ro");
        await client.MakeDirectoryAsync(directory);
        await client.SetAttributesAsync(directory, [new("sys.forced.layout", layout)]);
        await Parallel.ForAsync(
            0,
            count,
            new ParallelOptions { MaxDegreeOfParallelism = size == SmallFile ? 32 : 2 },
            async (i, cancel) => await client.PutAsync($"{directory}/f{i}", new MemoryStream(bytes), cancel: cancel)
        );
        await ConfigureAsync(client, closed, "rw");

        await Task.Delay(IdleDelay);
        if (hasUser)
            await UserP99Async(client, Task.Delay(IdleDelay)); // Warms up the nodes.
        var calm = hasUser ? await UserP99Async(client, Task.Delay(TimeSpan.FromSeconds(10))) : 0;
        var before = await RepairedBytesAsync(client);
        await ConfigureAsync(client, lost, "off");
        var spent = Spent();
        var clock = Stopwatch.StartNew();
        await client.AdministerAsync("service", "config", ["repair", "grace=0"]);
        var share = isReplica ? (ulong)size : (ulong)(size / 4 * lostDisks);
        var healed = AwaitBytesAsync(client, before + (share * (ulong)count));
        var busy = hasUser ? await UserP99Async(client, healed) : 0;
        await healed;

        var seconds = clock.Elapsed.TotalSeconds;
        spent = Spent() - spent;
        var made = await RepairedBytesAsync(client) - before;
        var copySeconds = size == SmallFile ? 0 : await CopySecondsAsync(folder, made, bytes);
        await client.AdministerAsync("service", "config", ["repair", "grace=900"]);
        await ConfigureAsync(client, lost, "rw");
        await Parallel.ForAsync(0, count, async (i, cancel) =>
            await client.RemoveAsync($"{directory}/f{i}", cancel: cancel)
        );
        return new Result(made, seconds, spent, copySeconds, calm, busy);

        double Spent() => nodes.All.Sum(node => node.CpuTime.TotalSeconds);
    }

    private static async Task AwaitBytesAsync(EosClient client, ulong bytes)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        using var pace = new PeriodicTimer(PollInterval);
        while (await RepairedBytesAsync(client) < bytes)
            await pace.WaitForNextTickAsync(limit.Token);
    }

    /// <summary>
    /// Uploads and downloads a small file repeatedly until a task ends, and returns the p99 in milliseconds.
    /// </summary>
    private static async Task<double> UserP99Async(EosClient client, Task until)
    {
        const string Path = "/eos/dev/user";
        var bytes = new byte[SmallFile];
        var times = new List<double>();
        do
        {
            var began = Stopwatch.GetTimestamp();
            await client.PutAsync(Path, new MemoryStream(bytes));
            await client.GetAsync(Path, Stream.Null);
            var time = Stopwatch.GetElapsedTime(began);
            await client.RemoveAsync(Path);
            times.Add(time.TotalMilliseconds);
        } while (!until.IsCompleted);

        return times.Order().ElementAt(times.Count * 99 / 100);
    }

    private static async Task ConfigureAsync(EosClient client, uint[] filesystems, string status)
    {
        foreach (var fs in filesystems)
            await client.AdministerAsync("fs", "config", [$"{fs}", $"configstatus={status}"]);
    }

    /// <summary>Returns the number of bytes that the repair service has written.</summary>
    private static async Task<ulong> RepairedBytesAsync(EosClient client) =>
        ulong.Parse(
            (await client.AdministerAsync("service", "status", ["repair"]))
                .Records[0]
                .Pairs.First(pair => pair.Key == "bytes")
                .Value,
            CultureInfo.InvariantCulture
        );

    private static async Task<double> CopySecondsAsync(string folder, ulong length, byte[] bytes)
    {
        var source = Path.Combine(folder, "source");
        await using (var file = File.Create(source))
        {
            while ((ulong)file.Length < length)
                await file.WriteAsync(bytes);
        }

        await ServerProcess.RunAsync("sync", source);
        var clock = Stopwatch.StartNew();
        await ServerProcess.RunAsync("sh", "-c", $"cp --reflink=never {source} {source}.copy && sync {source}.copy");
        var seconds = clock.Elapsed.TotalSeconds;
        File.Delete(source);
        File.Delete(source + ".copy");
        return seconds;
    }

    private sealed record Load(string Layout, int Count, int Size, bool HasUser = false, int LostDisks = 1);

    /// <param name="Spent">The CPU time of all nodes, in seconds.</param>
    private sealed record Result(
        ulong Bytes,
        double Seconds,
        double Spent,
        double CopySeconds,
        double CalmP99,
        double BusyP99,
        double MinioSeconds = 0
    );
}
