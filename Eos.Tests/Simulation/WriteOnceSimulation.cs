using Eos.Fst;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

/// <summary>Interrupts each disk call with which a replica is written, or takes over parts or a draft.</summary>
public class WriteOnceSimulation
{
    private const int Block = BlockTable.UsualBlockSize;

    public enum Fault
    {
        Crash,
        PowerCut,
        FullDisk,
    }

    public static TheoryData<Fault, string> Uploads { get; } = WithEachFault("large", "small", "coded");

    public static TheoryData<Fault, int> Joins { get; } = WithEachFault(0, 1);

    public static TheoryData<Fault, string> CopiedOutputs { get; } = WithEachFault("new", "replaced");

    public static TheoryData<Fault, string> Outputs { get; } = WithEachFault("new", "replaced", "synced", "coded");

    [Theory]
    [MemberData(nameof(Uploads))]
    public void An_interrupted_upload_through_a_head_is_stored_whole_or_not_at_all(Fault fault, string kind)
    {
        foreach (var position in Enumerable.Range(0, 3))
            AtEachStep(fault, nodes: 3, (world, arm) => UploadAsync(world, () => arm(world.Servers.Nodes[position])));

        async Task<WriteOnceClient> UploadAsync(InlineWorld world, Action arm)
        {
            world.Set(InlineWorld.Folder, "sys.forced.layout", kind == "coded" ? "rs:2+1" : "replica");
            world.Set(InlineWorld.Folder, "sys.forced.nstripes", "3");
            var client = new WriteOnceClient(world);
            var bytes = HttpFiles.Bytes(1, kind == "small" ? 5000 : Block + 5000);
            arm();

            var isStored = await client.PutAsync(bytes);
            await RecoverAsync(world, fault);
            await world.PauseAsync(SimFilesystem.Settings.SettleTimeout);

            if (!isStored && world.Servers.Find(WriteOnceClient.Path) is null)
                Assert.True(await client.PutAsync(bytes));
            await client.CheckAsync(bytes);
            Assert.Equal(3, world.Servers.Find(WriteOnceClient.Path)!.Content.Locations.Length);
            return client;
        }
    }

    [Theory]
    [MemberData(nameof(Joins))]
    public void An_interrupted_join_keeps_its_parts_and_can_be_repeated(Fault fault, int node) =>
        AtEachStep(fault, nodes: 2, async (world, arm) =>
        {
            var client = new WriteOnceClient(world);
            var bytes = await client.PutPartsAsync(Block, 5000, 100);
            arm(world.Servers.Nodes[node]);

            var isStored = await client.JoinAsync(bytes.Length);
            if (isStored)
                client.RemoveParts();
            await RecoverAsync(world, fault);

            Assert.True(isStored || await client.JoinAsync(bytes.Length));
            await client.CheckAsync(bytes);
            return client;
        });

    [Theory]
    [InlineData(Fault.Crash)]
    [InlineData(Fault.PowerCut)]
    public void An_interrupted_deletion_leaves_no_segment(Fault fault) =>
        AtEachStep(fault, nodes: 2, async (world, arm) =>
        {
            var client = new WriteOnceClient(world);
            Assert.True(await client.JoinAsync((await client.PutPartsAsync(5000, 5000)).Length));
            arm(world.Servers.Nodes[0]);
            world.Servers.Ask(h => new Eos.Gateway.GatewayProtocol.RemoveFile(h, WriteOnceClient.Path));
            await world.PauseAsync(TimeSpan.FromSeconds(3));
            await RecoverAsync(world, fault);
            return client;
        });

    [Theory]
    [InlineData(Fault.Crash)]
    [InlineData(Fault.PowerCut)]
    [InlineData(Fault.FullDisk)]
    public void An_interrupted_update_of_segments_is_atomic_and_leaves_the_parts_alone(Fault fault) =>
        AtEachStep(fault, nodes: 2, async (world, arm) =>
        {
            var client = new WriteOnceClient(world);
            var old = await client.PutPartsAsync(5000, 5000, 5000);
            Assert.True(await client.JoinAsync(old.Length));
            FileChange[] changes =
            [
                new(4000, HttpFiles.Bytes(7, 2000)),
                new(9000, null),
                new(9500, HttpFiles.Bytes(8, 2000)),
            ];
            var (handle, node) = await client.OpenAsync(WriteOnceClient.Path);
            await WriteOnceClient.WriteAsync(handle, changes);
            arm(node);

            var isStored = await handle.CloseAsync(default) is null;
            await RecoverAsync(world, fault);

            var isOld = !isStored && (await client.ReadAsync()).Length == old.Length;
            await client.CheckAsync(isOld ? old : FileChange.Apply(old, changes));
            foreach (var (index, part) in old.Chunk(5000).Index())
                await client.CheckAsync(part, WriteOnceClient.PartPath(index));
            return client;
        });

