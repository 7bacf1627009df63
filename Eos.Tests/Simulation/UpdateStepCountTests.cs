using System.Buffers;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.UpdatedReplica;

namespace Eos.Tests.Simulation;

/// <summary>Counts the commits, syncs and bytes of updates of a file with two replicas.</summary>
public class UpdateStepCountTests
{
    private const string Path = $"{InlineWorld.Folder}/f";
    private const int Replicas = 2;
    private const int Page = 4096;
    private const int Packed = 50_000;
    private const int Large = 2_000_000;

    [Theory]
    [InlineData(Packed)]
    [InlineData(Large)]
    public void An_append_writes_each_byte_once(int size) =>
        FirstDay.Run(async world =>
        {
            await CreateAndUpdateAsync(world, size);
            foreach (var length in (int[])[Page, 100_000, 3_000_000])
            {
                var count = await CountAsync(world, Write(size, length));
                Assert.Equal((2, 3 * Replicas), (count.Commits, count.Syncs));
                Assert.InRange(count.Bytes, Replicas * length, 1.1 * Replicas * length);
                size += length;
            }
        });

    [Fact]
    public void An_append_with_a_new_header_writes_each_appended_byte_once() =>
        FirstDay.Run(async world =>
        {
            await CreateAndUpdateAsync(world, Large);
            var count = await CountAsync(world, Write(Large, 100_000), Write(0, 300));
            Assert.Equal((2, 4 * Replicas), (count.Commits, count.Syncs));
            Assert.InRange(count.Bytes, Replicas * 100_000, Replicas * 110_000);
        });

    [Theory]
    [InlineData(Packed)]
    [InlineData(Large)]
    public void A_synced_page_is_written_twice(int size) =>
        FirstDay.Run(async world =>
        {
            await CreateAndUpdateAsync(world, size);
            foreach (var at in (int[])[0, size / 2, size - Page])
            {
                var count = await CountAsync(world, Write(at, Page));
                Assert.Equal((2, 3 * Replicas), (count.Commits, count.Syncs));
                Assert.InRange(count.Bytes, 2 * Replicas * Page, 2.2 * Replicas * Page);
            }
        });

    [Fact]
    public void The_first_update_creates_the_journal_with_two_more_syncs() =>
        FirstDay.Run(async world =>
        {
            await CreateAsync(world, Large);
            var count = await CountAsync(world, Write(0, Page));
            Assert.Equal((2, 5 * Replicas), (count.Commits, count.Syncs));
            Assert.InRange(count.Bytes, 0, 4 * Replicas * Page);
        });

    [Fact]
    public void Synced_pages_in_a_file_of_64_GiB_rarely_rewrite_its_block_checksums()
    {
        const int blocks = 1 << 18;
        const int writes = 1500;
        var replica = new UpdatedReplica(1, 0);
        var record = FillWithZeros(replica, blocks);
        var page = HttpFiles.Bytes(1, Page);
        var costs = new List<long>();
        for (var write = 1u; write <= writes; write++)
        {
            var before = replica.Device.BytesWritten;
            var next = record with { Open = new OpenId(new OpId(Guid.Empty, 1 + write)), Generation = write };
            using (var update = replica.Disk.BeginUpdate(next, record.Open))
            {
                update.Write(page, write * 7919L % blocks * Block);
                update.Complete(record = next with { Checksum = update.Sum() });
            }
            replica.Disk.Keep(Id, record.Open);
            costs.Add(replica.Device.BytesWritten - before);
        }

        Assert.InRange(costs[0], 0, 3 * Page);
        Assert.InRange(costs.Average(), 0, 5 * Page);
        Assert.Single(costs, cost => cost > 7 * Page);
    }

    /// <summary>Makes a sparse replica look fully written, with a checksum for every block.</summary>
    private static ReplicaRecord FillWithZeros(UpdatedReplica replica, int blocks)
    {
        var table = new BlockTableBuilder(ChecksumType.Adler32);
        var crc = Castagnoli.Compute(new byte[Block]);
        var sum = ChecksumStream.ComputeNumber(ChecksumType.Adler32, new byte[Block]);
        while (table.Count < blocks)
            table.Add(crc, sum, Block);
        var record = replica.Committed.Record with { Size = (ulong)blocks * Block, Checksum = table.CombinedChecksum };
        replica.Data.SetLength((long)record.Size);
        replica.Disk.Rewrite(record with { Blocks = table.ToTable() });
        return record;
    }

    /// <summary>Creates the file, and takes it out of its pack if it is small.</summary>
    private static async Task CreateAndUpdateAsync(InlineWorld world, int size)
    {
        await CreateAsync(world, size);
        await CountAsync(world, Write(0, 1));
    }

    private static async Task CreateAsync(InlineWorld world, int size)
    {
        var (server, admission) = Open(world, h => new OpenWrite(h, Path, (ulong)size, true, null));
        await using var file = (await server.OpenWriteAsync(admission, new(null, []), null, default)).Value!;
        Assert.Null(await file.WriteAsync(0, new ReadOnlySequence<byte>(new byte[size]), default));
        Assert.Null((await file.CloseAsync(default)).Refusal);
        await world.PauseAsync(TimeSpan.FromSeconds(30));
    }

    /// <summary>Updates the file as a PATCH or a mount does, and waits until all replicas are finalized.</summary>
    private static Task<StepCount> CountAsync(InlineWorld world, params FileChange[] writes) =>
        world.CountAsync(async () =>
        {
            var (server, admission) = Open(world, h => new OpenUpdate(h, Path));
            await using var file = (await server.OpenUpdateAsync(admission, null, default)).Value!;
            foreach (var (at, bytes) in writes)
                Assert.Null(await file.WriteAsync(at, new ReadOnlySequence<byte>(bytes!.Value), default));
            Assert.Null((await file.CloseAsync(default)).Refusal);
            await world.PauseAsync(TimeSpan.FromSeconds(30));
            world.CheckDisks();
        });

    private static (DataServer Server, Admission Admission) Open(InlineWorld world, Func<Head, IRequest> request)
    {
        var redirect = Assert.IsType<Redirect>(world.Servers.Ask(request, FirstDay.User));
        var server = world.Servers[redirect.Locations[0]].Process.Server;
        return (server, server.Admit(redirect.Capability, CapabilityOperation.Write, null).Value!);
    }
}
