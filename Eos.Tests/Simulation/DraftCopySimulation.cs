using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Transfers;

namespace Eos.Tests.Simulation;

/// <summary>A job's output flows to the other replicas while the job writes, and nothing depends on that.</summary>
public class DraftCopySimulation
{
    private const int Basket = 30_000;
    private const int Baskets = 8;
    private const int OutputBytes = Basket * Baskets;

    /// <summary>What a commit may send if it only refers to the data.</summary>
    private const int ReferenceBytes = 1000;

    [Theory]
    [InlineData("new", 2)]
    [InlineData("new", 3)]
    [InlineData("replaced", 2)]
    [InlineData("replaced", 3)]
    [InlineData("synced", 2)]
    public void A_commit_sends_no_data_that_was_written_earlier(string file, int replicas) =>
        Job.Run(file, replicas, async job =>
        {
            var before = await job.Client.ReadAsync();
            await job.WriteAsync();
            Assert.Equal(replicas - 1, job.Copies.Count);
            await job.Client.CheckAsync(before);

            Assert.InRange(await job.CloseAsync(), 1, ReferenceBytes);
        });

    [Theory]
    [InlineData("new")]
    [InlineData("replaced")]
    public void A_replica_whose_node_takes_no_copies_gets_the_data_with_the_commit(string file) =>
        Job.Run(file, replicas: 3, async job =>
        {
            var refused = 0;
            job.BeforeCopies(job.Second, () =>
            {
                refused++;
                throw new PeerFault(job.Second.Id, Errno.AccessDenied, "the capability is not for writing");
            });
            await job.WriteAsync();

            Assert.InRange(await job.CloseAsync(), OutputBytes, OutputBytes + (2 * ReferenceBytes));
            Assert.Equal(1, refused);
        });

    [Theory]
    [InlineData("new")]
    [InlineData("replaced")]
    public void A_silent_copy_delays_no_write_and_does_no_harm_when_it_wakes(string file) =>
        Job.Run(file, replicas: 2, async job =>
        {
            var (requests, woken) = (0, new TaskCompletionSource());
            job.BeforeCopies(job.Second, () => ++requests < 3 ? Task.CompletedTask : woken.Task);
            await job.WriteAsync();
            Assert.Null(await job.Handle.SyncAsync(default));
            Assert.Equal(3, requests);

            woken.SetResult();
            await job.CloseAsync();
        });

    [Theory]
    [InlineData("new", "damaged")]
    [InlineData("new", "expired")]
    [InlineData("new", "restarted")]
    [InlineData("replaced", "damaged")]
    [InlineData("replaced", "expired")]
    [InlineData("replaced", "restarted")]
    public void A_copy_that_is_lost_before_the_commit_is_replaced_by_the_data(string file, string loss) =>
        Job.Run(file, replicas: 2, async job =>
        {
            await job.WriteAsync();
            if (loss == "damaged")
                job.Second.Disk.Names[Assert.Single(job.Copies)]!.Flip(3 * Basket);
            else if (loss == "expired")
                await job.World.PauseAsync(TimeSpan.FromSeconds(DraftCopies.MaxIdleTicks + 2));
            else
                await job.RestartAsync(job.Second);
            Assert.Equal(loss == "damaged" ? 1 : 0, job.Copies.Count);

            Assert.InRange(await job.CloseAsync(), OutputBytes, 3 * OutputBytes);
        });

    [Theory]
    [InlineData("new", WriteOnceSimulation.Fault.PowerCut)]
    [InlineData("new", WriteOnceSimulation.Fault.FullDisk)]
    [InlineData("replaced", WriteOnceSimulation.Fault.PowerCut)]
    [InlineData("replaced", WriteOnceSimulation.Fault.FullDisk)]
    public void No_failure_of_the_second_replica_in_mid_stream_reaches_the_job(
        string file,
        WriteOnceSimulation.Fault fault
    )
    {
        var step = 0;
        for (var left = -1; left < 0; step += 3)
        {
            left = step;
            Job.Run(file, replicas: 2, async job =>
            {
                job.Second.Process.Volume.Calling = () =>
                {
                    if (left-- == 0)
                        WriteOnceSimulation.Inject(fault, job.Second);
                };
                await job.WriteAsync(baskets: 3);

                job.Second.Process.Volume.Calling = null;
                job.Second.Disk.LimitFreeSpace(null);
                await job.World.RecoverAsync();
                await job.CloseAsync();
            });
        }
        Assert.InRange(step, 10, 2000);
    }

    [Fact]
    public void A_damaged_draft_is_not_committed_although_its_copy_is_intact() =>
        Job.Run("new", replicas: 2, async job =>
        {
            await job.WriteAsync();
            job.Head.Disk.Names.Single(name => name.Key.EndsWith(DraftData.Suffix)).Value!.Flip(3 * Basket);

            Assert.Equal(Errno.InputOutput, (await job.Handle.CloseAsync(default))?.Why);
            await job.CheckAsync([]);
        });

