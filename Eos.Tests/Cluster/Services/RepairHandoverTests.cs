using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests a change of master during a repair.</summary>
public sealed class RepairHandoverTests(RepairHandoverTests.WithoutReview instance)
    : ServiceTest(instance),
        IClassFixture<RepairHandoverTests.WithoutReview>
{
    [Fact]
    public async Task A_new_master_continues_the_repair_and_makes_no_copy_twice()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        await space.PutManyAsync(8, 70_000); // small files would start all at once
        var spares = await space.AddAsync(0, [2, 3]);
        await SetAsync("service config repair ntx=", "2", "64");
        Array.ForEach(spares, fs => Instance.VolumeOf(fs).Writable.Reset());
        await MustAsync($"fs config {space.Filesystems[0]} configstatus=off");
        await SetAsync("service config repair grace=", "0", "900");
        await SaysAsync("service=repair state=running queued=[1-6] running=2", "service ls -m");

        await Instance.MoveMasterAsync();
        Array.ForEach(spares, fs => Instance.VolumeOf(fs).Writable.Set());
        await space.WaitForAllCopiesAsync(space.Filesystems[0]);
        await Eventually.True(
            () =>
                spares.Sum(fs =>
                    Instance
                        .DiskOf(fs)
                        .Survey()
                        .Sum(folder => folder.Kept.Count + folder.Complete.Count + folder.Partial.Count)
                ) == 8,
            "nothing else lies on the disks"
        );
    }

    /// <summary>
    /// An instance without periodic reviews, whose files would queue behind the blocked jobs and change the queue
    /// count.
    /// </summary>
    public sealed class WithoutReview : ServiceInstance
    {
        protected override string ReviewInterval => "24h";
    }
}
