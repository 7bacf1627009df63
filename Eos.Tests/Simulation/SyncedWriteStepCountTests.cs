using Eos.Tests.Support;
using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

/// <summary>Counts the steps of synced writes on a mount, with two replicas and first-day settings.</summary>
public class SyncedWriteStepCountTests
{
    private const string Path = $"{InlineWorld.Folder}/f";
    private const int Replicas = 2;
    private const int Page = 4096;
    private const int Packed = 50_000;
    private const int Large = 2_000_000;

    /// <remarks>The trips are the mount's to the head, and the head's data, commit and outcome.</remarks>
    [Theory]
    [InlineData(Packed, false)]
    [InlineData(Packed, true)]
    [InlineData(Large, false)]
    [InlineData(Large, true)]
    public void A_synced_write_takes_four_trips_one_commit_and_one_sync_per_replica(int size, bool isAppend) =>
        FirstDay.Run(async world =>
        {
            var mount = await BeginSeriesAsync(world, size, isAppend);
            var toDirectory = 0;
            world.Servers.Deciding += _ => toDirectory++;
            for (var write = 0; write < 10; write++)
            {
                var before = mount.Transfers + world.Servers.PeerRequests + toDirectory;
                var count = await world.CountAsync(() => SyncAsync(world, mount, isAppend ? null : write * Page));
                var trips = mount.Transfers + world.Servers.PeerRequests + toDirectory - before;
                Assert.Equal((0, 4, 1, Replicas), (count.Requests, trips, count.Commits, count.Syncs));
            }
            Assert.Empty(mount.Errors);
        });

    /// <remarks>Each second has a gateway's open, and a full journal is merged.</remarks>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_long_series_needs_few_further_steps_and_leaves_nothing_behind(bool isAppend) =>
        FirstDay.Run(async world =>
        {
            const int writes = 400;
            var mount = await BeginSeriesAsync(world, Large, isAppend);

            var count = await world.CountAsync(async () =>
            {
                for (var write = 0; write < writes; write++)
                    await SyncAsync(world, mount, isAppend ? null : write * 7919 % (Large / Page) * Page);
                await mount.PauseAsync();
                await world.PauseAsync(TimeSpan.FromSeconds(5));
            });

            Assert.InRange(count.Requests, 1, writes / 20);
            Assert.InRange(count.Commits, writes, writes * 1.05);
            Assert.InRange(count.Syncs, Replicas * writes, Replicas * writes * 1.05);
            Assert.Empty(mount.Errors);
            Assert.Empty(world.Eos.State(world.Home().Id).Opens);
            world.CheckDisks();
        });

    private static async Task<SimMount> BeginSeriesAsync(InlineWorld world, int size, bool isAppend)
    {
        var mount = new SimMount(world.Servers, Path, id: 1);
        await mount.CreateAsync(HttpFiles.Bytes(1, size));
        await world.PauseAsync(TimeSpan.FromSeconds(30));
        for (var write = 0; write < 3; write++)
            await SyncAsync(world, mount, isAppend ? null : 0);
        return mount;
    }

    private static async Task SyncAsync(InlineWorld world, SimMount mount, long? at)
    {
        await mount.SyncAsync(at, HttpFiles.Bytes(mount.Transfers, Page));
        await world.PauseAsync(TimeSpan.FromMilliseconds(10));
    }
}
