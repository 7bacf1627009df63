using System.Buffers;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>Counts the steps of reads with the settings of <see cref="FirstDay"/>.</summary>
public class ReadStepCountTests
{
    private const string Key = "year/month/f";
    private const string Path = $"{InlineWorld.Folder}/{Key}";
    private const int Page = 4096;
    private const int FarOffset = 1_500_000;

    private static readonly byte[] Large = HttpFiles.Bytes(1, 3_000_000);

    [Fact]
    public void A_small_GET_in_a_folder_looks_up_key_and_bucket_together_and_reads_one_replica() =>
        FirstDay.Run(async world =>
        {
            await StoreAsync(world, Large[..Page]);
            var (found, count) = await GetAsync(world);
            Assert.Equal((6, 2, 0), (count.Messages, count.RoundTrips, count.Commits));
            Assert.Equal(Large[..Page], found.Opened!.Bytes.ToArray());
            Assert.Equal(world.Home().Id, found.Bucket!.Id);
        });

    [Fact]
    public void A_large_GET_probes_no_port() =>
        FirstDay.Run(async world =>
        {
            await StoreAsync(world, Large);
            var (found, count) = await GetAsync(world);
            Assert.Equal((4, 1), (count.Messages, count.RoundTrips));
            Assert.Equal(2, found.Opened!.Locations.Length);
        });

    [Fact]
    public void A_GET_in_a_missing_folder_still_returns_the_bucket() =>
        FirstDay.Run(async world =>
        {
            var (found, _) = await GetAsync(world);
            Assert.Null(found.File);
            Assert.Equal(world.Home().Id, found.Bucket!.Id);
        });

    [Fact]
    public void A_relayed_read_probes_only_its_last_replica() =>
        FirstDay.Run(async world =>
        {
            var stored = await StoreAsync(world, Large);
            world.Eos.Refusing.UnionWith(stored.Locations);
            var open = new OpenRead(world.Eos.Head(FirstDay.User), Path) { IsRelayed = true };
            Assert.IsType<Redirect>(await world.Gateway.RunAsync(open));
            Assert.IsType<Unknown>(await world.Gateway.RunAsync(open with { Excluded = [stored.Locations[0]] }));
        });

    [Fact]
    public void A_node_that_sends_the_replicas_itself_probes_only_when_it_retries() =>
        FirstDay.Run(async world =>
        {
            var first = Assert.IsType<Redirect>(await world.Gateway.RunAsync(Put("")));
            world.Eos.Refusing.UnionWith(world.Servers.Nodes.Select(node => node.Id));
            Assert.IsType<Redirect>(await world.Gateway.RunAsync(Put("")));
            Assert.IsType<Unknown>(await world.Gateway.RunAsync(Put(first.Capability)));

            OpenWrite Put(string abandons) =>
                new(world.Eos.Head(FirstDay.User), $"{InlineWorld.Folder}/f", (ulong)Large.Length, true, null)
                {
                    Source = new() { Sender = UploadSender.Publisher },
                    Earlier = new() { IsConcurrent = true, Abandons = abandons },
                };
        });

    [Fact]
    public void Random_reads_open_no_file_after_the_first() =>
        FirstDay.Run(async world =>
        {
            var redirect = await StoreAsync(world, Large);
            await ReadAsync(world, redirect, FarOffset);
            var before = VolumeOf(world, redirect).Opens;
            for (var read = 1; read <= 50; read++)
            {
                var at = read * 104_729 % (Large.Length - Page);
                Assert.Equal(Large[at..(at + Page)], await ReadAsync(world, redirect, at));
            }

            Assert.Equal(before, VolumeOf(world, redirect).Opens);
        });

