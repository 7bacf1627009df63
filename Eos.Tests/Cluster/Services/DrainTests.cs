using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests draining filesystems and groups.</summary>
public sealed class DrainTests(ServiceInstance instance) : ServiceTest(instance), IClassFixture<ServiceInstance>
{
    [Theory]
    [InlineData("replica", "drain", new[] { 0, 1, 2 })]
    [InlineData("replica", "draindead", new[] { 0, 1, 2 })]
    [InlineData("raid6", "drain", new[] { 0, 0, 1, 1, 2, 2, 3 })]
    public async Task A_drained_filesystem_is_empty_and_can_be_removed(string layout, string status, int[] nodes)
    {
        var space = await NewSpaceAsync(layout, nodes);
        await SetAsync("service config repair status=", "off", "on");
        var fs = (await space.PutManyAsync(5))[0].Content.Locations[0];
        await MustAsync($"fs config {fs} configstatus={status}");

        await StateAsync(fs, "configstatus=empty .*local.drain=drained local.drain.progress=100 ");
        await space.WaitForAllCopiesAsync(fs);
        await MustAsync($"fs rm {fs}");
    }

    [Fact]
    public async Task A_broken_disk_is_reported_and_drained_after_its_grace_period()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        var fs = (await space.PutAsync("f")).Content.Locations[0];
        Instance.VolumeOf(fs).IsBroken = true;
        await SaysAsync($"filesystem {fs} is broken: .*the disk is broken", "health nodes");
        await StateAsync(fs, "configstatus=rw .*local.drain=nodrain ");

        await MustAsync($"fs config {fs} graceperiod=1");
        await StateAsync(fs, "configstatus=empty .*local.drain=drained ");
        await space.WaitForAllCopiesAsync(fs);
    }

    [Fact]
    public async Task An_empty_filesystem_is_drained_immediately()
    {
        var fs = (await NewSpaceAsync("plain", 0)).Filesystems[0];
        await MustAsync($"fs config {fs} configstatus=drain");

        await StateAsync(fs, "configstatus=empty .*local.drain=drained local.drain.progress=100 ");
    }

    [Fact]
    public async Task A_drain_without_a_target_fails_with_a_reason_and_leaves_the_files_intact()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        await space.PutManyAsync(3);
        var fs = space.Filesystems[0];
        await MustAsync($"fs config {fs} configstatus=drain");

        await StateAsync(fs, "local.drain=failed .*local.drain.failed=3 ");
        Assert.Contains($"filesystem {fs} is not drained: failed", await MustAsync("health drain"));
        await SaysAsync("has no further writable filesystem on another node", "service status drain");
        await space.WaitForAllCopiesAsync();
        await MustAsync($"fs config {fs} configstatus=rw");
        await StateAsync(fs, "local.drain=nodrain ");
    }

    [Fact]
    public async Task A_second_drain_on_a_node_waits_and_a_canceled_drain_leaves_no_partial_copies()
    {
        var space = await NewSpaceAsync("plain", 0, 0);
        var (first, second) = (space.Filesystems[0], space.Filesystems[1]);

        // The drain of an empty filesystem would end at once.
        var empty = space.Filesystems.ToHashSet();
        for (var i = 0; i < 100 && empty.Count > 0; i++)
            empty.ExceptWith((await space.PutAsync($"f{i}")).Content.Locations);
        Assert.Empty(empty);

        var target = (await space.AddAsync(0, [1]))[0];
        Instance.VolumeOf(target).Writable.Reset();
        await SetAsync("ns drain set max-fs-per-node=", "1", "5");
        await MustAsync($"fs config {second} configstatus=ro");
        await StateAsync(second, "configstatus=ro ");
        await MustAsync($"fs config {first} configstatus=drain");
        await MustAsync($"fs config {second} configstatus=drain");
        await StateAsync(second, "local.drain=waiting ");

        await MustAsync($"fs config {second} configstatus=rw");
        await MustAsync($"fs config {first} configstatus=rw");
        await SaysAsync("service=drain state=idle", "service ls -m");
        Instance.VolumeOf(target).Writable.Set();
        await space.WaitForAllCopiesAsync();
        await Eventually.True(
            () => Instance.DiskOf(target).Survey().All(folder => folder.Partial.Count + folder.Complete.Count == 0),
            "no copy is left half done"
        );
    }

    [Fact]
    public async Task A_file_overwritten_during_a_drain_keeps_its_new_contents_and_the_drain_completes()
    {
        var space = await NewSpaceAsync("plain", 0);
        await space.PutAsync("f");
        var source = space.Filesystems[0];
        var held = (await space.AddAsync(0, [1]))[0];
        Instance.VolumeOf(held).Writable.Reset();
        await MustAsync($"fs config {source} configstatus=drain");
        await SaysAsync("service=drain state=running queued=0 running=1", "service ls -m");

        var free = (await space.AddAsync(1, [2]))[0];
        await MustAsync($"attr set sys.forced.group={space.Name}.1 {space.Directory}");
        await space.PutAsync("f", size: 777);
        Instance.VolumeOf(held).Writable.Set();

        await StateAsync(source, "local.drain=drained ");
        await space.WaitForAllCopiesAsync(source, held);
        Assert.Equal(free, Assert.Single((await space.RecordAsync("f")).Content.Locations));
    }

    [Theory]
    [InlineData("plain", new[] { 0 })]
    [InlineData("replica", new[] { 0, 1 })]
    [InlineData("raid6", new[] { 0, 0, 1, 1, 2, 2 })]
    public async Task A_file_stays_writable_while_a_disk_with_a_copy_is_read_only_or_drained(string layout, int[] nodes)
    {
        var space = await NewSpaceAsync(layout, nodes);
        var fs = (await space.PutAsync("f")).Content.Locations[0];
        await MustAsync($"fs config {fs} configstatus=ro");
        await space.AppendAsync("f");
        await space.WaitForAllCopiesAsync();

        var target = (await space.AddAsync(0, [3]))[0];
        Instance.VolumeOf(target).Writable.Reset();
        await MustAsync($"fs config {fs} configstatus=drain");
        await SaysAsync("service=drain state=running queued=0 running=1", "service ls -m");
        await space.AppendAsync("f");
        Instance.VolumeOf(target).Writable.Set();

        await StateAsync(fs, "local.drain=drained ");
        await space.WaitForAllCopiesAsync(fs);
    }

    [Fact]
    public async Task Draining_a_group_moves_its_files_to_another_group()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var before = await space.PutManyAsync(4);
        FsId[] old = [.. space.Filesystems];
        await space.AddAsync(1, [0, 1]);
        await SetAsync($"space config {space.Name} space.groupdrainer=", "on", "off");
        await MustAsync($"group set {space.Name}.0 drain");

        await SaysAsync($"cfg.status=drained name={space.Name}.0 ", "group ls -m");
        await space.WaitForAllCopiesAsync(old);
        Assert.Equal(
            before.Select(file => (file.Id, file.Times)),
            (await space.RecordsAsync()).Select(file => (file.Id, file.Times))
        );
        Assert.Contains(
            $"fsid={old[0]} drain=drained progress=100",
            await MustAsync($"space groupdrainer status {space.Name} --detail")
        );
    }

    private Task<string> StateAsync(FsId fs, string pattern) => SaysAsync($" id={fs} .*{pattern}", "fs ls -m");
}
