using System.Net;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.Transfers;
using Eos.Transfers;

namespace Eos.Tests.Unit.Scheduler;

/// <summary>Tests reads from disks that hang, are slow, or have a full queue.</summary>
public sealed class BusyDiskTests
{
    private const int Block = BlockTable.UsualBlockSize;
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 3_000_003);

    [Fact]
    public async Task A_download_from_a_hung_local_disk_comes_from_another_replica()
    {
        await using var ports = await DataPorts.StartAsync(2);
        var capability = await ports.StoreAsync(5, Bytes);
        await using var hung = new HungDisk(ports.Ports[0].Gate.Meter.Scheduler);

        Assert.Equal(Bytes, await ports.Ports[0].Client.GetByteArrayAsync(DataPort.Url(capability)));
    }

    [Fact]
    public async Task An_open_file_follows_whichever_replica_responds()
    {
        await using var ports = await DataPorts.StartAsync(2);
        var capability = await ports.StoreAsync(5, Bytes);
        using var peers = new Client.PeerPort(TimeSpan.FromSeconds(30));
        var grant = new ChainGrant(capability, DataPort.Signed(capability), 0);
        await using IFileBytes file = await ReplicaReader.OpenAsync(
            peers,
            ports.Ports[0].Gate,
            grant,
            alone: false,
            null,
            default
        );

        foreach (var port in new[] { 0, 1 })
        {
            await using var hung = new HungDisk(ports.Ports[port].Gate.Meter.Scheduler);
            var (at, read) = (17 + (port * 5 * Block), new byte[2 * Block]);
            await file.FillAsync(new(at, read), default);
            Assert.Equal(Bytes[at..(at + read.Length)], read);
            Assert.Equal(port == 1, file.IsLocal);
        }
    }

    [Fact]
    public async Task The_stripe_of_a_hung_local_disk_is_computed()
    {
        using var files = new StripedFiles("raid6") { Timeout = TimeSpan.FromMilliseconds(50) };
        var capability = await files.StoreAsync(Bytes);
        await using var hung = new HungDisk(files.Gates[0].Meter.Scheduler);

        Assert.Equal(Bytes, (await files.ReadAsync(capability, 0, 0, Bytes.Length)).Value);
    }

    [Fact]
    public async Task A_full_queue_leads_to_another_replica_and_then_to_a_retry()
    {
        await using var ports = await DataPorts.StartAsync(2);
        var url = DataPort.Url(await ports.StoreAsync(5, Bytes));

        ports.Ports[0].Gate.Admission = _ => DiskBusy.CreateError(new(1));
        Assert.Equal(Bytes, await ports.Ports[0].Client.GetByteArrayAsync(url));

        ports.Ports[1].Gate.Admission = _ => DiskBusy.CreateError(new(2));
        using var response = await ports.Ports[0].Client.GetAsync(url);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.NotNull(response.Headers.RetryAfter);
    }

    [Fact]
    public async Task Stripes_on_busy_disks_are_no_io_error()
    {
        using var files = new StripedFiles("raid6");
        var capability = await files.StoreAsync(Bytes);
        foreach (var gate in files.Gates)
            gate.Admission = _ => DiskBusy.CreateError(gate.Id);

        var refusal = (await files.ReadAsync(capability, 0, 0, Bytes.Length)).Refusal!;
        Assert.Equal((Errno.TryAgain, ErrorReason.DiskBusy), (refusal.Why, refusal.Reason));
    }

    [Fact]
    public async Task An_open_file_waits_for_stripes_on_busy_disks()
    {
        using var files = new StripedFiles("raid6");
        var capability = await files.StoreAsync(Bytes);
        foreach (var gate in files.Gates.Skip(1))
            RefuseFirst(2, gate);

        Assert.Equal(Bytes, (await files.ReadAsync(capability, 0, 0, Bytes.Length)).Value);
    }

    [Fact]
    public async Task The_client_waits_for_busy_disks_without_using_up_its_tries()
    {
        await using var ports = await DataPorts.StartAsync(2);
        ports.Transfer = new(
            1,
            TimeSpan.FromMilliseconds(1),
            TimeSpan.FromSeconds(60),
            TimeSpan.FromMinutes(5),
            1 << 20
        );
        RefuseFirst(1, ports.Ports[0].Gate);
        await ports.Client().PutAsync("/eos/dev/f", new MemoryStream(Bytes));

        foreach (var port in ports.Ports)
            RefuseFirst(1, port.Gate);
        using var read = new MemoryStream();
        await ports.Client().GetAsync("/eos/dev/f", read);
        Assert.Equal(Bytes, read.ToArray());
    }

    [Fact]
    public async Task A_long_queue_refuses_a_new_upload_but_not_its_further_copies()
    {
        using var files = new StripedFiles("raid6");
        var upload = files.ToWrite();
        var disk = new DiskScheduler(new(MaxQueued: 2));
        await using var hung = new HungDisk(disk);

        Assert.Throws<EosException>(() => disk.Admit(upload.Places[0].Fs, upload));
        disk.Admit(upload.Places[1].Fs, upload);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task An_upload_moves_to_other_disks_when_one_of_its_own_hangs(int port)
    {
        await using var ports = await DataPorts.StartAsync(3);
        var gate = ports.Ports[port].Gate;
        await using var hung = new HungDisk(gate.Meter.Scheduler);
        var upload = ports.Client().PutAsync("/eos/dev/f", new MemoryStream(Bytes));
        await Eventually.True(() => !gate.Running.IsEmpty, "the upload reaches the disk");

        gate.Meter.Hang.Set(true);

        await upload;
        Assert.Equal(Bytes.Length, ports.Ports[2].Gate.Meter.BytesWritten);
    }

    [Fact]
    public async Task A_stream_on_a_slow_disk_takes_one_turn_per_mebibyte_and_stops_at_a_bad_block()
    {
        await using var ports = await DataPorts.StartAsync(1);
        var capability = await ports.StoreAsync(5, Bytes);
        ports.Flip(0, capability.File, (10 * Block) + 1);
        var lane = new DiskScheduler(new(), DiskThreads.Instance, new SlowClock()).For(capability);
        var stored = await lane.RunAsync(() => ports.Ports[0].Gate.Disk.Open(capability.File, capability.Open));
        using var replica = new LocalReplica(stored, lane);
        var read = new byte[Bytes.Length];
        var at = 0;

        await Assert.ThrowsAsync<DiskFault>(async () =>
        {
            while (true)
                at += await replica.ReadAsync(read.AsMemory(at, 50_000), at, read.Length, false, default);
        });

        Assert.Equal(Bytes[..(10 * Block)], read[..at]);
        Assert.Equal(1UL + 3 + 1, lane.Scheduler.Activity.Calls);
    }

    private static void RefuseFirst(int count, FakeFilesystemGate gate) =>
        gate.Admission = _ => Interlocked.Decrement(ref count) >= 0 ? DiskBusy.CreateError(gate.Id) : null;

    private sealed class SlowClock : TimeProvider
    {
        private long _now;

        public override long GetTimestamp() => Interlocked.Add(ref _now, TimestampFrequency / 10);
    }
}