    [Fact]
    public void An_abandoned_draft_leaves_no_copy() => Job.Run("new", replicas: 2, async job =>
        {
            await job.WriteAsync();
            await job.Handle.AbandonAsync();
            await job.CheckAsync([]);
        });

    [Fact]
    public void Data_that_a_checkpoint_rolls_back_is_not_committed_from_its_copy() =>
        Job.Run("new", replicas: 2, async job =>
        {
            Assert.Null(await job.Handle.BeginCheckpointAsync());
            await job.WriteAsync();
            Assert.Null(await job.Handle.EndCheckpointAsync(counts: false));
            job.Expected = [];
            await job.WriteAsync();

            Assert.InRange(await job.CloseAsync(), 1, ReferenceBytes);
        });

    [Fact]
    public void Bytes_that_another_writer_has_committed_into_a_gap_of_the_draft_are_kept() =>
        Job.Run("new", replicas: 2, async job =>
        {
            var (other, _) = await job.Client.OpenAsync(WriteOnceClient.Path);
            await job.WriteAsync();
            var change = new FileChange(Job.GapStart, HttpFiles.Bytes(200, 10));
            await WriteOnceClient.WriteAsync(other, change);
            Assert.Null(await other.CloseAsync(default));
            job.Expected = FileChange.Apply(job.Expected, [change]);

            await job.CloseAsync();
        });

    [Fact]
    public void The_copy_of_a_killed_server_expires_and_its_draft_is_committed() =>
        Job.Run("new", replicas: 2, async job =>
        {
            await job.WriteAsync();
            await job.RestartAsync(job.Head);
            await job.World.PauseAsync(TimeSpan.FromSeconds(DraftCopies.MaxIdleTicks));
            await job.CheckAsync(job.Expected);
        });

    private sealed class Job(InlineWorld world, WriteOnceClient client, WriteHandle handle, SimNode head)
    {
        /// <summary>The start of a range between the header and the first basket that is never written.</summary>
        public const int GapStart = 80;

        private int _seed;

        public InlineWorld World => world;

        public WriteOnceClient Client => client;

        public WriteHandle Handle => handle;

        public SimNode Head => head;

        public SimNode Second => world.Servers.Nodes.First(node => node != head);

        public byte[] Expected { get; set; } = [];

        public List<string> Copies =>
            [.. world.Servers.Nodes.SelectMany(node => node.Disk.Names.Keys).Where(name => name.Contains(".eostemp/"))];

        public static void Run(string file, int replicas, Func<Job, Task> test) =>
            InlineWorld.Run(
                async world =>
                {
                    world.Set(InlineWorld.Folder, "sys.forced.nstripes", $"{replicas}");
                    var client = new WriteOnceClient(world);
                    if (file == "replaced")
                        Assert.True(await client.PutAsync([1, 2, 3]));
                    var (handle, head) = await client.CreateAsync();
                    var job = new Job(world, client, handle, head);
                    if (file == "synced")
                    {
                        await job.WriteAsync();
                        Assert.Null(await handle.SyncAsync(default));
                    }
                    await test(job);
                },
                hasPacks: file != "replaced", // A pack would take a file of this size.
                nodes: replicas
            );

        /// <summary>Writes as ROOT does: baskets in order, and the header first and last.</summary>
        public async Task WriteAsync(int baskets = Baskets)
        {
            await WriteAsync(0, 64);
            for (var n = 0; n < baskets; n++)
                await WriteAsync(Math.Max(100, Expected.Length), Basket);
            await WriteAsync(0, GapStart);
        }

        public void BeforeCopies(SimNode node, Func<Task> act) =>
            world.Servers.Connecting = to =>
                to.Capability.Operation == CapabilityOperation.CopyDraft && to.Place.Fs == node.Id
                    ? act()
                    : Task.CompletedTask;

        public Task RestartAsync(SimNode node)
        {
            node.Kill();
            return world.RecoverAsync();
        }

        /// <summary>Closes the file, checks that it survives a power cut, and returns the bytes sent.</summary>
        public async Task<long> CloseAsync()
        {
            var before = world.Servers.BodyBytes;
            Assert.Null(await handle.CloseAsync(default));
            var sent = world.Servers.BodyBytes - before;
            await CheckAsync(Expected);

            foreach (var node in world.Servers.Nodes)
            {
                node.LosesPower = true;
                node.Kill();
            }
            await world.RecoverAsync();
            await CheckAsync(Expected);
            return sent;
        }

        public async Task CheckAsync(byte[] expected)
        {
            await world.PauseAsync(TimeSpan.FromSeconds(2));
            await client.CheckAsync(expected);
            Assert.Empty(Copies);
        }

        private async Task WriteAsync(int at, int length)
        {
            var change = new FileChange(at, HttpFiles.Bytes(++_seed, length));
            Assert.Equal(1, await WriteOnceClient.WriteAsync(handle, change));
            Expected = FileChange.Apply(Expected, [change]);
            await world.PauseAsync(TimeSpan.FromMilliseconds(100));
        }
    }
}
