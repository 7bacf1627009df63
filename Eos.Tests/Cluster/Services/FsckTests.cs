using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests what fsck reports and repairs.</summary>
public sealed class FsckTests(ServiceInstance instance) : ServiceTest(instance), IClassFixture<ServiceInstance>
{
    [Fact]
    public async Task Fsck_reports_a_replica_that_has_grown_and_repairs_it_once_repair_is_enabled()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f");
        await AssertFailsAsync(Errno.Invalid, "repair requires collection", "fsck config repair on");
        await SetAsync("service config repair status=", "off", "on");
        await File.AppendAllTextAsync(space.OnDisk(file.Content.Locations[0], file), "x");
        await CollectAsync();

        await SaysAsync($"tag=\"d_mem_sz_diff\" count=1 fxid={file.Id}", "fsck report -i");
        Assert.Contains("\nd_mem_sz_diff=1\n", await MustAsync("fsck stat -m"));
        await MustAsync("fsck config repair on");
        await SaysAsync("^$", "fsck report");
        await space.WaitForAllCopiesAsync();
    }

    [Fact]
    public async Task An_explicit_repair_reads_all_bytes_and_fixes_undetected_damage()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f");
        var right = await File.ReadAllBytesAsync(space.OnDisk(file.Content.Locations[1], file));
        space.Damage(file.Content.Locations[1], file);

        Assert.Contains("repair successful", await MustAsync($"fsck repair --fxid {file.Id}"));
        Assert.Equal(right, await File.ReadAllBytesAsync(space.OnDisk(file.Content.Locations[1], file)));
    }

    [Fact]
    public async Task An_unregistered_copy_is_attached_if_its_file_lacks_one_and_deleted_otherwise()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        await SetAsync("service config repair status=", "off", "on");
        var lacking = await space.PutAsync("lacking");
        var whole = await space.PutAsync("whole");
        await MustAsync($"file drop -f {space.PathOf("lacking")} {lacking.Content.Locations[0]}");
        var surplus = CopyAside(space, whole);
        await CollectAsync();

        await SaysAsync($"tag=\"unreg_n\" count=2 fxid={lacking.Id},{whole.Id}", "fsck report -i");
        await SetAsync("fsck config repair-category ", "unreg_n", "all");
        await MustAsync("fsck config repair on");
        await SaysAsync("^$", "fsck report --error unreg_n");
        Assert.Equal(lacking.Content.Locations.Order(), (await space.RecordAsync("lacking")).Content.Locations.Order());
        await Eventually.True(() => !File.Exists(surplus), "the surplus copy is deleted");
        await space.WaitForAllCopiesAsync();
    }

    [Fact]
    public async Task An_unregistered_copy_is_kept_while_a_registered_one_is_damaged()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        var file = await space.PutAsync("f");
        var only = CopyAside(space, file);
        space.Damage(file.Content.Locations[0], file);
        await CollectAsync();
        await MustAsync("fsck config repair on");

        await SaysAsync("is kept: the file lacks good copies", "service status fsck");
        Assert.True(File.Exists(only));
    }

    [Theory]
    [InlineData("rw", "rw")]
    [InlineData("drain", "empty")]
    public async Task An_orphan_is_listed_until_a_command_deletes_it(string status, string result)
    {
        var space = await NewSpaceAsync("plain", 0);
        var file = await space.PutAsync("f");
        var path = space.OnDisk(space.Filesystems[0], file);
        var saved = new[] { path, path + ".rec" }.ToDictionary(name => name, File.ReadAllBytes);
        await MustAsync($"rm {space.PathOf("f")}");
        await Eventually.Is(
            () => Instance.RunAsync($"fileinfo fxid:{file.Id}"),
            said => said.Code != 0,
            "it is deleted"
        );
        foreach (var (name, bytes) in saved)
            await File.WriteAllBytesAsync(name, bytes);
        await CollectAsync();
        await MustAsync("fsck config repair on");

        await SaysAsync($"fsid={space.Filesystems[0]} tag=\"orphans_n\" count=1 fxid={file.Id}", "fsck report -a -i");
        await MustAsync($"fs config {space.Filesystems[0]} configstatus={status}");
        await SaysAsync($"configstatus={result}", $"fs ls -m {space.Name}");
        Assert.Contains("of 0 orphans", await MustAsync("fsck clean_orphans --fsid 9999"));
        Assert.True(File.Exists(path));
        Assert.Contains("of 1 orphans\ninfo: 'eos service queue fsck'", await MustAsync("fsck clean_orphans"));
        await SaysAsync("^$", "fsck report --error orphans_n");
        Assert.False(File.Exists(path));
    }

    [Fact]
    public async Task Only_best_effort_repair_adopts_the_largest_replica_when_none_is_intact()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f");
        var paths = file.Content.Locations.Select(fs => space.OnDisk(fs, file)).ToList();
        var bytes = await File.ReadAllBytesAsync(paths[0]);
        await File.WriteAllBytesAsync(paths[0], bytes[..1000]);
        await File.WriteAllBytesAsync(paths[1], bytes[..3000]);
        await CollectAsync();
        await MustAsync("fsck config repair on");
        await SaysAsync($"lost .*{space.PathOf("f")}", "health files");
        await AssertFailsAsync(Errno.InputOutput, "", $"fsck repair --fxid {file.Id}");
        Assert.Equal(5000ul, (await space.RecordAsync("f")).Content.Size);

        await SetAsync("fsck config best-effort ", "on", "off");
        await SaysAsync("^$", "fsck report");
        var read = new MemoryStream();
        await Instance.Client.GetAsync(space.PathOf("f"), read);
        Assert.Equal(bytes[..3000], read.ToArray());
        Assert.Equal(bytes[..3000], await File.ReadAllBytesAsync(paths[0]));
    }

    /// <summary>Copies a replica to the filesystem that has none, without registering it.</summary>
    private static string CopyAside(TestSpace space, FileRecord file)
    {
        var from = space.OnDisk(file.Content.Locations[0], file);
        var to = space.OnDisk(space.Filesystems.Except(file.Content.Locations).Single(), file);
        Directory.CreateDirectory(Path.GetDirectoryName(to)!);
        File.Copy(from, to);
        File.Copy(from + ".rec", to + ".rec");
        return to;
    }

    private async Task CollectAsync()
    {
        await MustAsync("fsck config collect-interval-min 0.01");
        await SetAsync("fsck config collect ", "on", "off");
    }
}
