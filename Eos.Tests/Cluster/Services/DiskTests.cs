using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests disks that go offline, return outdated or empty, or lose records, and the scanner.</summary>
[Collection(ServicesCollection.Name)]
public sealed class DiskTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Fact]
    public async Task Nothing_is_stored_in_the_mount_point_of_an_unmounted_disk()
    {
        var space = await NewSpaceAsync("plain", 0);
        var fs = (await space.PutAsync("f")).Content.Locations[0];
        var disk = Instance.DiskOf(fs).Folder;
        Directory.Move(disk.Root, disk.Root + ".away");
        Directory.CreateDirectory(disk.Root);

        var refusal = Assert.Throws<Eos.Fst.DiskFault>(() => disk.Begin(new FileId(1), default, 0, ChecksumType.None));
        Assert.Equal(Errno.NoDevice, refusal.Why);
        await SaysAsync($"filesystem {fs} is broken: .* mounted", "health");
        Directory.Delete(disk.Root); // throws unless it is empty
        Directory.Move(disk.Root + ".away", disk.Root);

        await SaysAsync(Healthy, "health");
        await space.VerifyContentsAsync();
    }

    [Theory]
    [InlineData("replica", new[] { 0, 1 })]
    [InlineData("rs:2+1", new[] { 0, 1, 2 })]
    public async Task The_files_of_a_disk_are_rebuilt_after_it_is_replaced_by_an_empty_one(string layout, int[] nodes)
    {
        var space = await NewSpaceAsync(layout, nodes);
        await space.PutManyAsync(3);
        var fs = space.Filesystems[0];
        Directory.Move(Instance.DiskOf(fs).Root, Instance.DiskOf(fs).Root + ".dead");
        Directory.CreateDirectory(Instance.DiskOf(fs).Root);
        await SaysAsync($"eos fs replace {fs}", "health");

        await MustAsync($"fs boot {fs} --replaced");
        await space.WaitForAllCopiesAsync();
    }

    [Fact]
    public async Task Health_is_never_OK_before_the_files_of_a_replaced_disk_are_counted_as_lost()
    {
        var space = await NewSpaceAsync("plain", 0);
        await space.FillAsync(120);
        var fs = space.Filesystems[0];
        Directory.Move(Instance.DiskOf(fs).Root, Instance.DiskOf(fs).Root + ".dead");
        Directory.CreateDirectory(Instance.DiskOf(fs).Root);
        await SaysAsync($"eos fs replace {fs}", "health");

        await MustAsync($"fs boot {fs} --replaced");

        Assert.StartsWith("health: FAIL", await SaysAsync("^health: OK|120 files are lost", "health"));
    }

    [Fact]
    public async Task A_disk_that_returns_with_outdated_replicas_is_brought_up_to_date()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f");
        var fs = space.Filesystems[0];
        var path = space.OnDisk(fs, file);
        var old = new[] { path, path + ".rec" }.ToDictionary(name => name, File.ReadAllBytes);
        await using (var opened = await Instance.Client.OpenAsync(space.PathOf("f"), Eos.Client.OpenIntent.Update))
        {
            await opened.WriteAsync("new"u8.ToArray(), 0);
            await opened.SyncAsync();
        }
        await Eventually.True(
            () => Directory.GetFiles(Path.GetDirectoryName(path)!).Length == 2 && IsNew(),
            "it is folded in"
        );

        var root = Instance.DiskOf(fs).Root;
        Directory.Move(root, root + ".away");
        await SaysAsync($"filesystem {fs} is broken", "health");
        foreach (var (name, bytes) in old)
            await File.WriteAllBytesAsync(name.Replace(root, root + ".away"), bytes);
        Directory.Move(root + ".away", root);

        await Eventually.True(IsNew, "the replica has the change again");

        bool IsNew() => File.ReadAllBytes(path).AsSpan().StartsWith("new"u8);
    }

    [Theory]
    [InlineData("replica", "scaninterval", new[] { 0, 1 })]
    [InlineData("rs:2+1", "scan_rain_interval", new[] { 0, 1, 2 })]
    public async Task The_scanner_finds_damage_in_unread_files_and_triggers_a_repair(
        string layout,
        string key,
        int[] nodes
    )
    {
        var space = await NewSpaceAsync(layout, nodes);
        var file = (await space.PutManyAsync(3))[1];
        var fs = space.Filesystems[0];
        var right = await File.ReadAllBytesAsync(space.OnDisk(fs, file));
        space.Damage(fs, file);

        await SetAsync($"fs config {fs} {key}=", "1", "604800");
        await Eventually.True(() => right.SequenceEqual(File.ReadAllBytes(space.OnDisk(fs, file))), "it is repaired");
        await SaysAsync("stat.fsck.d_cx_diff +:= 1", $"fs status {fs}");
    }

    [Fact]
    public async Task The_lost_record_of_the_only_replica_is_recreated_by_verify_or_by_the_scanner()
    {
        var space = await NewSpaceAsync("plain", 0);
        var files = await space.PutManyAsync(2);
        var fs = space.Filesystems[0];
        await File.WriteAllBytesAsync(space.OnDisk(fs, files[0]) + ".rec", []);
        await MustAsync($"file verify {space.PathOf("f0")} {fs} -commitfmd");
        await Eventually.True(() => HasRecord(0), "the command has made the record");

        File.Delete(space.OnDisk(fs, files[1]) + ".rec");
        await MustAsync($"fs boot {fs} --syncdisk");
        await Eventually.True(() => HasRecord(1), "the scanner has had it made");
        await space.WaitForAllCopiesAsync();

        bool HasRecord(int file) => ((Eos.Fst.IDisk)Instance.DiskOf(fs)).FindRecord(files[file].Id) is not null;
    }
}