    [Fact]
    public void A_replica_is_closed_a_few_seconds_after_its_last_read() =>
        FirstDay.Run(async world =>
        {
            var redirect = await StoreAsync(world, Large);
            var volume = VolumeOf(world, redirect);
            var before = volume.Opens.Current;
            await ReadAsync(world, redirect, FarOffset);
            Assert.True(volume.Opens.Current > before);

            await world.PauseAsync(TimeSpan.FromSeconds(IdleReplicas.IdleTicks + 1));
            Assert.Equal(before, volume.Opens.Current);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_overwrite_shows_in_the_next_read_of_a_replica_that_was_open(bool isBeingRead) =>
        InlineWorld.Run(async world =>
        {
            var redirect = await StoreAsync(world, Large, uid: 0);
            var reader = await OpenAsync(world, redirect);
            Assert.Null((await reader.ReadAsync(new byte[Page], FarOffset, default)).Refusal);
            if (!isBeingRead)
                await reader.DisposeAsync();

            var (server, admission) = Admit(world, h => new OpenUpdate(h, Path), uid: 0);
            await using (var update = (await server.OpenUpdateAsync(admission, null, default)).Value!)
            {
                Assert.Null(await update.WriteAsync(FarOffset, new ReadOnlySequence<byte>(new byte[Page]), default));
                Assert.Null((await update.CloseAsync(default)).Refusal);
            }

            await world.PauseAsync(TimeSpan.FromSeconds(1));
            if (isBeingRead)
                await reader.DisposeAsync();
            Assert.Equal(new byte[Page], await ReadAsync(world, redirect, FarOffset));
        });

    [Fact]
    public void An_inline_read_does_not_return_a_newer_version_than_was_opened() =>
        InlineWorld.Run(async world =>
        {
            var redirect = await StoreAsync(world, Large[..Page], uid: 0);
            var (process, reads) = (world.Servers[redirect.Locations[0]].Process, new InlineReads());
            reads.ServeBy(new LocalTransfers(process.Server, new HandleServer(process.Parts, process.Handles)));
            Assert.Equal(Large[..Page], await reads.ReadAsync(redirect.Capability));

            var (server, admission) = Admit(world, h => new OpenUpdate(h, Path), uid: 0);
            await using (var update = (await server.OpenUpdateAsync(admission, null, default)).Value!)
            {
                Assert.Null(await update.WriteAsync(0, new ReadOnlySequence<byte>(new byte[Page]), default));
                Assert.Null((await update.CloseAsync(default)).Refusal);
            }

            await world.PauseAsync(TimeSpan.FromSeconds(1));
            Assert.Null(await reads.ReadAsync(redirect.Capability));
        });

    [Fact]
    public void A_deleted_replica_is_closed_at_once() =>
        FirstDay.Run(async world =>
        {
            var redirect = await StoreAsync(world, Large);
            var volume = VolumeOf(world, redirect);
            var before = volume.Opens.Current;
            await ReadAsync(world, redirect, FarOffset);
            world.Servers[redirect.Locations[0]].Process.Gate.Disk.Delete([redirect.File]);
            Assert.Equal(before, volume.Opens.Current);
        });

    private static SimVolume VolumeOf(InlineWorld world, Redirect redirect) =>
        world.Servers[redirect.Locations[0]].Process.Volume;

    /// <summary>Sends the request of an S3 GET, with or without a range, whose path and bucket are cached.</summary>
    private static async Task<(KeyProtocol.KeyFound Found, StepCount Count)> GetAsync(InlineWorld world)
    {
        var key = new KeyAddress(InlineWorld.Folder, world.Home().Id, Key);
        var found = default(KeyProtocol.KeyFound)!;
        await FindAsync();
        var count = await world.CountAsync(FindAsync);
        return (found, count);

        async Task FindAsync()
        {
            var find = new KeyProtocol.FindKey(world.Eos.Head(FirstDay.User), key, "")
            {
                WantsBucket = true,
                Opens = true,
                TakesBytes = true,
            };
            found = Assert.IsType<KeyProtocol.KeyFound>(await world.Gateway.RunAsync(find));
        }
    }

    /// <summary>Stores the file, and opens it at the gateway.</summary>
    private static async Task<Redirect> StoreAsync(InlineWorld world, byte[] bytes, uint uid = FirstDay.User)
    {
        var folder = new MakeDirectory(world.Eos.Head(uid), $"{InlineWorld.Folder}/year/month", true, null);
        Assert.True(await world.Gateway.RunAsync(folder) is Status or Done);
        var (server, admission) = Admit(world, h => new OpenWrite(h, Path, (ulong)bytes.Length, true, null), uid);
        await using var file = (await server.OpenWriteAsync(admission, new(null, []), null, default)).Value!;
        Assert.Null(await file.WriteAsync(0, new ReadOnlySequence<byte>(bytes), default));
        Assert.Null((await file.CloseAsync(default)).Refusal);
        await world.PauseAsync(TimeSpan.FromSeconds(30));
        return Assert.IsType<Redirect>(world.Servers.Ask(h => new OpenRead(h, Path), uid));
    }

    private static (DataServer Server, Admission Admission) Admit(
        InlineWorld world,
        Func<Head, IRequest> write,
        uint uid
    )
    {
        var redirect = Assert.IsType<Redirect>(world.Servers.Ask(write, uid));
        var server = world.Servers[redirect.Locations[0]].Process.Server;
        return (server, server.Admit(redirect.Capability, CapabilityOperation.Write, null).Value!);
    }

    private static async Task<FileReader> OpenAsync(InlineWorld world, Redirect redirect)
    {
        var server = world.Servers[redirect.Locations[0]].Process.Server;
        var admission = server.Admit(redirect.Capability, CapabilityOperation.Read, null).Value!;
        return (await server.OpenReadAsync(admission, alone: false, default)).Value!;
    }

    /// <summary>Reads a page as the data port does for a range request.</summary>
    private static async Task<byte[]> ReadAsync(InlineWorld world, Redirect redirect, int at)
    {
        await using var file = await OpenAsync(world, redirect);
        var page = new byte[Page];
        Assert.Null(await file.ReadVectorAsync([new(at, page)], default));
        return page;
    }
}
