using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>
/// Holds the cost of creating and removing trees with first-day settings, including the deferred writes.
/// </summary>
public class DirectoryStepCountTests
{
    private const string Bin = "/eos/dev/proc/recycle/";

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

    [Fact]
    public void The_copy_of_a_removed_directory_in_the_bin_gets_no_actor()
    {
        var eos = new NamespaceInMemory();
        eos.Must(h => new ChangeAttributes(h, "/eos/dev", NoOptions.Add(RecycleBin.Key, Bin), "", false));
        eos.Must(h => new MakeDirectory(h, "/eos/dev/sub", false, null));

        eos.Must(h => new RemoveDirectory(h, "/eos/dev/sub") { IsRecycled = true });

        var copy = eos.SentMessages.OfType<DirectoryProtocol.MakeChild>().Last(made => made.Template is not null).Child;
        Assert.DoesNotContain(eos.SentMessages, message => message.Directory == copy);
    }

    [Fact]
    public void Files_that_move_to_another_directory_share_the_commit_that_settles_their_moves()
    {
        var eos = new NamespaceInMemory();
        eos.Must(h => new MakeDirectory(h, "/eos/dev/from/to", true, null));
        Array.ForEach([.. Files, "to/first"], name => eos.Put($"/eos/dev/from/{name}"));
        eos.DelaysHandoverWrites = true;
        var before = eos.Commits;

        foreach (var name in Files)
            eos.Must(h => new Rename(h, $"/eos/dev/from/{name}", $"/eos/dev/from/to/{name}", false));

        Assert.Equal(3 * Files.Length, eos.Commits - before);
        eos.CrashDirectories();
        eos.Heal();
        eos.MustBeOneTree();
    }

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
