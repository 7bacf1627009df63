using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>Replaces an object under faults, with bulk inline replicas and with direct uploads.</summary>
public class ObjectUploadSimulation
{
    private const string Path = $"{InlineWorld.Folder}/f";

    private static readonly string New = new('n', SmallBytes + 5000);

    public enum Way
    {
        Inline,
        Direct,
        DirectWithLocalReplica,
    }

    public static TheoryData<Way> Ways => [.. Enum.GetValues<Way>()];

    [Theory]
    [MemberData(nameof(Ways))]
    public void A_crash_at_any_step_leaves_the_old_object_or_the_whole_new_one(Way way)
    {
        var outcomes = new HashSet<bool>();
        foreach (var victim in Enum.GetValues<InlineUploadSimulation.Victim>())
        {
            for (var (step, left) = (0, -1); left < 0; step++)
            {
                left = step;
                outcomes.Add(Overwrite(way, step, (world, _) => world.Gateway.Stepping = () =>
                        {
                            if (left-- == 0)
                                InlineUploadSimulation.Crash(world, victim);
                        }));
            }
        }
        Assert.Equal(2, outcomes.Count);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public void A_power_cut_at_any_disk_call_loses_no_acknowledged_object(Way way)
    {
        var outcomes = Enumerable
            .Range(0, 80)
            .Select(seed => Overwrite(way, seed, (_, replica) =>
                {
                    replica.LosesPower = true;
                    replica.Process.Volume.CallsUntilCrash = 1 + (seed / 2);
                }));
        Assert.Equal(2, outcomes.ToHashSet().Count);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public void A_full_disk_leaves_the_old_object(Way way) =>
        Assert.All(Enumerable.Range(0, 4), seed =>
            Assert.False(Overwrite(way, seed, (_, replica) => replica.Disk.LimitFreeSpace(seed * 20_000)))
        );

    [Fact]
    public void A_failed_condition_commits_nothing_and_a_repeated_publish_nothing_more() =>
        FirstDay.Run(
            async (world, snapshots) =>
            {
                Assert.True(await new SimObjectPut(world, "f", "old").StoreInlineAsync());
                snapshots.Create("second");
                var put = new SimObjectPut(world, "f", New);
                var voucher = (await put.SendAsync())!.Voucher;

                var commits = world.Eos.Commits;
                Assert.Equal(
                    Errno.Stale,
                    Assert.IsType<Refused>(world.Eos.Do(put.Publish(voucher, default(OpenId)))).Why
                );
                Assert.Equal(commits, world.Eos.Commits);

                var publish = put.Publish(voucher, world.Servers.Find(Path)!.Open) with
                {
                    Head = world.Eos.HeadOfAnother(FirstDay.User),
                };
                Assert.IsType<KeyProtocol.KeyFound>(world.Eos.Do(publish));
                world.Eos.CrashDirectories();
                Assert.IsType<KeyProtocol.KeyFound>(world.Eos.Do(publish));
                await RecoverAsync(world);

                Assert.Equal(New, world.Read("f"));
                Assert.Equal(3ul, world.Servers.Find("/eos/dev/.snap/second/d/f")!.Content.Size);
                Assert.Equal(["f"], world.Eos.Ls(InlineWorld.Folder));
                world.CheckDisks();
            },
            nodes: 3
        );

    [Fact]
    public void Only_a_servers_voucher_commits_and_only_until_the_replicas_are_given_up() =>
        FirstDay.Run(
            async world =>
            {
                var put = new SimObjectPut(world, "f", New);
                var voucher = (await put.SendAsync())!.Voucher;
                Assert.All([put.Opened!.Capability, voucher + "A", "x"], wrong =>
                    Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(world.Eos.Do(put.Publish(wrong))).Why)
                );
                await RecoverAsync(world);

                Assert.IsType<Refused>(world.Eos.Do(put.Publish(voucher)));
                Assert.Empty(world.Eos.Ls(InlineWorld.Folder));
                world.CheckDisks();
            },
            nodes: 3
        );

    [Fact]
    public void A_stripe_that_was_not_stored_is_not_committed() =>
        FirstDay.Run(
            async world =>
            {
                world.Set(InlineWorld.Folder, "sys.forced.layout", "raid6");
                world.Set(InlineWorld.Folder, "sys.forced.nstripes", "5");
                var put = new SimObjectPut(world, "f", New);
                world.Gateway.Stepping = () =>
                {
                    if (put.Opened is { } opened)
                        world.Servers[opened.Locations[^1]].Kill();
                };
                Assert.True(await put.StoreDirectlyAsync());
                await RecoverAsync(world);

                Assert.Equal<FsId>(put.Opened!.Locations.SkipLast(1), world.Servers.Find(Path)!.Content.Locations);
                world.CheckDisks();
            },
            nodes: 6
        );

    private static async Task RecoverAsync(InlineWorld world)
    {
        await world.RecoverAsync();
        await world.PauseAsync(SimFilesystem.Settings.SettleTimeout);
    }

    /// <param name="injectFault">Receives the node of one replica. Odd seeds store without packs.</param>
    /// <returns>Whether the key has the new object after the recovery.</returns>
    private static bool Overwrite(Way way, int seed, Action<InlineWorld, SimNode> injectFault)
    {
        var isNew = false;
        InlineWorld.Run(
            async world =>
            {
                var old = new SimObjectPut(world, "f", "old");
                var put = new SimObjectPut(world, "f", New) { HasLocalReplica = way == Way.DirectWithLocalReplica };
                Assert.True(await old.StoreInlineAsync());
                await world.PauseAsync(TimeSpan.FromSeconds(2));

                injectFault(world, world.Servers[world.Servers.Find(Path)!.Content.Locations[seed / 2 % 2]]);
                var isAcknowledged = await (way == Way.Inline ? put.StoreInlineAsync() : put.StoreDirectlyAsync());
                await world.PauseAsync(TimeSpan.FromSeconds(1));
                foreach (var node in world.Servers.Nodes)
                    node.Disk.LimitFreeSpace(null);
                await RecoverAsync(world);

                var tag = world.Servers.Find(Path)!.Attributes[ObjectAttributes.ETag];
                isNew = isAcknowledged || tag == put.ETag;
                Assert.Equal(isNew ? (New, put.ETag) : ("old", old.ETag), (world.Read("f")!, tag));
                Assert.Equal(["f"], world.Eos.Ls(InlineWorld.Folder));
                world.CheckDisks();
            },
            (ulong)seed,
            hasPacks: seed % 2 == 0,
            nodes: way == Way.Direct ? 3 : 2
        );
        return isNew;
    }
}
