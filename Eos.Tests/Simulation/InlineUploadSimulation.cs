using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>Runs inline uploads on the real gateway operations, directory rules, filesystem rules and disks.</summary>
public class InlineUploadSimulation
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1),
        Second = TimeSpan.FromSeconds(1);

    public enum Victim
    {
        Gateway,
        Directory,
        OneDisk,
        AllNodes,
    }

    [Theory]
    [InlineData(Victim.Gateway, true)]
    [InlineData(Victim.Directory, true)]
    [InlineData(Victim.OneDisk, true)]
    [InlineData(Victim.OneDisk, false)]
    [InlineData(Victim.AllNodes, true)]
    [InlineData(Victim.AllNodes, false)]
    public void A_crash_at_any_step_leaves_the_old_file_or_the_whole_new_one(Victim victim, bool hasPacks)
    {
        var outcomes = new HashSet<string>();
        for (var (step, hasCrashed) = (0, true); hasCrashed; step++)
            InlineWorld.Run(
                async world =>
                {
                    var left = step;
                    var result = await OverwriteAsync(world, () => world.Gateway.Stepping = () =>
                        {
                            if (left-- == 0)
                                Crash(world, victim);
                        });
                    outcomes.Add(result);
                    hasCrashed = left < 0;
                },
                (ulong)step,
                hasPacks
            );
        Assert.Equal(["new", "old"], outcomes.Order());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_power_cut_at_any_disk_call_loses_no_acknowledged_file(bool hasPacks)
    {
        var outcomes = new HashSet<string>();
        for (var (calls, hasCrashed) = (1, true); hasCrashed && calls <= 40; calls++)
            InlineWorld.Run(
                async world =>
                {
                    var volume = world.Servers.Nodes[0].Process.Volume;
                    world.Servers.Nodes[0].LosesPower = true;
                    outcomes.Add(await OverwriteAsync(world, () => volume.CallsUntilCrash = calls));
                    hasCrashed = volume.IsDead;
                },
                (ulong)calls,
                hasPacks
            );
        Assert.Equal(["new", "old"], outcomes.Order());
    }

    [Fact]
    public void A_commit_that_arrives_after_the_replicas_were_given_up_is_rejected() =>
        InlineWorld.Run(async world =>
        {
            world.Gateway.DelayOf = message => message is DirectoryProtocol.OpenFile ? 30 * Second : Moment;
            Assert.Null(await world.Gateway.RunAsync(world.Put("f", "late")));
            await world.RecoverAsync();

            Assert.Null(world.Read("f"));
            world.CheckDisks();
        });

    [Fact]
    public void Replicas_are_not_dropped_if_a_copy_of_the_rejected_commit_may_succeed() =>
        InlineWorld.Run(async world =>
        {
            await world.Gateway.RunAsync(world.Put("f", "old"));
            var commits = 0;
            world.Gateway.DelayOf = message =>
                message is DirectoryProtocol.OpenFile && commits++ == 0 ? Second : Moment;
            var answer = await world.Gateway.RunAsync(world.Put("f", "new") with { Overwrite = false });
            Assert.Equal(Errno.Exists, Assert.IsType<Refused>(answer).Why);
            Assert.IsType<Done>(world.Eos.Do(new RemoveFile(world.Eos.HeadOfAnother(), $"{InlineWorld.Folder}/f")));
            await world.RecoverAsync();

            Assert.Equal("new", world.Read("f"));
            world.CheckDisks();
        });

    [Fact]
    public void A_rejected_upload_frees_its_replicas_at_once() =>
        InlineWorld.Run(async world =>
        {
            await world.Gateway.RunAsync(world.Put("f", "old"));
            var answer = await world.Gateway.RunAsync(world.Put("f", "new") with { Overwrite = false });
            await world.PauseAsync(Second);

            Assert.Equal(Errno.Exists, Assert.IsType<Refused>(answer).Why);
            Assert.Equal("old", world.Read("f"));
            world.CheckDisks();
        });

    [Fact]
    public void The_directory_decides_on_its_current_permissions_and_a_stranger_writes_to_no_disk() =>
        InlineWorld.Run(async world =>
        {
            Assert.IsType<Status>(await world.Gateway.RunAsync(world.Put("first", "x", uid: 1001)));
            var directory = world.Eos.FindOwner(world.Servers.Find($"{InlineWorld.Folder}/first")!.Id)!.Value;
            world.Eos.Damage(directory, state => state with { Self = state.Self! with { Mode = 0x1ed } });

            var cached = await world.Gateway.RunAsync(world.Put("second", "x", uid: 1001));
            await world.PauseAsync(Second);
            world.Eos.ClearPathCache();
            var written = world.Servers.Nodes[0].Process.Gate.Meter.BytesWritten;
            var fresh = await world.Gateway.RunAsync(world.Put("third", "x", uid: 1001));

            Assert.All([cached, fresh], answer => Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(answer).Why));
            Assert.Equal((2, 2), (written, world.Servers.Nodes[0].Process.Gate.Meter.BytesWritten));
            world.CheckDisks();
        });

    [Fact]
    public void A_retry_at_another_gateway_does_not_store_the_file_twice() =>
        InlineWorld.Run(async world =>
        {
            world.Set(InlineWorld.Folder, "sys.versioning", "5");
            await world.Gateway.RunAsync(world.Put("f", "old"));
            var request = world.Put("f", "new");

            var first = Assert.IsType<Status>(await world.Gateway.RunAsync(request));
            var again = Assert.IsType<Status>(await new SimGateway(world.Servers).RunAsync(request));
            var general = Assert.IsType<Status>(
                world.Eos.Do(request with { Source = new() { Sender = request.Source.Sender } })
            );
            await world.PauseAsync(Second);

            Assert.Equal([first.Entry.Id, first.Entry.Id], [again.Entry.Id, general.Entry.Id]);
            var version = Assert.Single(world.Eos.Ls($"{InlineWorld.Folder}/.sys.v#.f"));
            Assert.Equal(("new", "old"), (world.Read("f"), world.Read($".sys.v#.f/{version}")));
            world.CheckDisks();
        });

    [Fact]
    public void Two_gateways_that_run_the_first_upload_of_a_mount_do_not_drop_each_others_replicas()
    {
        for (var lead = 0; lead < 8; lead++)
            InlineWorld.Run(async world =>
            {
                var request = await world.CreateByMountAsync("f", "data");
                var first = world.Gateway.RunAsync(request);
                await world.PauseAsync(lead * Moment);
                await new SimGateway(world.Servers).RunAsync(request);
                var answer = await first;
                await world.RecoverAsync();

                if (answer is Status || world.Servers.Find(request.Path)!.Content.Size > 0)
                    Assert.Equal("data", world.Read("f"));
                world.CheckDisks();
            });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_ticket_of_a_create_does_not_let_a_second_upload_reuse_the_file_id(bool isInline) =>
        InlineWorld.Run(async world =>
        {
            var request = await world.CreateByMountAsync("f", "data");
            Assert.IsType<Status>(await world.Gateway.RunAsync(request));
            var options = isInline ? NoOptions : NoOptions.Add("eos.checksumtype", "adler");

            var answer = await world.Gateway.RunAsync(
                request with
                {
                    Head = request.Head with { Op = world.Eos.Head().Op },
                    Options = options,
                }
            );
            await world.RecoverAsync();

            Assert.True(answer is Refused { Why: Errno.Stale } || ((Redirect)answer!).File != request.Replaces);
            Assert.Equal("data", world.Read("f"));
            world.CheckDisks();
        });

    [Fact]
    public void The_first_upload_of_a_mount_does_not_fill_another_file_that_has_taken_the_name() =>
        InlineWorld.Run(async world =>
        {
            var request = await world.CreateByMountAsync("f", "data");
            world.Eos.Must(h => new Rename(h, request.Path, $"{request.Path}2", false));
            await world.CreateByMountAsync("f", "other");

            Assert.Equal(Errno.Stale, Assert.IsType<Refused>(await world.Gateway.RunAsync(request)).Why);
            await world.RecoverAsync();

            Assert.Equal(0ul, world.Servers.Find(request.Path)!.Content.Size);
            world.CheckDisks();
        });

    [Fact]
    public void A_late_upload_of_a_mount_does_not_replace_newer_data() =>
        InlineWorld.Run(async world =>
        {
            var request = await world.CreateByMountAsync("f", "data");
            var retry = request with { Head = request.Head with { Op = world.Eos.Head().Op }, Size = 5 };
            world.Gateway.DelayOf = message => message is InlineProtocol.Response ? Second / 2 : Moment;
            var late = world.Gateway.RunAsync(request);
            await world.PauseAsync(Second / 4);
            Assert.IsType<FstProtocol.Committed>(world.Eos.Commit(Assert.IsType<Redirect>(world.Eos.Do(retry)), 5));

            Assert.IsNotType<Status>(await late);
            Assert.Equal(5ul, world.Servers.Find(request.Path)!.Content.Size);
        });

    [Theory]
    [InlineData("")]
    [InlineData("sub/")]
    [InlineData("sub/deep/")]
    public void An_upload_fails_if_its_cached_bucket_has_changed(string prefix) =>
        InlineWorld.Run(async world =>
        {
            world.Eos.Must(h => new MakeDirectory(h, $"{InlineWorld.Folder}/sub/deep", true, null));
            var record = ((DirectoryInformation)world.Servers.Ask(h => new Inform(h, InlineWorld.Folder))).Directory;
            var bucket = new CachedBucket(InlineWorld.Folder, record.Id, CachedBucket.DigestOf(record));
            Assert.IsType<Status>(await PutAsync("first"));

            // The gateway's own cache still has the old settings.
            world.Eos.Damage(record.Id, state =>
                state with
                {
                    Self = state.Self! with { Attributes = state.Self.Attributes.Add("user.changed", "1") },
                }
            );
            Assert.Equal(CachedBucket.StaleError.Why, Assert.IsType<Refused>(await PutAsync("second")).Why);
            await world.PauseAsync(Second);

            Assert.Null(world.Read($"{prefix}second"));
            world.CheckDisks();

            Task<IFinal?> PutAsync(string name) =>
                world.Gateway.RunAsync(world.Put(prefix + name, "x") with { Publication = new() { Bucket = bucket } });
        });

    [Fact]
    public void Lost_and_late_messages_lose_no_acknowledged_file()
    {
        var stored = 0;
        for (var seed = 1ul; seed <= 12; seed++)
            InlineWorld.Run(async world => stored += await UploadUnderFaultsAsync(world), seed, seed % 3 > 0, nodes: 3);
        Assert.InRange(stored, 100, int.MaxValue);
    }

    /// <returns>The number of acknowledged files.</returns>
    private static async Task<int> UploadUnderFaultsAsync(InlineWorld world)
    {
        var chances = world.Servers.Chances;
        var names = Enumerable.Range(0, 20).Select(number => $"f{number}").ToList();
        world.Servers.LossProbability = 0.1;
        var answers = await Task.WhenAll(
            names.ConvertAll(async name =>
            {
                await world.PauseAsync(chances.Between(0, 30_000));
                var gateway = new SimGateway(world.Servers)
                {
                    DelayOf = _ => chances.Chance(0.04) ? null : chances.Between(0, chances.Chance(0.05) ? 25_000 : 20),
                };
                return await gateway.RunAsync(world.Put(name, name) with { Head = world.Eos.HeadOfAnother() });
            })
        );
        await world.RecoverAsync();
        await world.RecoverAsync();

        foreach (var (name, answer) in names.Zip(answers))
            Assert.Contains(world.Read(name), (string?[])[name, answer is Status ? name : null]);
        world.CheckDisks();
        return answers.Count(answer => answer is Status);
    }

    /// <summary>Replaces a file while a fault is injected, and returns its text after the recovery.</summary>
    private static async Task<string> OverwriteAsync(InlineWorld world, Action injectFault)
    {
        Assert.IsType<Status>(await world.Gateway.RunAsync(world.Put("f", "old")));
        await world.PauseAsync(2 * Second);

        injectFault();
        var answer = await world.Gateway.RunAsync(world.Put("f", "new"));
        await world.PauseAsync(Second);
        await world.RecoverAsync();

        var text = world.Read("f");
        Assert.Contains(text, (string[])["new", answer is Status ? "new" : "old"]);
        world.CheckDisks();
        return text!;
    }

    internal static void Crash(InlineWorld world, Victim victim)
    {
        world.Gateway.IsDead = victim is Victim.Gateway or Victim.AllNodes;
        if (victim is Victim.Directory or Victim.AllNodes)
            world.Eos.CrashDirectories();
        var nodes = victim switch
        {
            Victim.OneDisk => [world.Servers.Nodes[0]],
            Victim.AllNodes => world.Servers.Nodes,
            _ => [],
        };
        foreach (var node in nodes)
        {
            node.LosesPower = true;
            node.Kill();
        }
    }
}
