using System.Collections.Immutable;
using Eos.Fst;
using Eos.Tests.Support.Files;
using Eos.Traffic;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>Holds the cost of a new object with two replicas, with the settings of <see cref="FirstDay"/>.</summary>
public class UploadStepCountTests
{
    [Theory]
    [InlineData(4 << 10)]
    [InlineData((64 << 10) + 1)]
    [InlineData(128 << 10)]
    [InlineData(1 << 20)]
    public void A_PUT_of_up_to_a_MiB_takes_one_request_one_commit_and_one_sync_per_replica(int size) =>
        Run(async world =>
        {
            world.Gateway.DelayOf = message =>
            {
                Assert.False(message is InlineProtocol.StoreReplica { Bytes.Length: > SmallBytes }, "Raft would wait");
                return TimeSpan.FromMilliseconds(1);
            };
            var put = new SimObjectPut(world, "f", new('x', size));
            var count = await world.CountAsync(async () => Assert.True(await put.StoreInlineAsync()));

            Assert.Equal(new(Requests: 1, Messages: 6, RoundTrips: 2, Commits: 1, Syncs: 2, count.Bytes), count);
            Assert.InRange(count.Bytes, 2 * size, 2 * (size + 8192));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_larger_PUT_opens_and_then_publishes_with_its_commit(bool hasLocalReplica) =>
        Run(async world =>
        {
            const int size = 3 << 20;
            var put = new SimObjectPut(world, "f", new('x', size)) { HasLocalReplica = hasLocalReplica };
            var count = await world.CountAsync(async () => Assert.True(await put.StoreDirectlyAsync()));

            Assert.Equal((2, 2), (count.Requests, count.Commits));
            Assert.InRange(count.Syncs, 2, 8);
            Assert.InRange(count.Bytes, 2 * size, 2.02 * size);
        });

    /// <remarks>Each location also writes its record and its page checksums, with one call each.</remarks>
    [Theory]
    [InlineData("replica", 2, false)]
    [InlineData("replica", 2, true)]
    [InlineData("replica", 3, true)]
    [InlineData("rs:2+1", 3, true)]
    public void A_bulk_upload_writes_a_block_or_more_with_each_call(string layout, int locations, bool isRedirected) =>
        Run(async world =>
        {
            const int size = 6 << 20;
            world.Set(InlineWorld.Folder, "sys.forced.layout", layout);
            world.Set(InlineWorld.Folder, "sys.forced.nstripes", $"{locations}");
            await world.PauseAsync(TimeSpan.FromSeconds(2));
            var before = world.Servers.Nodes.Sum(node => node.Disk.Writes);

            Assert.True(
                await (
                    isRedirected
                        ? new WriteOnceClient(world).PutAsync(new byte[size])
                        : new SimObjectPut(world, "f", new('x', size)) { HasLocalReplica = true }.StoreDirectlyAsync()
                )
            );

            var blocks = (layout == "replica" ? size : size / 2) / BlockTable.UsualBlockSize;
            var writes = world.Servers.Nodes.Sum(node => node.Disk.Writes) - before;
            Assert.InRange(writes, locations, locations * (blocks + 2));
        });

    [Theory]
    [InlineData(SmallBytes, 1)]
    [InlineData(SmallBytes + 1, 2)]
    public void A_receipt_saves_a_redirected_upload_one_commit(ulong size, int commits) =>
        Run(async world =>
        {
            var count = await world.CountAsync(() =>
            {
                world.Eos.Put($"{InlineWorld.Folder}/f", FirstDay.User, size);
                return Task.CompletedTask;
            });
            Assert.Equal(commits, count.Commits);
        });

    [Theory]
    [InlineData(FirstDay.User + 1, true, true)]
    [InlineData(FirstDay.User, false, true)]
    [InlineData(FirstDay.User, true, false)]
    public void Only_a_limit_on_the_callers_own_writes_changes_the_steps(uint limited, bool isWrite, bool isInline) =>
        Run(async world =>
        {
            var flow = new Flow(new(TrafficKey.User, $"{limited}"), isWrite);
            world.Eos.Traffic = new(world.Eos);
            world.Eos.Traffic.Shaper.ApplyPlan(new(ImmutableDictionary<Flow, double>.Empty.Add(flow, 1000), []));

            Assert.Equal(isInline, await new SimObjectPut(world, "f", "x").StoreInlineAsync());
        });

    private static void Run(Func<InlineWorld, Task> test) =>
        FirstDay.Run(
            async world =>
            {
                Assert.True(await new SimObjectPut(world, "first", "x").StoreInlineAsync());
                await test(world);
            },
            nodes: 3
        );
}
