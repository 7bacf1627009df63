using Eos.Fst;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Checks that rebuilds, drains and the balancer use all disks of a group.</summary>
[Collection(ServicesCollection.Name)]
public sealed class RebuildTests(ServiceInstance instance) : ServiceTest(instance)
{
    private const int Size = Capability.SmallBytes + 1;

    [Theory]
    [InlineData("replica", new[] { 0, 1 }, DamageRules.MaxReported + 20)]
    [InlineData("rs:2+1", new[] { 0, 1, 2 }, 12)]
    public async Task The_group_shares_the_rebuild_of_a_replaced_disk(string layout, int[] nodes, int files)
    {
        var space = await NewSpaceAsync(layout, nodes);
        await space.PutManyAsync(files, Size);
        var others = await space.AddAsync(0, [0, 3]);
        var fs = space.Filesystems[0];
        await SetAsync("service config repair status=", "off", "on");
        Directory.Move(Instance.DiskOf(fs).Root, Instance.DiskOf(fs).Root + ".dead");
        Directory.CreateDirectory(Instance.DiskOf(fs).Root);
        await SaysAsync($"eos fs replace {fs}", "health");
        await MustAsync($"fs replace {fs}");
        await SaysAsync($"rep_missing_n +:= {files}", $"fs status {fs}");

        Instance.VolumeOf(fs).Writable.Reset();
        await MustAsync("service config repair status=on");
        await Eventually.True(() => others.All(other => Instance.MeterOf(other).BytesWritten > 0), "the others help");
        Instance.VolumeOf(fs).Writable.Set();

        await space.WaitForAllCopiesAsync();
        await SaysAsync(Healthy, "health");
    }

    [Fact]
    public async Task A_drain_goes_around_a_busy_target_and_reports_its_progress()
    {
        var space = await NewSpaceAsync("plain", 0);
        await space.PutManyAsync(16, Size);
        var busy = (await space.AddAsync(0, [1, 2]))[0];
        Instance.VolumeOf(busy).Writable.Reset();
        await MustAsync($"fs config {space.Filesystems[0]} configstatus=drain");

        await SaysAsync(@"\ndrain: [1-9] files? left at [\d.]+ .?B/s, about \d+ s\n", "health");
        Instance.VolumeOf(busy).Writable.Set();
        await space.WaitForAllCopiesAsync(space.Filesystems[0]);
    }

    [Fact]
    public async Task The_balancer_moves_two_files_for_each_disk_of_a_node()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        await space.PutManyAsync(16, 200_000);
        var targets = (await space.AddAsync(0, [0, 1])).Select(Instance.VolumeOf).ToList();
        targets.ForEach(volume => volume.Writable.Reset());
        await MustAsync($"space config {space.Name} space.balancer.threshold=1");
        await MustAsync($"space config {space.Name} space.balancer.update.interval=1");
        await SetAsync($"space config {space.Name} space.balancer=", "on", "off");

        await SaysAsync(@"service=balancer state=running queued=\d+ running=4 ", "service ls -m");
        targets.ForEach(volume => volume.Writable.Set());
        await space.WaitForAllCopiesAsync();
    }
}
