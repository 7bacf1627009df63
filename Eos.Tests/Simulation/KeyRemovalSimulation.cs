using Eos.Api;
using Eos.Namespace;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.Files.TreeRequests;

namespace Eos.Tests.Simulation;

/// <summary>Interrupts a DeleteObjects at each message that a directory receives, with first-day settings.</summary>
public class KeyRemovalSimulation
{
    private static readonly string[] Old = ["a/old", "a/b/old"],
        New = ["a/b/new", "a/c/new", "d/new", "new"];

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_crash_loses_no_snapshot_and_a_retry_finishes_the_removal(bool killsGateway, bool cutsPower) =>
        CrashPoints.AtEachStep(
            async (world, snapshots, crashWith) =>
            {
                var tree = new TreeRequests(world);
                var shown = await StoreAsync(world, Old);
                snapshots.Create("second");
                await StoreAsync(world, [.. New, "e/stays"]);
                var request = tree.DeleteKeys([.. Old, .. New]);
                world.Eos.DelaysHandoverWrites = true;

                crashWith(() => CrashPoints.Crash(world, killsGateway, cutsPower));
                var answer = await world.Gateway.RunAsync(request);
                await world.PauseAsync(TimeSpan.FromMilliseconds(100)); // The folders ask for the outcome.
                crashWith(null);
                world.Eos.CrashDirectories();
                await world.RecoverAsync();
                if (answer is null)
                {
                    world.Eos.ChangeGateway();
                    answer = await new SimGateway(world.Servers).RunAsync(request);
                }

                await world.RecoverAsync();
                world.Eos.StoreHandovers();
                Assert.Equal(request.Keys.Order(), Assert.IsType<KeyProtocol.KeysRemoved>(answer).Keys.Order());
                Assert.All(request.Keys, key => Assert.False(world.Eos.Has(PathOf(key))));
                Assert.True(killsGateway || world.Eos.Ls(InlineWorld.Folder) is ["e"]);
                Assert.Equal("e/stays", world.Read("e/stays"));
                Assert.Equal(Old, shown.Select(world.Read));
                Assert.All(Old, key => Assert.True(world.Eos.Has(PathOf($".snap/second/{key}"))));
                world.Eos.MustBeOneTree();
                world.CheckDisks();
            }
        );

    [Fact]
    public void A_snapshot_at_any_step_has_the_data_of_every_key_that_it_shows() =>
        CrashPoints.AtEachStep(
            async (world, snapshots, interruptWith) =>
            {
                var tree = new TreeRequests(world);
                var files = await StoreAsync(world, New);

                interruptWith(() => snapshots.Create("second"));
                await tree.RunAsync(tree.DeleteKeys(New));
                interruptWith(null);

                await world.RecoverAsync();
                foreach (var (key, file) in New.Zip(files))
                    if (world.Eos.Has(PathOf($".snap/second/{key}")) == true)
                        Assert.Equal(key, world.Read(file));
                world.CheckDisks();
            }
        );

    [Fact]
    public void A_folder_that_moves_at_any_step_is_either_removed_or_stays_usable() =>
        CrashPoints.AtEachStep(
            async (world, _, interruptWith) =>
            {
                var tree = new TreeRequests(world);
                await StoreAsync(world, ["a/b/key", "e/stays"]);
                var folder = world.Eos.FindOwner(world.Servers.Find(PathOf("a/b/key"))!.Id)!.Value;
                using var move = world
                    .Eos.Walk(new Rename(world.Eos.HeadOfAnother(), PathOf("a/b"), PathOf("e/b"), false))
                    .GetEnumerator();

                // The removal runs from start to end between two steps of the move.
                var isDue = false;
                interruptWith(() => isDue = true);
                while (!isDue && move.MoveNext() && move.Current is null)
                    world.Eos.StepMover();
                interruptWith(null);
                world.Eos.AtAnotherGateway(() => world.Eos.Do(tree.DeleteKey("e/b/key")));
                world.Eos.Do(tree.DeleteKey("a/b/key"));

                world.Eos.Heal();
                var isNamed = world.Eos.Tree("", tree.Home).Any(entry => entry.Path.EndsWith("/b"));
                Assert.Equal(isNamed ? Life.Live : Life.Gone, world.Eos.State(folder).Life);
                world.Eos.MustBeOneTree();
            }
        );

    private static async Task<List<FileRecord>> StoreAsync(InlineWorld world, string[] keys)
    {
        var tree = new TreeRequests(world);
        foreach (var key in keys)
            Assert.True(await tree.PutKeyAsync(key));
        await world.PauseAsync(TimeSpan.FromSeconds(1));
        return [.. keys.Select(key => world.Servers.Find(PathOf(key))!)];
    }
}
