using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Converter, fsck, LRU, inspector and the reports about files.</summary>
[Collection(ServicesCollection.Name)]
public sealed class FileServiceTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Fact]
    public async Task A_file_has_one_conversion_at_a_time_which_outlasts_its_master_and_changes_only_the_layout()
    {
        var space = await NewSpaceAsync("plain", 0, 1, 2);
        var before = await space.PutAsync("f");
        var path = space.PathOf("f");
        await RefusedAsync(Errno.Invalid, "converter not running", $"file convert {path} replica:2");
        await SetAsync("convert config set status=", "on", "off");
        await RefusedAsync(Errno.Invalid, "nstripes", $"file convert {path} replica:99");

        space.Filesystems.ForEach(fs => Instance.VolumeOf(fs).Writable.Reset());
        Assert.Contains(
            $"{before.Id.Value:x16}:{space.Name}#00100112",
            await MustAsync($"file convert {path} replica:2")
        );
        await RefusedAsync(Errno.Busy, "already scheduled", $"file convert {path} replica:2");
        await Instance.MoveMasterAsync();
        space.Filesystems.ForEach(fs => Instance.VolumeOf(fs).Writable.Set());

        await SaysAsync("^info: no pending conversions", "convert list");
        await space.WholeAsync();
        var after = await space.RecordAsync("f");
        Assert.Equal(
            (2, before.Id, before.Times, before.Content.Checksum),
            (after.Content.Locations.Length, after.Id, after.Times, after.Content.Checksum)
        );
    }

    [Fact]
    public async Task Who_waits_for_a_conversion_hears_how_it_has_ended()
    {
        var space = await NewSpaceAsync("replica", 0, 0, 1, 1, 2, 2);
        await SetAsync("convert config set status=", "on", "off");
        await space.PutAsync("f");

        await RefusedAsync(Errno.NoSpace, "has 12 filesystem(s)", $"file convert --sync {space.PathOf("f")} qrain");
        await MustAsync($"file convert --sync {space.PathOf("f")} raid6");
        Assert.Equal("raid6", (await space.RecordAsync("f")).Content.Layout.TypeName);
        await space.WholeAsync();
    }

    [Fact]
    public async Task Fsck_reports_a_replica_that_has_grown_and_repairs_it_when_it_may()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f");
        await RefusedAsync(Errno.Invalid, "only while it collects", "fsck config repair on");
        await SetAsync("service config repair status=", "off", "on");
        await File.AppendAllTextAsync(space.OnDisk(file.Content.Locations[0], file), "x");
        await MustAsync("fsck config collect-interval-min 0.01");
        await SetAsync("fsck config collect ", "on", "off");

        await SaysAsync($"tag=\"d_mem_sz_diff\" count=1 fxid={file.Id}", "fsck report -i");
        Assert.Contains("\nd_mem_sz_diff=1\n", await MustAsync("fsck stat -m"));
        await MustAsync("fsck config repair on");
        await SaysAsync("^$", "fsck report");
        await space.WholeAsync();
    }

    [Fact]
    public async Task A_repair_that_is_asked_for_reads_all_bytes()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var file = await space.PutAsync("f");
        var right = await File.ReadAllBytesAsync(space.OnDisk(file.Content.Locations[1], file));
        space.Damage(file.Content.Locations[1], file);

        Assert.Contains("repair successful", await MustAsync($"fsck repair --fxid {file.Id}"));
        Assert.Equal(right, await File.ReadAllBytesAsync(space.OnDisk(file.Content.Locations[1], file)));
    }

    [Fact]
    public async Task Lru_removes_what_matches_whole_and_converts_by_rule()
    {
        var space = await NewSpaceAsync("plain", 0, 1);
        await MustAsync($"mkdir {space.PathOf("empty")}");
        await MustAsync($"attr set sys.lru.expire.empty=0s {space.PathOf("empty")}");
        await RefusedAsync(
            Errno.Invalid,
            "REGEX:AGE",
            $"attr set sys.lru.expire.match=log.*:1s,*.tmp:1s {space.Directory}"
        );
        await MustAsync($"attr set sys.lru.expire.match=log.*:0s,young:1h {space.Directory}");
        await MustAsync($"convert rule {space.Directory} replica:2");
        foreach (var name in (string[])["log1", "mylog1", "young"])
            await space.PutAsync(name);
        await StartLruAsync();

        await SaysAsync("^mylog1\nyoung\n$", $"ls {space.Directory}");
        await Eventually.Is(
            () => space.RecordAsync("young"),
            file => file.Content.Locations.Length == 2,
            "it is converted"
        );
    }

    [Fact]
    public async Task Above_the_high_watermark_the_oldest_files_go_until_the_low_one()
    {
        var space = await NewSpaceAsync("plain", 0);
        await MustAsync($"quota set -g 99 -v 50k -p {space.Directory}");
        await MustAsync($"attr set sys.lru.lowwatermark=40 {space.Directory}");
        await MustAsync($"attr set sys.lru.highwatermark=80 {space.Directory}");
        await MustAsync($"attr set sys.accounting.vos=atlas,cms {space.Directory}");
        await space.PutManyAsync(9);
        await StartLruAsync();

        await SaysAsync("^f5\nf6\nf7\nf8\n$", $"ls {space.Directory}");
        await SaysAsync(
            "(?s)\"totalsize\": 50000,\\s+\"usedsize\": 20000,\\s+\"numberoffiles\": 4.*\"cms\"",
            "accounting report"
        );
        await MustAsync($"quota rmnode --really-want -p {space.Directory}");
    }

    [Fact]
    public async Task The_inspector_counts_a_dropped_replica_until_it_is_back()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        await SetAsync("service config repair status=", "off", "on");
        var file = await space.PutAsync("f");
        await MustAsync($"file drop {space.PathOf("f")} {file.Content.Locations[0]}");
        await MustAsync("space config default space.inspector.interval=1");
        await SetAsync("space config default space.inspector=", "on", "off");

        var counted = await SaysAsync("repdelta:-1=1 ", "inspector -l -m");
        Assert.Contains("tag=user::bytes::disk username=root uid=0 bytes=5000", counted);
        Assert.Contains("tag=size::files bin=1048576 value=1", counted);
        Assert.Equal(
            $"fxid:{file.Id} layoutid:{file.Content.Layout} repdelta:-1\n",
            await MustAsync("inspector -l -p")
        );
        await MustAsync($"file adjustreplica {space.PathOf("f")}");
        Assert.DoesNotContain("repdelta:-1", await SaysAsync("repdelta:0=1 ", "inspector -L"));
    }

    private async Task StartLruAsync()
    {
        await MustAsync("space config default space.lru.interval=1");
        await SetAsync("space config default space.lru=", "on", "off");
    }
}
