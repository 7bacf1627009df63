using System.Text.RegularExpressions;
using Eos.Benchmarks;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Reads from the first of three nodes, which has the disks 1, 101 and 201, while some of them hang.</summary>
public sealed class HangingDiskTests
{
    /// <summary>Twice the duration of a node's session.</summary>
    private static readonly TimeSpan HangTime = TimeSpan.FromSeconds(10);

    private static readonly byte[] Contents = HttpFiles.Bytes(1, 300_000);

    [CompilerFact]
    public async Task Many_readers_of_hung_disks_leave_the_other_disk_and_the_session_of_their_node_working()
    {
        using var disks = await SimulatedHardDisks.CreateAsync();
        await using var nodes = await StartAsync(disks);
        using var http = TestUser.LogIn(OwnHttp.Client($"http://{nodes[0].Status.Dav}"));
        await CreateFolderAsync(nodes, "single", "sys.forced.nstripes=1");
        string[] blocked = [await StoreOnAsync(nodes, "single", 1), await StoreOnAsync(nodes, "single", 101)];
        var readable = await StoreOnAsync(nodes, "single", 201);

        List<SimulatedHardDisks.Disk> hung = [Hang(disks, nodes, 1), Hang(disks, nodes, 101)];
        var readers = Enumerable.Range(0, 200).Select(i => http.GetByteArrayAsync(blocked[i % 2])).ToList();
        await Eventually.True(() => hung.All(disk => disk.FaultedCalls > 0), "reads reach both disks");
        await Eventually.Stays(
            async () => (await http.GetByteArrayAsync(readable).WaitAsync(2 * HangTime)).SequenceEqual(Contents),
            HangTime,
            "the other disk returned wrong bytes"
        );
        Assert.DoesNotContain(readers, reader => reader.IsCompletedSuccessfully);

        hung.ForEach(disk => disk.Set(DiskCondition.Working));
        Assert.All(await Task.WhenAll(readers), read => Assert.True(read.SequenceEqual(Contents)));
        Assert.All(nodes.All, node => Assert.DoesNotMatch("session of .* is lost|downing ", node.LastLines(10_000)));
    }

    [CompilerFact]
    public async Task Replicated_and_erasure_coded_files_are_read_while_one_of_their_disks_hangs()
    {
        using var disks = await SimulatedHardDisks.CreateAsync();
        await using var nodes = await StartAsync(disks);
        using var http = TestUser.LogIn(OwnHttp.Client($"http://{nodes[0].Status.Dav}"));
        List<string> paths = [];
        foreach (var layout in (string[])["replica", "raid6"])
        {
            await CreateFolderAsync(nodes, layout, $"default={layout}");
            paths.Add(await StoreOnAsync(nodes, layout, 1));
        }

        var disk = Hang(disks, nodes, 1);
        var reads = await Task.WhenAll(paths.Select(http.GetByteArrayAsync)).WaitAsync(2 * HangTime);

        Assert.All(reads, read => Assert.True(read.SequenceEqual(Contents)));
        Assert.NotEqual(0, disk.FaultedCalls);
        await Eventually.Is(
            () => nodes.CliAsync("health"),
            health => Regex.IsMatch(health.Output, @"filesystem 1\b.* suspect"),
            "health names the disk"
        );
        disk.Set(DiskCondition.Working);
    }

    private static Task<EosNodes> StartAsync(SimulatedHardDisks disks) =>
        EosNodes.StartedAsync(3, _ => disks.Environment, "--set", "eos.fst.filesystems=3");

    private static SimulatedHardDisks.Disk Hang(SimulatedHardDisks disks, EosNodes nodes, int id)
    {
        var disk = disks.Add($"{nodes[0].Data}/fst/{id}");
        disk.Set(DiskCondition.Hanging);
        return disk;
    }

    private static async Task CreateFolderAsync(EosNodes nodes, string name, string attribute)
    {
        await Eventually.Is(
            () => nodes.CliAsync("fs", "ls"),
            listing => Regex.Count(listing.Output, "booted.*online") == 9,
            "all disks are online"
        );
        foreach (var command in (string[])["mkdir", "chmod 777", $"attr set {attribute}"])
            Assert.Equal(0, (await nodes.CliAsync([.. command.Split(' '), $"/eos/dev/{name}"])).Code);
    }

    /// <summary>Stores files until one has its first replica or stripe on the disk, and returns its path.</summary>
    private static async Task<string> StoreOnAsync(EosNodes nodes, string folder, int id)
    {
        using var http = new HttpFiles();
        var path = "";
        await Eventually.Is(
            async () =>
            {
                path = $"/eos/dev/{folder}/{Guid.NewGuid()}";
                await http.PutAsync(nodes[0].Status.Http, path, Contents);
                return await nodes.CliAsync("fileinfo", "-m", path);
            },
            info => Regex.Match(info.Output, @" fsid=(\d+)").Groups[1].Value == $"{id}",
            $"a file begins on disk {id}"
        );
        return path;
    }
}
