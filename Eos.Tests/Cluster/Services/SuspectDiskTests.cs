using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

public sealed class SuspectDiskTests(ServiceInstance instance) : ServiceTest(instance), IClassFixture<ServiceInstance>
{
    [Theory]
    [InlineData("syncs", "errors")]
    [InlineData("everything", "hung")]
    [InlineData("inodes", "inodes")]
    public async Task A_sick_disk_is_named_and_avoided_until_it_recovers(string fault, string reason)
    {
        var space = await NewPackedSpaceAsync("replica", 0, 1, 2);
        await space.PutManyAsync(6);
        var sick = space.Filesystems[0];
        var volume = Instance.VolumeOf(sick);
        Inject(volume, fault);
        if (reason == "errors")
            Assert.True((await DiskProbe.RunAsync(Instance.DiskOf(sick), Instance.MeterOf(sick).Scheduler)).HasFailed);

        await SaysAsync($" id={sick} .*stat.active=online .*stat.suspect={reason} ", "fs ls -m");
        await SaysAsync($"WARNING: filesystem {sick} is suspect: ", "health");
        for (var i = 0; i < 10; i++)
            Assert.DoesNotContain(sick, (await space.PutAsync($"new{i}", i % 2 == 0 ? 100 : 70_000)).Content.Locations);
        var bytesRead = Instance.MeterOf(sick).BytesRead;
        await space.VerifyContentsAsync();
        Assert.Equal(bytesRead, Instance.MeterOf(sick).BytesRead);

        Inject(volume, "nothing");
        await SaysAsync("stat.suspect +:= no\n", $"fs status {sick}");
        await SaysAsync(Healthy, "health");
    }

    [Fact]
    public async Task The_probe_of_a_disk_that_cannot_read_fails()
    {
        var sick = (await NewPackedSpaceAsync("plain", 0)).Filesystems[0];
        Inject(Instance.VolumeOf(sick), "reads");

        Assert.True((await DiskProbe.RunAsync(Instance.DiskOf(sick), Instance.MeterOf(sick).Scheduler)).HasFailed);
        Inject(Instance.VolumeOf(sick), "nothing");
    }

    [Fact]
    public async Task The_stripes_of_a_hung_disk_are_drained_without_it()
    {
        var space = await NewSpaceAsync("rs:2+1", 0, 1, 2);
        await space.PutManyAsync(3, 100_000);
        await space.AddAsync(0, [3]);
        var sick = space.Filesystems[0];
        Inject(Instance.VolumeOf(sick), "everything");

        // The first jobs start before the disk is suspect.
        await MustAsync($"fs config {sick} configstatus=drain");
        await Eventually.Is(
            () => space.RecordsAsync(),
            files => files.All(file => !file.Content.Locations.Contains(sick)),
            "the stripes have moved"
        );
        await space.VerifyContentsAsync();
        Inject(Instance.VolumeOf(sick), "nothing");
        await SaysAsync(Healthy, "health");
    }

    [Fact]
    public async Task The_status_shows_the_progress_of_a_scan_and_its_last_full_pass()
    {
        var space = await NewSpaceAsync("plain", 0);
        await space.PutManyAsync(4);
        var fs = space.Filesystems[0];

        var status = await Eventually.Is(
            () =>
            {
                Instance.MeterOf(fs).Scan = new ScanProgress(3, Instant.Epoch + TimeSpan.FromDays(1));
                return MustAsync($"fs status {fs}");
            },
            shown => shown.Contains($"{"stat.scan.progress", -32} := 75\n"),
            "the progress is reported"
        );
        Assert.Matches("stat.scan.lastfullpass +:= 1970-01-02T00:00:00Z\n", status);
    }

    private static void Inject(SmallVolume volume, string fault)
    {
        volume.FailsSyncs = fault == "syncs";
        volume.FailsReads = fault == "reads";
        volume.FreeInodes = fault == "inodes" ? 0u : 1000;
        if (fault == "everything")
            volume.Responsive.Reset();
        else
            volume.Responsive.Set();
    }
}
