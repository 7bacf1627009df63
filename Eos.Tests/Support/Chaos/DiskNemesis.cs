using System.Globalization;
using System.Text.RegularExpressions;
using Eos.Benchmarks;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>Damages the disks of running nodes directly, and waits until the damage is repaired.</summary>
internal sealed class DiskNemesis(EosClient client, SimulatedHardDisks hardDisks, Random chance) : IDisposable
{
    private const int Megabytes = 200;

    /// <summary>The number of bytes compared to check whether a flipped bit is still present.</summary>
    private const int Window = 16;

    private static readonly DiskSpeed Slow = new(
        SeekMilliseconds: 200,
        SyncMilliseconds: 500,
        BytesPerSecond: 1_000_000
    );

    private readonly List<(FsId Fs, TinyMount Mount)> _disks = [];

    /// <summary>Moves each filesystem of the nodes to its own small disk. Mounting requires root.</summary>
    public async Task MountAsync(EosNodes nodes)
    {
        foreach (var node in nodes.All)
            await node.KillAsync();
        foreach (var node in nodes.All)
        foreach (var folder in Directory.GetDirectories(Path.Combine(node.Data, "fst")))
        {
            // A tmpfs cannot lose only what was not synced.
            var mount = node.Machine is null ? new TinyMount(Megabytes) : TinyMount.Disk(Megabytes);
            _disks.Add((new FsId(uint.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture)), mount));
            TinyMount.Must(TinyMount.Run("cp", "-a", $"{folder}/.", mount.Path));
            Directory.Delete(folder, recursive: true);
            Directory.CreateSymbolicLink(folder, mount.Path);
            hardDisks.Add(mount.Path);
            node.Machine?.AddDisk(mount.Path);
        }

        await nodes.StartAsync([.. Enumerable.Range(0, nodes.All.Count)]);
    }

    public async Task FillAsync(Func<Task> meanwhile)
    {
        var filler = _disks[chance.Next(_disks.Count)].Mount.Fill();
        await meanwhile();
        File.Delete(filler);
    }

    /// <param name="hold">Lets the fault with the given description last.</param>
    public async Task SlowDownAsync(Func<string, Task> hold)
    {
        var index = chance.Next(_disks.Count);
        hardDisks.All[index].Set(Slow);
        await hold($"filesystem {_disks[index].Fs} is slow");
        hardDisks.All[index].Set(DiskSpeed.Unlimited);
    }

    /// <inheritdoc cref="SlowDownAsync"/>
    public async Task BreakAsync(DiskCondition condition, Func<string, Task> hold)
    {
        var index = chance.Next(_disks.Count);
        hardDisks.All[index].Set(condition);
        await hold($"filesystem {_disks[index].Fs} is {condition}".ToLowerInvariant());
        hardDisks.All[index].Set(DiskCondition.Working);
    }

    public FsId ChooseDisk() => _disks[chance.Next(_disks.Count)].Fs;

    public Task EmptyAsync(FsId fs) => HarmAsync(fs, oneOf: 1, path =>
        {
            File.Delete(path);
            return () => File.Exists(path);
        });

    public Task CutAsync() => HarmAsync(ChooseDisk(), oneOf: 4, path =>
        {
            new FileStream(path, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();
            return () => new FileInfo(path) is { Exists: true, Length: > 0 };
        });

    public Task FlipAsync() => HarmAsync(ChooseDisk(), oneOf: 4, path =>
        {
            using var copy = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            var at = chance.Next((int)RandomAccess.GetLength(copy) - Window);
            var damaged = new byte[Window];
            RandomAccess.Read(copy, damaged, at);
            damaged[0] ^= (byte)(1 << chance.Next(8));
            RandomAccess.Write(copy, damaged.AsSpan(0, 1), at);
            return () => !File.ReadAllBytes(path).AsSpan(at).StartsWith(damaged);
        });

    /// <summary>Corrupts one byte of every packed item on one disk, and waits for the repairs.</summary>
    public async Task FlipItemsAsync()
    {
        var (fs, mount) = _disks[chance.Next(_disks.Count)];
        var harmed = new Dictionary<FileId, (int At, byte[] Bytes)>();
        try
        {
            var disk = DiskInspector.Of(mount.Path);
            var kept = disk.Survey().SelectMany(folder => folder.Kept).ToList();
            foreach (var item in kept.Where(copy => copy.Size > 0 && disk.Locate(copy.File) is not null))
            {
                var at = chance.Next((int)item.Size);
                DiskInspector.Damage(disk, item.File, at);
                // Only the bytes at the damage count, as an update of another block repairs nothing.
                if (DiskInspector.BytesOf(disk, item.File) is { } bytes)
                    harmed[item.File] = (at, [.. bytes.Skip(at).Take(Window)]);
            }
        }
        catch (IOException)
        {
            // A pack was compacted concurrently; the items damaged so far are enough.
        }

        Console.WriteLine($"  {harmed.Count} items on filesystem {fs}");
        foreach (var (file, damaged) in harmed)
            await Eventually.Is(
                async () =>
                    !await IsLocationAsync(fs, $"{file}")
                    || (
                        DiskInspector.BytesOf(mount.Path, file) is { } now
                        && !now.Skip(damaged.At).Take(Window).SequenceEqual(damaged.Bytes)
                    ),
                done => done,
                $"the item of {file} is made again"
            );
    }

    public void Dispose() => _disks.ForEach(disk => disk.Mount.Dispose());

    /// <param name="harm">Damages one copy and returns a check for whether it has been repaired.</param>
    private async Task HarmAsync(FsId fs, int oneOf, Func<string, Func<bool>> harm)
    {
        var mount = _disks.Single(disk => disk.Fs == fs).Mount;
        var harmed = new Dictionary<string, Func<bool>>();
        foreach (var path in mount.Files().Select(name => Path.Combine(mount.Path, name)))
        {
            try
            {
                if (Regex.IsMatch(path, "/[0-9a-f]{8}/[0-9a-f]{8,}$") && chance.Next(oneOf) == 0)
                    harmed[path] = harm(path);
            }
            catch (IOException)
            {
                // A user removed the copy, or its server has it open. Skip it.
            }
        }

        Console.WriteLine($"  {harmed.Count} copies on filesystem {fs}");
        foreach (var (path, isRepaired) in harmed)
            await Eventually.Is(
                async () => !await IsLocationAsync(fs, path) || isRepaired(),
                done => done,
                $"{path} is made again"
            );
    }

    private async Task<bool> IsLocationAsync(FsId fs, string path)
    {
        try
        {
            var info = (GatewayProtocol.FileInformation)await client.InfoAsync($"fxid:{Path.GetFileName(path)}");
            return info.File.Content.Locations.Contains(fs);
        }
        catch (EosException gone) when (gone.Why == Errno.NoEntry)
        {
            return false;
        }
    }
}
