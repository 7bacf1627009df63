using Eos.Fst;
using Eos.Namespace;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.Files.CrashPoints;
using static Eos.Tests.Support.Files.TreeRequests;

namespace Eos.Tests.Simulation;

/// <summary>Crashes directories while they have <see cref="DeferredEvents"/>, with first-day settings.</summary>
public class DeferredEventsSimulation
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_crash_while_a_chunk_and_its_folders_are_created_loses_nothing_acknowledged(
        bool killsGateway,
        bool cutsPower
    ) =>
        AtEachStep(
            async (world, _, crashWith) =>
            {
                var tree = new TreeRequests(world);
                crashWith(() => Crash(world, killsGateway, cutsPower));
                var isAcknowledged = await tree.PutKeyAsync("c/0/0");
                crashWith(null);

                world.Eos.CrashDirectories();
                if (cutsPower) // The sweep keeps the replicas of a directory that has no journal.
                    world.Eos.Has(PathOf("c/0/0"));
                await world.RecoverAsync();
                world.CheckDisks();
                Assert.Equal("c/0/0", world.Read("c/0/0") ?? (isAcknowledged ? "lost" : "c/0/0"));

                world.Eos.Settle();
                Assert.Equal(world.Read("c/0/0") is null ? 0ul : 1ul, world.Eos.State(tree.Home).Tree.Files);
            }
        );

    [Fact]
    public void A_crash_while_a_chunk_and_its_folders_are_deleted_keeps_it_for_the_snapshot() =>
        AtEachStep(
            async (world, snapshots, crashWith) =>
            {
                var tree = new TreeRequests(world);
                Assert.True(await tree.PutKeyAsync("c/0/0"));
                var file = world.Servers.Find(PathOf("c/0/0"))!;
                snapshots.Create("second");
                world.Eos.DelaysHandoverWrites = true;

                crashWith(world.Eos.CrashDirectories);
                await tree.RunAsync(tree.DeleteKey("c/0/0"));
                await world.PauseAsync(TimeSpan.FromMilliseconds(100)); // The folders ask for the outcome.
                crashWith(null);

                await RecoverAsync(world);
                Assert.Empty(world.Eos.Ls(InlineWorld.Folder));
                Assert.True(world.Eos.Has(PathOf(".snap/second/c/0/0")));
                Assert.Equal("c/0/0", world.Read(file));
            }
        );

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_crash_while_a_mount_removes_files_leaves_each_in_the_bin_once(bool ofSource, bool ofBin) =>
        AtEachStep(
            async (world, _, crashWith) =>
            {
                var tree = new TreeRequests(world);
                var bin = await tree.UseBinAsync();
                await tree.CopyAsync("a", "b", "c");
                world.Eos.DelaysHandoverWrites = true;

                crashWith(() =>
                {
                    if (ofSource)
                        world.Eos.CrashDirectory(tree.Home);
                    if (ofBin)
                        world.Eos.CrashDirectory(bin);
                });
                await tree.RunAsync(tree.Unlink("a"));
                await tree.RunAsync(tree.Unlink("b"));
                world.Eos.StoreHandovers();
                await tree.RunAsync(tree.Unlink("c"));
                crashWith(null);

                await RecoverAsync(world);
                Assert.Empty(world.Eos.Ls(InlineWorld.Folder));
                var recycled = world.Eos.State(bin).Entries.All.Cast<FileEntry>();
                Assert.Equal(["a", "b", "c", "first"], recycled.Select(entry => world.Read(entry.File)));
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_file_can_be_restored_before_the_bin_has_stored_it(bool crashes) =>
        FirstDay.Run(async world =>
        {
            var tree = new TreeRequests(world);
            var bin = await tree.UseBinAsync();
            await tree.CopyAsync("a");
            var file = world.Servers.Find(PathOf("a"))!.Id;
            world.Eos.DelaysHandoverWrites = true;
            await tree.RunAsync(tree.Unlink("a"));
            Assert.Equal(tree.Home, world.Eos.FindOwner(file));
            if (crashes)
                world.Eos.CrashDirectories();

            var key = new RecycleKey(file.Value, IsTree: false);
            Assert.IsType<Report>(world.Eos.Do(h => new Administer(h, "recycle", "restore", [$"{key}"], NoOptions)));

            await RecoverAsync(world);
            Assert.Equal("a", world.Read("a"));
            Assert.Single(world.Eos.State(bin).Entries.All);
        });

    [Fact]
    public void The_bin_stores_a_file_before_it_lists_it() =>
        FirstDay.Run(async world =>
        {
            var tree = new TreeRequests(world);
            var bin = await tree.UseBinAsync();
            await tree.CopyAsync("a");
            world.Eos.DelaysHandoverWrites = true;
            await tree.RunAsync(tree.Unlink("a"));

            var listed = world.Eos.Ls($"cid:{bin.Value}");
            world.Eos.CrashDirectories();

            Assert.Equal(2, listed.Count);
            Assert.Equal(listed, world.Eos.Ls($"cid:{bin.Value}"));
        });

    [Fact]
    public void A_new_directory_that_restarts_accepts_the_commit_of_its_first_open()
    {
        var eos = new Support.NamespaceInMemory();
        eos.Must(h => new MakeDirectory(h, "/eos/dev/new", false, null));
        var opened = Assert.IsType<Redirect>(eos.Do(h => new OpenWrite(h, "/eos/dev/new/f", 3, true, null)));

        eos.CrashDirectories();

        Assert.IsType<FstProtocol.Committed>(eos.Commit(opened, 3));
    }

    [Fact]
    public void A_new_directory_that_restarts_at_any_step_receives_a_moved_directory() =>
        AtEachStep(
            (world, _, crashWith) =>
            {
                var tree = new TreeRequests(world);
                Assert.IsType<Done>(world.Eos.Do(tree.MakeDirectory("a")));
                Assert.IsType<Done>(world.Eos.Do(tree.MakeDirectory("b")));

                crashWith(world.Eos.CrashDirectories);
                world.Eos.Must(h => new Rename(h, PathOf("a"), PathOf("b/a"), false));
                crashWith(null);

                Assert.Equal(["a"], world.Eos.Ls(PathOf("b")));
                return Task.CompletedTask;
            }
        );

    /// <summary>Crashes all directories once more, which must then finish their handovers.</summary>
    private static async Task RecoverAsync(InlineWorld world)
    {
        world.Eos.CrashDirectories();
        world.Eos.TickAll();
        world.Eos.StoreHandovers();
        await world.PauseAsync(TimeSpan.FromSeconds(2));
        world.Eos.MustBeOneTree();
        world.CheckDisks();
    }
}
