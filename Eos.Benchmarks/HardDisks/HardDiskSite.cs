using System.Diagnostics;
using System.Text.RegularExpressions;
using Disk = Eos.Benchmarks.SimulatedHardDisks.Disk;

namespace Eos.Benchmarks;

/// <summary>A first-day instance with four simulated disks on each node, and two users with files.</summary>
internal sealed class HardDiskSite : IAsyncDisposable
{
    public const int DiskCount = 12;
    public const int FileSize = 1 << 20;

    /// <summary>The transfer rate is low, so that two cores can keep all disks busy.</summary>
    public static readonly DiskSpeed Speed = new(SeekMilliseconds: 8, SyncMilliseconds: 15, BytesPerSecond: 4_000_000);

    public static readonly TimeSpan Round = TimeSpan.FromSeconds(4);

    private const int FilesPerUser = 96;

    private readonly string _folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
    private readonly SimulatedHardDisks _disks;
    private readonly FirstDayNodes _nodes;
    private readonly Dictionary<string, DavUser> _users = [];

    public HardDiskSite(SimulatedHardDisks disks)
    {
        _disks = disks;
        for (var i = 0; i < DiskCount; i++)
            CreateDisk();
        _nodes = new FirstDayNodes(_folder)
        {
            Disks = [.. disks.All.Select(disk => disk.Root)],
            NodeVariables = [.. disks.Environment.Select(variable => $"{variable.Name}={variable.Value}")],
        };
    }

    public DavUser Ann => _users["ann"];

    public DavUser Bob => _users["bob"];

    /// <summary>The twelve permanent disks. Neighbors in this list are on different nodes.</summary>
    public IReadOnlyList<Disk> Disks => [.. _disks.All.Take(DiskCount)];

    public static string ChooseFile(Random random) => $"file{random.Next(FilesPerUser)}";

    /// <summary>Returns the median growth per second of a counter over consecutive rounds.</summary>
    public static async Task<double> MeasureRateAsync(int rounds, Func<double> counter)
    {
        List<double> rates = [];
        while (rates.Count < rounds)
        {
            var clock = Stopwatch.StartNew();
            var before = counter();
            await Task.Delay(Round);
            rates.Add((counter() - before) / clock.Elapsed.TotalSeconds);
        }
        return Report.MedianOf(rates);
    }

    public async Task StartAsync()
    {
        await _nodes.StartAsync();
        await SetScanIntervalAsync(0);
        await RunAsync("user", "add", "bob");
        foreach (var name in (string[])["ann", "bob"])
        {
            var password = await RunAsync("password", "new", "bench", "--user", name);
            _users[name] = new DavUser(_nodes, name, password.Trim());
        }

        await WaitForConfigurationAsync();
        foreach (var user in _users.Values)
            await user.StoreAsync("file", FilesPerUser, FileSize);
        await StartReaders(6, FileSize).StopAfterAsync(Task.Delay(Round));
    }

    /// <summary>Gives all nodes the time to apply a change of the configuration.</summary>
    public static Task WaitForConfigurationAsync() => Task.Delay(TimeSpan.FromSeconds(2));

    /// <summary>Runs an <c>eos</c> command as root.</summary>
    public Task<string> RunAsync(params string[] arguments) => _nodes.Admin.RunAsync(arguments);

    public Task SetScanIntervalAsync(int seconds) =>
        RunAsync("space", "config", "default", $"space.scaninterval={seconds}");

    public void Set(DiskSpeed speed)
    {
        foreach (var disk in Disks)
            disk.Set(speed);
    }

    /// <summary>Starts readers of Ann's files, who use all nodes.</summary>
    public ClientLoad StartReaders(int count, int length) =>
        new(count, random => Ann.ReadAsync(random.Next(FirstDayNodes.Count), ChooseFile(random), length));

    /// <summary>Adds a disk to the first node and returns its id.</summary>
    public async Task<string> AddDiskAsync()
    {
        var disk = CreateDisk();
        await RunAsync("fs", "add", "node1", disk.Root);
        await ServerProcess.UntilAsync(async () => await ReadStatusAsync(disk, "stat.active") == "online", disk.Root);
        return await ReadStatusAsync(disk, "id");
    }

    /// <summary>Returns a value of <c>eos fs ls -m</c>, or an empty string if it is missing.</summary>
    public async Task<string> ReadStatusAsync(Disk disk, string key)
    {
        var line = Regex.Match(await RunAsync("fs", "ls", "-m"), $@".*={Regex.Escape(disk.Root)}\b.*").Value;
        return Regex.Match(line, $@"(?:^| ){Regex.Escape(key)}=(\S+)").Groups[1].Value;
    }

    public int CountLostSessions() =>
        Directory
            .GetFiles(_folder, "node*.log")
            .Sum(log => Regex.Count(File.ReadAllText(log), "session of .* is lost"));

    public async ValueTask DisposeAsync()
    {
        foreach (var user in _users.Values)
            user.Dispose();
        await _nodes.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private Disk CreateDisk() => _disks.Add(Directory.CreateDirectory($"{_folder}/disk{_disks.All.Count}").FullName);
}
