using System.Text.RegularExpressions;
using static Eos.Benchmarks.HardDiskSite;

namespace Eos.Benchmarks;

/// <summary>Measures how fast the replicas of an additional disk are rebuilt after it is declared dead.</summary>
internal sealed class RebuildRows(HardDiskSite site, int rounds)
{
    private const int ReplicaSize = 4 << 20;

    private double? _idleRate;

    public async Task IdleAsync() => Print("Rebuild, idle", await GetIdleRateAsync(), "70 %");

    public async Task LoadedAsync() =>
        Print("Rebuild under full client load", await MeasureAsync(DiskCount, readers: 4 * DiskCount), "25 %");

    public async Task ScalingAsync()
    {
        var ofAll = await GetIdleRateAsync();
        List<string> unused = [];
        foreach (var disk in site.Disks.Skip(DiskCount / 2))
            unused.Add(await site.ReadStatusAsync(disk, "id"));

        await Task.WhenAll(unused.Select(id => site.RunAsync("fs", "config", id, "configstatus=ro")));
        var ofHalf = await MeasureAsync(DiskCount / 2, readers: 0);
        await Task.WhenAll(unused.Select(id => site.RunAsync("fs", "config", id, "configstatus=rw")));
        Report.TableRow([
            "Rebuild with twice the disks",
            $"{ofAll / ofHalf:f2} times ({ofAll / 1e6:f1} and {ofHalf / 1e6:f1} MB/s)",
            "1.7 times",
        ]);
    }

    /// <summary>Each byte is read from one disk and written to another.</summary>
    private static double MaxRate(int disks) => disks * Speed.BytesPerSecond / 2.0;

    private static void Print(string title, double rate, string aim) =>
        Report.TableRow([title, $"{rate / MaxRate(DiskCount):p0} ({rate / 1e6:f1} MB/s)", aim]);

    private async Task<double> GetIdleRateAsync() => _idleRate ??= await MeasureAsync(DiskCount, readers: 0);

    private async Task<double> MeasureAsync(int disks, int readers)
    {
        // Even at the max rate, work remains after the last round.
        var files = (int)(MaxRate(disks) * (rounds + 2) * Round.TotalSeconds / ReplicaSize);
        var dead = await FillNewDiskAsync(files);
        var before = site.Disks.Sum(disk => disk.BytesWritten);
        double Written() => site.Disks.Sum(disk => disk.BytesWritten) - before;

        site.Set(Speed);
        var load = site.StartReaders(readers, FileSize);
        await site.RunAsync("fs", "config", dead, "configstatus=draindead");
        await ServerProcess.UntilAsync(() => Task.FromResult(Written() > 2 * ReplicaSize), "the rebuild to start");
        var writeRate = await MeasureRateAsync(rounds, Written);

        site.Set(DiskSpeed.Unlimited);
        await load.StopAsync();
        await ServerProcess.UntilAsync(async () => await CountFilesAsync(dead) == 0, "the rebuild to finish");

        // Records and abandoned copies are writes too, but not progress.
        var usefulShare = (double)files * ReplicaSize / Written();
        Console.Error.WriteLine($"  {files} files rebuilt on {disks} disks; {usefulShare:p0} of the writes were data");
        return writeRate * usefulShare;
    }

    private async Task<string> FillNewDiskAsync(int files)
    {
        site.Set(DiskSpeed.Unlimited);
        var id = await site.AddDiskAsync();

        // This policy stores one replica of each file at the geotag, which only the new disk has.
        await site.RunAsync("fs", "config", id, "forcegeotag=apart");
        await site.RunAsync("attr", "set", "sys.forced.placementpolicy=hybrid:apart", FirstDayNodes.Home);
        await WaitForConfigurationAsync();
        await site.Ann.StoreAsync($"rebuild{id}-", files, ReplicaSize);
        await site.RunAsync("attr", "rm", "sys.forced.placementpolicy", FirstDayNodes.Home);

        var stored = await CountFilesAsync(id);
        return stored == files ? id : throw new InvalidOperationException($"disk {id} has {stored} of {files} files");
    }

    private async Task<int> CountFilesAsync(string id) =>
        Regex.Count(await site.RunAsync("fs", "dumpmd", id, "--path"), "/rebuild");
}
