using System.Text.RegularExpressions;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Checks that services treat pack items like ordinary replica files.</summary>
public sealed class PackServiceTests(ServiceInstance instance) : ServiceTest(instance), IClassFixture<ServiceInstance>
{
    [Theory]
    [InlineData("replica", "scaninterval", new[] { 0, 1 })]
    [InlineData("rs:2+1", "scan_rain_interval", new[] { 0, 1, 2 })]
    public async Task Damaged_items_are_repaired_by_readers_and_by_the_scanner(string layout, string key, int[] nodes)
    {
        var space = await NewPackedSpaceAsync(layout, nodes);
        var files = await space.PutManyAsync(4);
        var disk = Instance.DiskOf(space.Filesystems[0]);
        var right = files.Select(file => BytesOf(file)).ToList();
        DiskInspector.Damage(disk, files[1].Id, 100);
        await space.VerifyContentsAsync();
        DiskInspector.Damage(disk, files[2].Id, -1);
        DiskInspector.Damage(disk, files[3].Id, 100);

        await SetAsync($"fs config {space.Filesystems[0]} {key}=", "1", "604800");
        await Eventually.True(
            () =>
                files
                    .Zip(right)
                    .All(file => DiskInspector.BytesOf(disk.Root, file.First.Id)?.SequenceEqual(file.Second) == true),
            "all are repaired"
        );
        Assert.All(files, file => Assert.NotNull(disk.Locate(file.Id)));

        byte[] BytesOf(Api.FileRecord file)
        {
            using var stored = disk.Open(file.Id, file.Open);
            var bytes = new byte[stored.Length];
            stored.Read(bytes, 0);
            return bytes;
        }
    }

    [Fact]
    public async Task A_drain_moves_all_items_into_packs_on_other_disks()
    {
        var space = await NewPackedSpaceAsync("replica", 0, 1, 2);
        var fs = (await space.PutManyAsync(20))[0].Content.Locations[0];
        await MustAsync($"fs config {fs} configstatus=drain");

        await space.WaitForAllCopiesAsync(fs);
        Assert.All(await space.RecordsAsync(), file =>
            Assert.All(file.Content.Locations, place => Assert.NotNull(Instance.DiskOf(place).Locate(file.Id)))
        );
        await Eventually.True(() => !Instance.DiskOf(fs).Survey().Any(), "the drained disk has nothing");
    }

    [Fact]
    public async Task Small_files_are_drained_in_batches_that_share_commits_and_syncs()
    {
        const int Files = 320;
        var space = await NewPackedSpaceAsync("plain", 0);
        var fs = space.Filesystems[0];
        await space.FillAsync(Files);
        await space.AddAsync(0, [1]);
        await MustAsync($"space config {space.Name} space.drainer.fs.ntx=4");

        var start = await Instance.LastCommitAsync();
        var earlierSyncs = Syncs();
        var begun = SystemClock.Instance.Now;
        await MustAsync($"fs config {fs} configstatus=drain");
        await SaysAsync("configstatus=empty", $"fs ls -m {space.Name}");
        var syncs = Syncs() - earlierSyncs;
        var entries = await Instance.CountJobCommitsAsync(space.Directory, start);

        // Unbatched, a file takes 1.5 entries and 1.9 syncs. On a slow machine, fewer files share a batch.
        var max = Math.Min(Files, (Files / 3) + (int)(20 * (SystemClock.Instance.Now - begun).TotalSeconds));
        Assert.InRange(entries, 1, max);
        Assert.InRange(syncs, 1, max);
        await space.WaitForAllCopiesAsync(fs);

        int Syncs() => space.Filesystems.Sum(one => Instance.VolumeOf(one).SyncsOfPacks);
    }

    [Theory]
    [InlineData("replica", 2)]
    [InlineData("rs:2+1", 3)]
    public async Task The_full_path_of_an_item_gives_its_pack_file_and_offset(string layout, int copies)
    {
        var space = await NewPackedSpaceAsync(layout, 0, 1, 2);
        var file = await space.PutAsync("f");
        var places = Regex.Matches(
            await MustAsync($"fileinfo {space.PathOf("f")} -m --fullpath"),
            @"fsid=(\d+) fullpath=(\S+)@(\d+)"
        );

        Assert.Equal(copies, places.Count);
        foreach (var place in places.Select(match => match.Groups))
        {
            using var stored = Instance.DiskOf(new FsId(uint.Parse(place[1].Value))).Open(file.Id, file.Open);
            var right = new byte[stored.Length];
            stored.Read(right, 0);
            using var pack = File.OpenHandle(place[2].Value, share: FileShare.ReadWrite);
            var found = new byte[right.Length];
            RandomAccess.Read(pack, found, long.Parse(place[3].Value));
            Assert.Equal(right, found);
        }
    }

    [Theory]
    [InlineData("replica", "rs:2+2")]
    [InlineData("rs:2+2", "replica:2")]
    public async Task Items_can_be_converted_and_updated_in_place(string layout, string other)
    {
        var space = await NewPackedSpaceAsync(layout, 0, 1, 2, 3);
        await space.PutAsync("f");
        await SetAsync("convert config set status=", "on", "off");
        await MustAsync($"file convert --sync {space.PathOf("f")} {other}");
        await space.WaitForAllCopiesAsync();

        await using (var file = await Instance.Client.OpenAsync(space.PathOf("f"), OpenIntent.Update))
        {
            await file.WriteAsync(new byte[] { 1, 2 }, 4999);
            await file.SyncAsync();
        }
        var read = new MemoryStream();
        await Instance.Client.GetAsync(space.PathOf("f"), read);
        Assert.Equal([.. HttpFiles.Bytes(1, 5000)[..4999], 1, 2], read.ToArray());
    }
}
