using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>
/// Holds the cost of creating and removing trees with first-day settings, including the deferred writes.
/// </summary>
public class DirectoryStepCountTests
{
    private static readonly string[] Files = [.. Enumerable.Range(0, 10).Select(n => $"f{n}")];

    [Fact]
    public void A_new_directory_is_read_without_a_commit_of_its_own() =>
        FirstDay.Run(async world =>
        {
            var tree = new TreeRequests(world);
            var count = await CountAsync(world, async () =>
            {
                await tree.RunAsync(tree.MakeDirectory("sub"));
                await tree.RunAsync(new Stat(world.Eos.Head(FirstDay.User), TreeRequests.PathOf("sub")));
                Assert.Empty(world.Eos.Ls(TreeRequests.PathOf("sub")));
            });
            Assert.Equal(new(RoundTrips: 4, Commits: 1, Syncs: 0, Bytes: 0), count);
        });

    [Fact]
    public void Copying_to_a_mount_takes_two_commits_and_one_sync_per_replica_for_each_file() =>
        FirstDay.Run(async world =>
        {
            var tree = new TreeRequests(world);
            await tree.UseBinAsync();
            var count = await CountAsync(world, () => tree.CopyAsync(Files));
            Assert.Equal(new(RoundTrips: 40, Commits: 20, Syncs: 20, Bytes: 81920), count);
        });

    [Fact]
    public void Files_that_a_mount_removes_share_the_commits_of_the_bin() =>
        FirstDay.Run(async world =>
        {
            var tree = new TreeRequests(world);
            await tree.UseBinAsync();
            await tree.CopyAsync(Files);
            var count = await CountAsync(world, async () =>
            {
                foreach (var name in Files)
                    await tree.RunAsync(tree.Unlink(name));
            });
            Assert.Equal(new(RoundTrips: 20, Commits: 12, Syncs: 0, Bytes: 0), count);
        });

    [Fact]
    public void The_copy_of_a_removed_directory_in_the_bin_adds_one_commit() =>
        FirstDay.Run(async world =>
        {
            var tree = new TreeRequests(world);
            await tree.UseBinAsync();
            await tree.RunAsync(tree.MakeDirectory("sub"));
            var count = await CountAsync(world, () => tree.RunAsync(tree.RemoveDirectory("sub")));
            Assert.Equal(new(RoundTrips: 7, Commits: 4, Syncs: 0, Bytes: 0), count);
        });

    private static async Task<Steps> CountAsync(InlineWorld world, Func<Task> work)
    {
        await world.PauseAsync(TimeSpan.FromSeconds(3)); // The disks finish the earlier uploads.
        world.Eos.DelaysHandoverWrites = true;
        var count = await world.CountAsync(async () =>
        {
            await work();
            await world.PauseAsync(TimeSpan.FromMilliseconds(2));
            world.Eos.StoreHandovers();
        });
        return new(count.RoundTrips, count.Commits, count.Syncs, count.Bytes);
    }

    private sealed record Steps(int RoundTrips, int Commits, int Syncs, long Bytes);
}
