using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Simulation.UpdateSeriesSimulation;

namespace Eos.Tests.Simulation;

/// <summary>The last update of a series is still pending, and its directory no longer lists it.</summary>
public class UpdateSeriesRecoverySimulation
{
    private const string Path = UpdateSeriesSimulation.Path;
    private const ulong Runs = 8;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_salvage_finds_the_last_acknowledged_write(bool isAppend)
    {
        var pending = 0;
        for (var seed = 1ul; seed <= Runs; seed++)
            Run(
                async (world, mount) =>
                {
                    var restored = world.Servers.Find(Path)!;
                    await WriteAsync(mount, isAppend, Begun.Length, "ab");
                    var acknowledged = world.Servers.Find(Path)!;
                    Kill(world);

                    var salvaged = Salvage(world, restored)!;

                    Assert.Equal((acknowledged.Open, $"{Begun}ab"), (salvaged.Open, Read(world, salvaged)));
                    pending += List(world).Sum(list => list.PendingUpdates.Length);
                },
                isAppend,
                seed
            );
        Assert.True(pending > 0, "no power cut has made an update pending again");
    }

    [Fact]
    public void A_salvage_ignores_an_update_that_only_one_replica_has() =>
        Run(
            async (world, mount) =>
            {
                var restored = world.Servers.Find(Path)!;
                await WriteAsync(mount, isAppend: true, 0, "a");
                await world.PauseAsync(TimeSpan.FromMilliseconds(1));
                var acknowledged = world.Servers.Find(Path)!;
                var disk = world.Servers.Nodes[0].Process.Gate.Disk;
                using (var stored = disk.Open(acknowledged.Id, acknowledged.Open))
                {
                    var next = stored.Head with
                    {
                        Open = new OpenId(world.Eos.Head().Op),
                        Generation = stored.Head.Generation + 1,
                    };
                    using var update = disk.BeginUpdate(next, acknowledged.Open);
                    update.ExpectNext(acknowledged.Content.Locations);
                    update.Write("X"u8, 0);
                    update.Complete(next with { Checksum = update.Sum() });
                }
                Kill(world);

                var salvaged = Salvage(world, restored)!;

                Assert.Contains(List(world)[0].PendingUpdates, update => update.IsUsable);
                Assert.Equal((acknowledged.Open, $"{Begun}a"), (salvaged.Open, Read(world, salvaged)));
            }
        );

    [Fact]
    public void A_replica_that_has_missed_the_outcome_keeps_the_update_for_a_salvage() =>
        Run(
            async (world, mount) =>
            {
                var restored = world.Servers.Find(Path)!;
                await world.PauseAsync(TimeSpan.FromMilliseconds(1));
                var directory = world.Eos.State(world.Home().Id);
                var committed = default(OpenId);
                world.Servers.Committed += (commit, _) =>
                {
                    committed = commit.Open;
                    world.Servers[commit.Locations[0]].Kill();
                    world.Eos.Damage(directory.Self!.Id, _ => directory);
                    world.Eos.DeletionGate.Set(new() { IsAfterRestore = true }, null, default);
                };
                await mount.TryFollowUpAsync("a"u8.ToArray());

                await world.PauseAsync(SimFilesystem.Settings.SettleTimeout * 2);

                Assert.Equal(committed, Salvage(world, restored)?.Open);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_removed_file_that_is_still_open_keeps_its_last_write(bool isAppend)
    {
        var pending = 0;
        for (var seed = 1ul; seed <= Runs; seed++)
            Run(
                async (world, mount) =>
                {
                    await WriteAsync(mount, isAppend, Begun.Length, "a");
                    await mount.PauseAsync();
                    await mount.HoldAsync(HoldKind.Renew);
                    var acknowledged = world.Servers.Find(Path)!;
                    Assert.IsType<Done>(world.Servers.Ask(h => new RemoveFile(h, Path)));
                    Assert.NotNull(world.Eos.State(world.Home().Id).DetachedOf(acknowledged.Id));
                    Kill(world);
                    pending += List(world).Sum(list => list.PendingUpdates.Length);

                    RestartDead(world);
                    await world.PauseAsync(TimeSpan.FromSeconds(10));

                    Assert.Equal($"{Begun}a", Read(world, acknowledged));
                },
                isAppend,
                seed
            );
        Assert.True(pending > 0, "no power cut has made an update pending again");
    }

    private static FileRecord? Salvage(InlineWorld world, FileRecord restored)
    {
        var online = world.Servers.Nodes.Select(node => node.Id).ToHashSet();
        return SalvageRules.FindBetter(restored, [.. SalvageRules.FindCopies(List(world))], online, world.Eos.Now);
    }

    private static List<OrderResult> List(InlineWorld world) =>
        [
            .. from node in world.Servers.Nodes
            let order = new ReplicaOrder(node.Id, default, OrderKind.List, default, "")
            {
                Limit = 10,
                ListsPending = true,
            }
            select (OrderResult)DiskJob.For(new FilesystemEffect.List(order, 0), node.Inspector, default!, null!).Run(),
        ];
}
