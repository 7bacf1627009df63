using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>A mount syncs a file in quick succession, beside crashes, other clients and services.</summary>
public class UpdateSeriesSimulation
{
    internal const string Path = $"{InlineWorld.Folder}/f";
    internal const string Begun = "old.123";

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void After_a_crash_or_power_cut_at_any_step_each_write_is_stored_once(bool isAppend, bool cutsPower)
    {
        var hasCrashed = true;
        for (var run = 0; hasCrashed || run % 2 == 1; run++)
        {
            var (node, call) = (run % 2, 1 + (run / 2));
            hasCrashed &= node == 1;
            Run(
                async (world, mount) =>
                {
                    var victim = world.Servers.Nodes[node];
                    victim.LosesPower = cutsPower;
                    victim.Process.Volume.CallsUntilCrash = call;
                    mount.Retrying = () => RestartDead(world);
                    await WriteAsync(mount, isAppend, Begun.Length, "a");
                    await world.PauseAsync(TimeSpan.FromMilliseconds(1));
                    hasCrashed |= victim.Process.IsDead || mount.Errors.Count > 0;

                    victim.Process.Volume.CallsUntilCrash = 0;
                    await WriteAsync(mount, isAppend, Begun.Length + 1, "b");
                    Kill(world);
                    RestartDead(world);
                    await world.PauseAsync(TimeSpan.FromSeconds(10));
                    Assert.Equal($"{Begun}ab", Read(world));
                    world.CheckDisks();
                },
                isAppend,
                seed: (ulong)run + 1
            );
        }
    }

    [Theory]
    [InlineData("commit")]
    [InlineData("committed")]
    [InlineData("peer")]
    [InlineData("mount")]
    public void An_append_whose_message_is_lost_is_stored_once_beside_a_second_mount(string lost) =>
        Run(
            async (world, mount) =>
            {
                var other = new SimMount(world.Servers, Path, id: 2);
                Task? second = null;
                world.Servers.Loses = message =>
                    (lost, message) is ("commit", FstProtocol.CommitFile) or ("committed", FstProtocol.Committed)
                    && Lose();
                world.Servers.LosesResponse = _ => lost == "peer" && Lose();
                mount.LosesResponse = () => lost == "mount" && Lose();

                await WriteAsync(mount, isAppend: true, 0, "ab");
                await mount.PauseAsync();
                await second!;
                await world.RecoverAsync();

                Assert.Equal($"{Begun}ab", Read(world).Replace("X", "", StringComparison.Ordinal));
                Assert.Single(Read(world), 'X');

                bool Lose()
                {
                    if (second is not null)
                        return false;
                    second = Task.CompletedTask;
                    second = other.SyncAsync(null, "X"u8.ToArray());
                    return true;
                }
            }
        );

    [Fact]
    public void A_series_follows_its_renamed_file() =>
        Run(
            async (world, mount) =>
            {
                Assert.IsType<Done>(world.Servers.Ask(h => new Rename(h, Path, $"{Path}2", false)));

                await WriteAsync(mount, isAppend: true, 0, "ab");

                Assert.Equal([Errno.Stale], mount.Errors);
                Assert.Equal($"{Begun}ab", Read(world, world.Servers.Find($"{Path}2")));
            }
        );

    [Fact]
    public void A_recall_ends_the_series_with_its_next_commit() =>
        Run(
            async (world, mount) =>
            {
                Assert.IsType<Unknown>(world.Servers.Ask(h => new OpenRead(h, Path)));

                await WriteAsync(mount, isAppend: true, 0, "a");

                Assert.False(mount.HasFollowUp);
                Assert.Equal(
                    Begun.Length + 1,
                    (int)Assert.IsType<Redirect>(world.Servers.Ask(h => new OpenRead(h, Path))).Size
                );
            }
        );