    [Theory]
    [MemberData(nameof(Outputs))]
    public void An_interrupted_job_loses_only_what_a_draft_may_lose(Fault fault, string file) =>
        InterruptJob(fault, file, hitsHead: true);

    [Theory]
    [MemberData(nameof(CopiedOutputs))]
    public void A_replica_that_is_interrupted_while_it_takes_over_a_copy_has_the_whole_commit_or_none(
        Fault fault,
        string file
    ) => InterruptJob(fault, file, hitsHead: false);

    private static void InterruptJob(Fault fault, string file, bool hitsHead) =>
        AtEachStep(fault, nodes: file == "coded" ? 4 : 2, async (world, arm) =>
        {
            if (file == "coded")
            {
                world.Set(InlineWorld.Folder, "sys.forced.layout", "rs:2+2");
                world.Set(InlineWorld.Folder, "sys.forced.nstripes", "4");
            }
            var client = new WriteOnceClient(world);
            if (file == "replaced")
                Assert.Null(await (await client.CreateAsync()).Handle.CloseAsync(default));
            FileChange[] changes =
            [
                new(0, HttpFiles.Bytes(1, 64)),
                new(100, HttpFiles.Bytes(2, 9000)),
                new(9100, HttpFiles.Bytes(3, 9000)),
                new(0, HttpFiles.Bytes(4, 200)),
            ];
            var (handle, node) = await client.CreateAsync();
            var synced = file == "synced" ? await WriteOnceClient.WriteAsync(handle, changes[0]) : 0;
            Assert.Null(await handle.SyncAsync(default));
            arm(hitsHead ? node : world.Servers.Nodes.First(other => other != node));

            var written = synced + await WriteOnceClient.WriteAsync(handle, changes[synced..]);
            var isClosed = await handle.CloseAsync(default) is null;
            await RecoverAsync(world, fault);

            // A head that has died cannot drop the copy of its draft.
            if (hitsHead && world.Servers.Nodes.Any(other => other != node && HasCopy(other)))
                await world.PauseAsync(TimeSpan.FromSeconds(DraftCopies.MaxIdleTicks));

            var stored = await client.ReadAsync();
            var min = isClosed || (hitsHead && fault == Fault.Crash) ? written : synced;
            Assert.Contains(Enumerable.Range(min, changes.Length + 1 - min), count =>
                FileChange.Apply([], changes[..count]).AsSpan().SequenceEqual(stored)
            );
            return client;
        });

    private static bool HasCopy(SimNode node) => node.Disk.Names.Keys.Any(name => name.Contains("/.eostemp/"));

    private static TheoryData<Fault, T> WithEachFault<T>(params T[] values)
    {
        var rows = new TheoryData<Fault, T>();
        foreach (var fault in Enum.GetValues<Fault>())
            Array.ForEach(values, value => rows.Add(fault, value));
        return rows;
    }

    /// <summary>Ends the fault. A power cut finally hits every node, which shows what was not synced.</summary>
    private static async Task RecoverAsync(InlineWorld world, Fault fault)
    {
        await world.PauseAsync(TimeSpan.FromMilliseconds(10));
        foreach (var node in world.Servers.Nodes)
        {
            node.Process.Volume.Calling = null;
            node.Disk.LimitFreeSpace(null);
            node.LosesPower = fault == Fault.PowerCut;
            if (node.LosesPower)
                node.Kill();
        }
        await world.RecoverAsync();
    }

    /// <param name="test">Calls its second argument with the node whose later disk calls are counted.</param>
    private static void AtEachStep(
        Fault fault,
        int nodes,
        Func<InlineWorld, Action<SimNode>, Task<WriteOnceClient>> test
    )
    {
        var step = 0;
        for (var left = -1; left < 0; step++)
        {
            left = step;
            var failure = Record.Exception(() => InlineWorld.Run(RunAsync, (ulong)step, hasPacks: false, nodes));
            Assert.True(failure is null, $"step {step}: {failure}");

            async Task RunAsync(InlineWorld world)
            {
                var client = await test(world, node => node.Process.Volume.Calling = () =>
                    {
                        if (left-- == 0)
                            Inject(fault, node);
                    });
                await client.CheckRemovalAsync();
            }
        }
        Assert.InRange(step, 10, 2000);
    }

    internal static void Inject(Fault fault, SimNode node)
    {
        node.LosesPower = fault == Fault.PowerCut;
        if (fault == Fault.FullDisk)
            node.Disk.LimitFreeSpace(0);
        else
            node.Process.Volume.CallsUntilCrash = 1;
    }
}
