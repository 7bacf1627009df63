using System.Diagnostics;
using System.Globalization;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests restoring replicas and stripes from the other copies of a file.</summary>
public sealed class ReplicaRepairerTests : IDisposable
{
    private const int Block = BlockTable.UsualBlockSize;
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 1000);
    private readonly TemporaryFolder _folder = new();
    private readonly PeerPort _peers = new(Eventually.Timeout);
    private readonly SimDisk _medium = new(new SimRandom(1), SystemClock.Instance);

    public void Dispose()
    {
        _peers.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(ChecksumType.Adler32, 0)]
    [InlineData(ChecksumType.Md5, 77)]
    public async Task A_copy_of_a_replica_keeps_its_holes(ChecksumType type, int tail)
    {
        await using var source = await DataPort.StartAsync(_folder.Of("source"));
        var written = source.ToWrite(5, type: type);
        using var stored = await source.Client.PutAsync(DataPort.Url(written), new ByteArrayContent(Bytes));
        var sparse = Update(source.Gate.Disk, source.ToRead(written), (40 * Block) + tail, at: 20 * Block);
        var disk = new FolderDisk(_folder.Of("target"));
        var restorer = new ReplicaRepairer(new FakeFilesystemGate(disk, 2), _peers);

        await restorer.MakeAsync(JobFor(sparse, position: -1), ReplicaFault.Missing);

        using var original = source.Gate.Disk.Open(sparse.File, sparse.Open);
        using var copy = disk.Open(sparse.File, sparse.Open);
        Assert.Equal<ulong>([1, 19, 21, 19], copy.Record.Blocks!.Holes.Runs);
        Assert.Equal(original.Record.Blocks, copy.Record.Blocks);
        Assert.Null(await restorer.ExamineAsync(sparse, whole: true));
        Assert.InRange(await MeasureAllocatedAsync(disk.PathOf(sparse.File)), 0, 4 * Block);
    }

    [Fact]
    public async Task A_copy_knows_the_appends_that_its_source_ends_with()
    {
        await using var source = await DataPort.StartAsync(_folder.Of("source"));
        var grown = Update(source.Gate.Disk, await source.StoreAsync(5, Bytes), 2 * Bytes.Length, at: Bytes.Length);
        var gate = new FakeFilesystemGate(new FolderDisk(_folder.Of("target")), 2);

        await new ReplicaRepairer(gate, _peers).MakeAsync(JobFor(grown, position: -1), ReplicaFault.Missing);

        Assert.Equal(1u, gate.Disk.FindRecord(grown.File)!.Appends);
    }

    [Fact]
    public async Task A_copy_needs_free_space_only_for_the_blocks_that_are_stored()
    {
        await using var source = await DataPort.StartAsync(_folder.Of("source"));
        var sparse = Update(source.Gate.Disk, await source.StoreAsync(5, Bytes), 40 * Block, at: 20 * Block);
        var restorer = new ReplicaRepairer(GateWithFreeSpace(Block), _peers);

        var full = await Assert.ThrowsAsync<EosException>(() => restorer.MakeAsync(JobFor(sparse, -1), null));
        Assert.Equal(Errno.NoSpace, full.Why);

        _medium.LimitFreeSpace(3 * Block);
        await restorer.MakeAsync(JobFor(sparse, -1), null);

        var verdict = await restorer.CheckAsync(sparse, whole: true, rate: 0, CancellationToken.None);
        Assert.Equal((CopyFault.None, 38ul * Block), (verdict.Fault, verdict.HoleBytes));
    }

    [Fact]
    public async Task A_sparse_copy_leaves_nothing_behind_if_the_disk_fills_up_during_the_copy()
    {
        using var files = new StripedFiles("raid6");
        var gate = GateWithFreeSpace(3 * Block);
        var job = JobFor(files.ToWrite(), -1);
        var holes = new BlockHoles([1, 8]);

        var full = await Assert.ThrowsAsync<DiskFault>(() =>
            Copier.StoreAsync(gate, job, (10ul * Block, ChecksumType.Adler32), PartsAsync(), (_, _) => null!)
        );

        Assert.Equal(Errno.NoSpace, full.Why);
        Assert.Equal(Copier.StepBytes, gate.Meter.BytesWritten);
        Assert.DoesNotContain(_medium.Names, name => name.Value?.Space >= Block);

        async IAsyncEnumerable<(ReadOnlyMemory<byte>, BlockHoles)> PartsAsync()
        {
            yield return (new byte[9 * Block], holes);
            await Task.Yield();
            _medium.LimitFreeSpace(0);
            yield return (new byte[Block], holes);
        }
    }

    [Fact]
    public async Task A_stray_stripe_is_overwritten_only_after_its_pending_attachments_are_fenced()
    {
        using var files = new StripedFiles("raid6");
        var read = await files.StoreAsync(Bytes);
        var (source, target) = (files.Gates[0], files.Gates[5]);
        var others = read with { Places = read.Places.RemoveAll(place => place.Fs == target.Id) };
        var job = JobFor(others, -1) with { Replaces = source.Id };
        var restorer = new ReplicaRepairer(target, files.Peers);
        var stray = StripeOn(target);

        await Assert.ThrowsAsync<EosException>(() => restorer.MakeAsync(job, null));
        Assert.Equal(stray, StripeOn(target));

        target.Ownership = question =>
            question.IsBeforeOverwrite
                ? new(question.Asked, question.Directory, [FstProtocol.Ownership.Unknown])
                : null;
        await restorer.MakeAsync(job, null);
        Assert.Equal(StripeOn(source), StripeOn(target));

        int StripeOn(FakeFilesystemGate gate) => gate.Disk.FindRecord(read.File)!.Stripe!.Value.Index;
    }

    [Fact]
    public async Task A_received_stripe_needs_a_valid_checksum_and_never_overwrites_an_existing_one()
    {
        using var files = new StripedFiles("raid6");
        var read = await files.StoreAsync(Bytes);
        var gate = files.Gates[2];
        var stripe = await File.ReadAllBytesAsync(((FolderDisk)gate.Disk).PathOf(read.File));
        var sum = System.Text.Encoding.ASCII.GetBytes(gate.Disk.FindRecord(read.File)!.Checksum.Hex);
        var restore = read with { Rebuilt = new RebuiltStripe(2, null, new PlaceCondition([], default)) };
        Assert.Equal(Errno.Exists, await SendAsync([.. stripe, .. sum]));
        gate.Disk.Delete([read.File]);

        Assert.Equal(Errno.InputOutput, await SendAsync(stripe));
        Assert.Equal(Errno.InputOutput, await SendAsync([(byte)~stripe[0], .. stripe[1..], .. sum]));
        Assert.Null(await SendAsync([.. stripe, .. sum]));
        Assert.Equal(2, gate.Disk.FindRecord(read.File)!.Stripe!.Value.Index);

        async Task<Errno?> SendAsync(byte[] bytes)
        {
            var body = System.IO.Pipelines.PipeReader.Create(new MemoryStream(bytes));
            var to = new Admission(new ChainGrant(restore, "", 0), gate);
            return (await TransferStep.Run(StripeRebuild.ReceiveAsync(to, body, default, default)))?.Why;
        }
    }

    [Fact]
    public async Task A_rebuilt_stripe_has_the_same_holes_as_the_lost_one()
    {
        using var files = new StripedFiles("raid6");
        var sparse = await files.ChangeAsync(await files.StoreAsync(new byte[8 * Block]), async file =>
            Assert.Null(await file.WriteAsync(40 * Block, new(Bytes), default))
        );
        var gate = files.Gates[2];
        using var lost = gate.Disk.Open(sparse.File, sparse.Open);
        gate.Disk.Delete([sparse.File]);

        var job = JobFor(sparse, sparse.Locations.IndexOf(gate.Id));
        await new ReplicaRepairer(gate, files.Peers).MakeAsync(job, ReplicaFault.Missing);

        using var rebuilt = gate.Disk.Open(sparse.File, sparse.Open);
        Assert.Equal<ulong>([2, 8], rebuilt.Record.Blocks!.Holes.Runs);
        Assert.Equal(lost.Record.Blocks, rebuilt.Record.Blocks);
    }

    [Fact]
    public async Task A_replica_that_is_newer_than_restored_metadata_is_neither_missing_nor_overwritten()
    {
        await using var outdated = await DataPort.StartAsync(_folder.Of("outdated"));
        var old = await outdated.StoreAsync(5, Bytes);
        using (var stored = outdated.Gate.Disk.Open(old.File, old.Open))
            old = old with
            {
                Content = old.Content with { Size = stored.Record.Size, Checksum = stored.Record.Checksum },
            };
        var disk = new FolderDisk(_folder.Of("current"));
        var restorer = new ReplicaRepairer(new FakeFilesystemGate(disk, 2), _peers);
        await restorer.MakeAsync(JobFor(old, position: -1), ReplicaFault.Missing);
        var newer = Update(disk, old, 2000, at: 1000);

        Assert.Equal(ReplicaFault.Broken, await restorer.ExamineAsync(old, whole: false));
        await Assert.ThrowsAsync<EosException>(() => restorer.MakeAsync(JobFor(old, -1), ReplicaFault.Broken));
        Assert.Null(await restorer.ExamineAsync(newer, whole: true));
        Assert.Equal(
            ReplicaFault.Missing,
            await new ReplicaRepairer(outdated.Gate, _peers).ExamineAsync(newer, whole: false)
        );
    }

    private FakeFilesystemGate GateWithFreeSpace(long bytes)
    {
        _medium.LimitFreeSpace(bytes);
        return new FakeFilesystemGate(new FolderDisk(SimDisk.Root) { Volume = new SimVolume(_medium, null) }, 2);
    }

    private static async Task<long> MeasureAllocatedAsync(string path)
    {
        var start = new ProcessStartInfo("du", ["-k", path]) { RedirectStandardOutput = true };
        using var du = System.Diagnostics.Process.Start(start)!;
        return 1024 * long.Parse((await du.StandardOutput.ReadToEndAsync()).Split()[0], CultureInfo.InvariantCulture);
    }

    private static RestoreJob JobFor(Capability read, int position) =>
        new(RestoreTask.Attach, new ChainGrant(read, DataPort.Signed(read), position), null);

    /// <summary>Extends a replica, writes to it, and returns a read capability for the result.</summary>
    private static Capability Update(IDisk disk, Capability read, long length, long at)
    {
        var next = disk.FindRecord(read.File)! with
        {
            Open = new OpenId(OpSource.Fresh().Next()),
            Generation = 1,
            Appends = 1,
        };
        using var update = disk.BeginUpdate(next, read.Open);
        update.SetLength(length);
        update.Write(Bytes, at);
        update.Complete(next with { Size = (ulong)length, Checksum = update.Sum() });
        disk.Keep(next.File, next.Open);
        var content = read.Content with { Size = (ulong)length, Checksum = update.Sum() };
        return read with { Open = next.Open, Generation = 1, Content = content };
    }
}
