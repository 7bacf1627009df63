using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Eos.Benchmarks;

/// <summary>Compares uploads and downloads by s5cmd on a first-day instance with three MinIO nodes.</summary>
internal sealed class FirstDayBench : IBenchmark
{
    private static readonly FileSet[] Sets =
    [
        new(800, 4 << 10),
        new(300, 128 << 10),
        new(100, 1 << 20),
        new(24, 6 << 20),
        new(1, 256 << 20),
    ];

    private enum Direction
    {
        Upload,
        Download,
    }

    public string Name => "first-day";

    public string Purpose => "s5cmd on three nodes with TLS, quota and snapshots, compared with MinIO: [rounds, 5]";

    public async Task Run(string[] args)
    {
        var rounds = args is [] ? Report.Rounds : Testbed.ParseRounds(string.Join(' ', args));
        await using var testbed = new Testbed();
        var buckets = await testbed.GetBucketsAsync();
        foreach (var set in Sets)
            set.Create(testbed.Folder);

        await RunRoundAsync(testbed.Folder, buckets, 0);
        List<Sample> samples = [];
        for (var round = 1; round <= rounds; round++)
            samples.AddRange(await RunRoundAsync(testbed.Folder, buckets, round));
        Print(samples);
    }

    private static async Task<List<Sample>> RunRoundAsync(string folder, TlsBucket[] buckets, int round)
    {
        Console.Error.WriteLine(round == 0 ? "warming up" : $"round {round}");
        var copy = Path.Combine(folder, "downloaded");
        List<Sample> samples = [];
        foreach (var set in Sets)
        foreach (var bucket in buckets)
        {
            var url = $"{TlsBucket.Url}/{round}/{set.Size}";
            await ServerProcess.RunAsync("sync");
            samples.Add(new(set, Direction.Upload, bucket, await MeasureCopyAsync(bucket, set.PathIn(folder), url)));
            samples.Add(new(set, Direction.Download, bucket, await MeasureCopyAsync(bucket, url, copy)));
            await new ExternalCommand("diff").RunAsync(["-rq", set.PathIn(folder), copy]);
            Directory.Delete(copy, recursive: true);
        }
        return samples;
    }

    private static async Task<Usage> MeasureCopyAsync(TlsBucket bucket, string from, string to)
    {
        var before = Usage.Read(bucket.Servers);
        await bucket.CopyAsync(from, to);
        return Usage.Read(bucket.Servers).Since(before);
    }

    private static void Print(List<Sample> samples)
    {
        Report.TableHeader("Files", "Eos upload", "MinIO upload", "Ratio", "Eos download", "MinIO download", "Ratio");
        foreach (var ofSet in samples.GroupBy(sample => sample.Set))
        {
            var cells = ofSet
                .GroupBy(sample => sample.Direction)
                .Select(ofDirection => MediansByBucket(ofDirection, usage => usage.Seconds))
                .SelectMany(seconds => Report.CompareTimes(seconds[0], seconds[1]));
            Report.TableRow([ofSet.Key.Name, .. cells]);
        }

        Report.TableHeader("Files", "Direction", "CPU seconds", "Written to disk", "Sent over the network");
        foreach (var row in samples.GroupBy(sample => (sample.Set, sample.Direction)))
        {
            var bytes = row.Key.Set.Count * row.Key.Set.Size;
            Func<Usage, double>[] columns =
            [
                usage => usage.CpuSeconds,
                usage => usage.DiskBytes / bytes,
                usage => usage.NetworkBytes / bytes,
            ];
            var cells = columns
                .Select(column => MediansByBucket(row, column))
                .Select(pair => $"{pair[0]:f2} ({pair[1]:f2})");
            Report.TableRow([row.Key.Set.Name, $"{row.Key.Direction}", .. cells]);
        }
    }

    private static double[] MediansByBucket(IEnumerable<Sample> samples, Func<Usage, double> figure) =>
        [.. samples.GroupBy(sample => sample.Bucket, sample => figure(sample.Usage)).Select(Report.MedianOf)];

    private sealed record Sample(FileSet Set, Direction Direction, TlsBucket Bucket, Usage Usage);

    private sealed record FileSet(int Count, int Size)
    {
        public string Name => Size < 1 << 20 ? $"{Count} × {Size >> 10} KiB" : $"{Count} × {Size >> 20} MiB";

        public string PathIn(string folder) => Path.Combine(folder, "files", $"{Size}");

        public void Create(string folder)
        {
            Directory.CreateDirectory(PathIn(folder));
            for (var i = 0; i < Count; i++)
                File.WriteAllBytes(Path.Combine(PathIn(folder), $"{i}"), RandomNumberGenerator.GetBytes(Size));
        }
    }

    /// <param name="NetworkBytes">All traffic on the loopback interface, including that of other programs.</param>
    private sealed record Usage(double Seconds, double CpuSeconds, double DiskBytes, double NetworkBytes)
    {
        public static Usage Read(IReadOnlyList<ServerProcess> servers) =>
            new(
                Stopwatch.GetElapsedTime(0).TotalSeconds,
                servers.Sum(server => server.CpuTime.TotalSeconds),
                servers.Sum(server => ReadCounter($"/proc/{server.Id}/io", "write_bytes")),
                ReadCounter("/proc/net/dev", "lo")
            );

        public Usage Since(Usage start) =>
            new(
                Seconds - start.Seconds,
                CpuSeconds - start.CpuSeconds,
                DiskBytes - start.DiskBytes,
                NetworkBytes - start.NetworkBytes
            );

        private static double ReadCounter(string file, string name) =>
            double.Parse(
                Regex.Match(File.ReadAllText(file), $@"\b{name}: *(\d+)").Groups[1].Value,
                CultureInfo.InvariantCulture
            );
    }
}