    [Fact]
    public void A_gateway_checks_the_writer_again_after_a_second() =>
        Run(
            async (world, mount) =>
            {
                var began = world.Eos.Now;
                while (mount.HasFollowUp)
                {
                    await WriteAsync(mount, isAppend: true, 0, "a");
                    await world.PauseAsync(TimeSpan.FromMilliseconds(50));
                }

                Assert.InRange((world.Eos.Now - began).TotalSeconds, 0.8, 1.2);
                Assert.Empty(world.Eos.State(world.Home().Id).Opens);
                Assert.Null(world.Servers.Find(Path)!.Opened?.Delegation);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_snapshot_ends_the_series_and_keeps_its_data(bool isAppend) =>
        FirstDay.Run(
            async (world, snapshots) =>
            {
                var mount = await BeginAsync(world, isAppend);
                snapshots.Create("second");

                await WriteAsync(mount, isAppend, 0, "a");

                Assert.Equal([Errno.Busy], mount.Errors);
                Assert.Equal(isAppend ? 0 : 1, snapshots.StoredFiles.Count(id => id != world.Servers.Find(Path)!.Id));
                var past = Assert.IsType<Redirect>(
                    world.Servers.Ask(h => new OpenRead(h, "/eos/dev/.snap/second/d/f"))
                );
                var data = SignedCapability.Peek(past.Capability)!.File;
                Assert.Equal(((ulong)Begun.Length, isAppend), (past.Size, data == world.Servers.Find(Path)!.Id));
            }
        );

    [Theory]
    [InlineData("configuration")]
    [InlineData("revocation")]
    [InlineData("immutable")]
    [InlineData("file ACL")]
    [InlineData("application lock")]
    [InlineData("unknown attribute")]
    [InlineData("unknown user attribute")]
    [InlineData("versioning")]
    [InlineData("delay")]
    public void A_follow_up_is_not_committed_after_a_change_that_a_gateway_would_notice(string change) =>
        Run(
            async (world, mount) =>
            {
                var (path, key, value) = change switch
                {
                    "immutable" => (InlineWorld.Folder, EntryAcl.SysKey, "z:i"),
                    "file ACL" => (Path, EntryAcl.SysKey, "z:i"),
                    "application lock" => (Path, LockRules.Key, "expires:2000000000,type:shared,owner:7:*"),
                    "unknown attribute" => (Path, "sys.future.rule", "1"),
                    "unknown user attribute" => (Path, "user.future.rule", "1"),
                    _ => ("", "", ""),
                };
                if (key.Length > 0)
                    world.Set(path, key, value);
                if (change == "versioning")
                    BucketInMemory.MakeVersioned(world.Eos, InlineWorld.Folder);
                if (change == "configuration")
                    world.Eos.Instance.Set("other", "key", "value");
                if (change == "revocation")
                    world.Eos.Instance.Set(Lineage.RevokedSection, $"{CredentialIds.Token}a", "7");
                var commits = 0;
                world.Servers.Committed += (_, _) => commits++;
                world.Servers.Deciding += _ => world.Eos.Now += TimeSpan.FromSeconds(change == "delay" ? 1 : 0);

                Assert.Equal(Errno.Busy, await mount.TryFollowUpAsync("a"u8.ToArray()));

                Assert.Equal((0, Begun), (commits, Read(world)));
            }
        );

    [Fact]
    public void A_changed_digest_ends_the_series_without_failing_a_write() =>
        Run(
            async (world, mount) =>
            {
                world.Set(Path, "sys.future.rule", "1");

                await WriteAsync(mount, isAppend: true, 0, "ab");

                Assert.Equal([Errno.Busy], mount.Errors);
                Assert.Equal($"{Begun}ab", Read(world));
            }
        );

    [Fact]
    public void The_locks_of_a_database_do_not_end_a_series() =>
        Run(
            async (world, mount) =>
            {
                var claim = new LockClaim(1, [new RangeLock(LockKind.Write, 0, 9)], IsRenewal: false);
                var inode = world.Servers.Find(Path)!.Inode;
                Assert.IsType<Done>(
                    world.Servers.Ask(h => new MountProtocol.HoldLocks(h, Path, inode, claim), FirstDay.User)
                );
                Assert.Contains(RangeLockRules.Key, world.Servers.Find(Path)!.Attributes.Keys);

                Assert.Null(await mount.TryFollowUpAsync("a"u8.ToArray()));
            }
        );

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("expiring ancestor", false)]
    [InlineData("link", false)]
    public void A_series_needs_current_settings_of_other_directories(string condition, bool hasFollowUp) =>
        Run(
            async (world, mount) =>
            {
                await mount.PauseAsync();
                if (condition == "link")
                    world.Set(InlineWorld.Folder, AttributeRules.LinkKey, "/eos/dev/proc");
                if (condition == "expiring ancestor")
                {
                    var (cache, now) = (world.Eos.Facts.Cache, world.Eos.Now);
                    var top = cache.Record(world.Home().Parent, now)!;
                    cache.Remember(top, now + (TimeSpan.FromMilliseconds(100) - NamespaceInMemory.CacheTime));
                    Assert.Null(cache.Find(top.Id, "d", now)); // Another request is about to refresh the record.
                }

                await WriteAsync(mount, isAppend: true, 0, "a");

                Assert.Equal(hasFollowUp, mount.HasFollowUp);
            }
        );

    [Fact]
    public void A_follow_up_records_the_holes_that_it_leaves() =>
        Run(
            async (world, mount) =>
            {
                await mount.SyncAsync(0x8000, "a"u8.ToArray());
                Assert.Equal($"{Begun.Length:x}-8000", world.Servers.Find(Path)!.Holes);

                await mount.SyncAsync(0x4000, "a"u8.ToArray());
                Assert.Equal($"{Begun.Length:x}-4000,4001-8000", world.Servers.Find(Path)!.Holes);
                Assert.True(mount.HasFollowUp);
            },
            isAppend: false
        );

    [Fact]
    public void A_fill_does_not_wait_for_a_follow_up() =>
        Run(
            async (world, mount) =>
            {
                var file = world.Servers.Find(Path)!;
                var target = world.Servers.Nodes.Select(node => node.Id).Except(file.Content.Locations).Single();
                var call = new DirectoryProtocol.Call(world.Eos.Head().Op, 0, Caller.Root);
                var fill = new Fill(call.Op, target, file.Content.Locations[0], null, FileVersion.Of(file));
                var start = new SetFill(world.Home().Id, call, "f", file.Id, fill, file.Content.Locations, null);
                Assert.IsType<DirectoryProtocol.Done>(world.Eos.Tell(start));

                await WriteAsync(mount, isAppend: true, 0, "ab");

                Assert.Equal([Errno.Busy], mount.Errors);
                Assert.False(mount.HasFollowUp);
                Assert.Equal(fill.Id, world.Servers.Find(Path)!.Content.ActiveFill?.Id);
                Assert.Equal($"{Begun}ab", Read(world));
            },
            nodes: 3
        );

    internal static void Run(
        Func<InlineWorld, SimMount, Task> test,
        bool isAppend = true,
        ulong seed = 1,
        int nodes = 2
    ) => FirstDay.Run(async world => await test(world, await BeginAsync(world, isAppend)), nodes, seed);

    private static async Task<SimMount> BeginAsync(InlineWorld world, bool isAppend)
    {
        var mount = new SimMount(world.Servers, Path, id: 1);
        await mount.CreateAsync("old.xxx"u8[..(isAppend ? 4 : 7)].ToArray());
        await WriteAsync(mount, isAppend, 4, "123");
        Assert.True(mount.HasFollowUp);
        return mount;
    }

    /// <summary>Writes and syncs one character at a time.</summary>
    internal static async Task WriteAsync(SimMount mount, bool isAppend, long at, string text)
    {
        foreach (var character in text)
            await mount.SyncAsync(isAppend ? null : at++, [(byte)character]);
    }

    internal static void RestartDead(InlineWorld world)
    {
        foreach (var node in world.Servers.Nodes.Where(node => node.Process.IsDead))
            node.Restart();
    }

    internal static void Kill(InlineWorld world)
    {
        foreach (var node in world.Servers.Nodes)
        {
            node.LosesPower = true;
            node.Kill();
        }
    }

    /// <summary>Returns the verified text that both replicas hold.</summary>
    internal static string Read(InlineWorld world, FileRecord? version = null)
    {
        var file = version ?? world.Servers.Find(Path)!;
        Assert.Equal(2, file.Content.Locations.Length);
        return Assert.Single(file.Content.Locations.Select(ReadReplica).Distinct());

        string ReadReplica(FsId fs)
        {
            using var stored = world.Servers[fs].Inspector.Open(file.Id, file.Open);
            return Encoding.ASCII.GetString(UpdatedReplica.ReadAll(stored));
        }
    }
}
