using System.Diagnostics;
using static Eos.Benchmarks.HardDiskSite;

namespace Eos.Benchmarks;

/// <summary>Measures what clients see of busy and hanging disks, and of each other.</summary>
internal sealed class ClientRows(HardDiskSite site, int rounds)
{
    private const int ManyReaders = 200;
    private const int FewReaders = 6;
    private const int Creates = 2000;
    private const int ShortRead = 256 << 10;

    private static readonly TimeSpan SuspicionTimeout = TimeSpan.FromMinutes(1);

    public async Task ReadersAsync()
    {
        var lostBefore = site.CountLostSessions();
        var load = StartReadFlood();
        await Task.Delay(Round);
        var rate = await MeasureRateAsync(rounds, () => (double)load.Succeeded * FileSize);
        await load.StopAsync();
        Report.TableRow([
            "200 readers on one node",
            $"{load.Failed} errors, {site.CountLostSessions() - lostBefore} lost sessions, {rate / 1e6:f1} MB/s",
            "no error, no lost session",
        ]);
    }

    public async Task HangAsync()
    {
        Task<ClientLoad> ReadDuringAsync(Task task) => site.StartReaders(FewReaders, ShortRead).StopAfterAsync(task);

        var healthy = await RepeatAsync(() => ReadDuringAsync(Task.Delay(Round)));
        var disk = site.Disks[0];
        disk.Set(DiskCondition.Hanging);
        var suspicion = WaitForSuspicionAsync(disk);
        var unnoticed = await ReadDuringAsync(suspicion);
        var noticed = await RepeatAsync(() => ReadDuringAsync(Task.Delay(Round)));
        disk.Set(DiskCondition.Working);

        var failed = unnoticed.Failed + noticed.Sum(load => load.Failed);
        Report.TableRow(["One disk of twelve hangs", $"{failed} failed reads, {await suspicion}", "no failed read"]);
        PrintSlowdown("p99 of reads once it is suspect", healthy, noticed, Percentile99, "3 times");
    }

    public async Task CreateFloodAsync()
    {
        ClientLoad StartHeads() => new(1, random => site.Bob.HeadAsync(0, ChooseFile(random)));

        // Connections are opened beforehand and in steps, so that the floods do not measure TLS handshakes.
        for (var connections = Creates / 8; connections <= Creates; connections += Creates / 8)
            await new ClientLoad(connections, random => site.Ann.HeadAsync(0, ChooseFile(random))).StopAsync();

        var baseline = await RepeatAsync(() => StartHeads().StopAfterAsync(Task.Delay(Round / 4)));
        var flooded = await RepeatAsync(() => StartHeads().StopAfterAsync(CreateFilesAsync()));
        PrintSlowdown("A second user's HEAD during 2,000 creates", baseline, flooded, Enumerable.Average, "5 times");
    }

    public async Task ReadFloodAsync()
    {
        ClientLoad StartReads() => new(1, random => site.Bob.ReadAsync(0, ChooseFile(random), FileSize));

        var baseline = await RepeatAsync(() => StartReads().StopAfterAsync(Task.Delay(Round / 4)));
        var flood = StartReadFlood();
        await Task.Delay(Round);
        var flooded = await RepeatAsync(() => StartReads().StopAfterAsync(Task.Delay(Round)));
        site.Set(DiskSpeed.Unlimited);
        await flood.StopAsync();
        PrintSlowdown("A second user's read during 200 reads", baseline, flooded, Enumerable.Average, "5 times");
    }

    public async Task ScanAsync()
    {
        var before = site.Disks.Sum(disk => disk.BytesRead);
        double BytesRead() => site.Disks.Sum(disk => disk.BytesRead) - before;

        // A disk cannot tell a scan from a client, so first measure what the clients alone read.
        var alone = await site.StartReaders(FewReaders, ShortRead).StopAfterAsync(Task.Delay(Round));
        var bytesPerRequest = BytesRead() / alone.Succeeded;
        var load = site.StartReaders(FewReaders, ShortRead);
        double Scanned() => BytesRead() - ((alone.Succeeded + load.Succeeded) * bytesPerRequest);

        await site.SetScanIntervalAsync(1);
        await ServerProcess.UntilAsync(() => Task.FromResult(Scanned() > 2 * DiskCount * FileSize), "the scans");
        var share = await MeasureRateAsync(rounds, Scanned) / (DiskCount * Speed.BytesPerSecond);

        // A scanner finishes its current page of files, which must not run into the next row.
        site.Set(DiskSpeed.Unlimited);
        await load.StopAsync();
        await site.SetScanIntervalAsync(0);
        await ServerProcess.UntilAsync(async () => await MeasureRateAsync(1, BytesRead) < ShortRead, "idle disks");
        Report.TableRow(["Scans while clients read", $"{share:p0}", "at most 25 %"]);
    }

    private static double Percentile99(IReadOnlyCollection<double> values) =>
        values.Order().ElementAt(values.Count * 99 / 100);

    private static void PrintSlowdown(
        string title,
        List<ClientLoad> baseline,
        List<ClientLoad> disturbed,
        Func<IReadOnlyCollection<double>, double> statistic,
        string limit
    )
    {
        var before = Report.MedianOf(baseline.Select(load => statistic(load.Latencies)));
        var after = Report.MedianOf(disturbed.Select(load => statistic(load.Latencies)));
        var failed = baseline.Concat(disturbed).Sum(load => load.Failed);
        var errors = failed > 0 ? $", {failed} errors" : "";
        Report.TableRow([
            title,
            $"{after / before:f1} times ({after:f1} and {before:f1} ms){errors}",
            $"at most {limit}",
        ]);
    }

    private ClientLoad StartReadFlood() =>
        new(ManyReaders, random => site.Ann.ReadAsync(0, ChooseFile(random), FileSize));

    private Task CreateFilesAsync() =>
        new ClientLoad(Creates, _ => site.Ann.PutAsync(0, $"{Guid.NewGuid()}", [])).StopAsync();

    private async Task<string> WaitForSuspicionAsync(SimulatedHardDisks.Disk disk)
    {
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < SuspicionTimeout)
        {
            if (await site.ReadStatusAsync(disk, "stat.suspect") is not ("" or "no"))
                return $"suspect after {clock.Elapsed.TotalSeconds:f0} s";
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
        return $"not suspect within {SuspicionTimeout.TotalSeconds} s";
    }

    private async Task<List<ClientLoad>> RepeatAsync(Func<Task<ClientLoad>> round)
    {
        List<ClientLoad> results = [];
        while (results.Count < rounds)
            results.Add(await round());
        return results;
    }
}
