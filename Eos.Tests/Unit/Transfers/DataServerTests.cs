using System.Buffers;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests the protocol-independent behavior of two data servers and their disks.</summary>
public sealed class DataServerTests : IDisposable
{
    private static readonly CapabilityKeys Keys = new(new CapabilityKey(1, [.. new byte[32]]), null);
    private static readonly byte[] Bytes = HttpFiles.Bytes(7, 3 << 20);
    private readonly TemporaryFolder _folder = new();
    private readonly PeersInMemory _peers = new();
    private readonly FakeFilesystemGate[] _gates;
    private readonly DataServer _head;

    public DataServerTests()
    {
        _gates =
        [
            .. new uint[] { 1, 2 }.Select(id => new FakeFilesystemGate(new FolderDisk(_folder.Of($"disk{id}")), id)),
        ];
        foreach (var gate in _gates)
            _peers.Add(gate.Id, ServerOf(gate));
        _head = ServerOf(_gates[0]);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_file_is_written_to_all_disks_of_its_chain_and_read_at_any_offset()
    {
        var stored = await WriteAsync(ToWrite);
        Assert.Equal((ulong)Bytes.Length, stored.Value!.Size);
        Assert.Equal([(ToWrite.Open, Settlement.Keep)], _gates[1].Settled);

        // The first disk loses the file, so the second disk serves the read.
        _gates[0].Disk.Delete([ToWrite.File]);
        await using var file = (await _head.OpenReadAsync(Admit(ToRead), false, default)).Value!;
        var part = new byte[100];
        var read = (await file.ReadAsync(part, Bytes.Length - 40, default)).Value;
        Assert.Equal(Bytes[^40..], part[..read]);
        Assert.Equal(0, (await file.ReadAsync(part, Bytes.Length, default)).Value);
    }

    [Fact]
    public async Task A_corrupt_block_is_read_from_another_replica_and_reported()
    {
        const int Bad = (5 * BlockTable.UsualBlockSize) + 77;
        await WriteAsync(ToWrite);
        var path = ((FolderDisk)_gates[0].Disk).PathOf(ToWrite.File);
        using (var stored = File.OpenHandle(path, FileMode.Open, FileAccess.Write))
            RandomAccess.Write(stored, [(byte)~Bytes[Bad]], Bad);

        await using var file = (await _head.OpenReadAsync(Admit(ToRead), false, default)).Value!;
        var part = new byte[10];
        Assert.Equal(10, (await file.ReadAsync(part, 3, default)).Value);
        Assert.Empty(_gates[0].Bad);
        Assert.Equal(10, (await file.ReadAsync(part, Bad + 100, default)).Value);
        Assert.Equal(Bytes[(Bad + 100)..(Bad + 110)], part);
        Assert.Equal([(ToWrite.File, ReplicaFault.Broken)], _gates[0].Bad);

        // Without fallback to other replicas, the read fails and returns no data.
        await using var alone = (await _head.OpenReadAsync(Admit(ToRead), true, default)).Value!;
        Assert.Equal(Errno.InputOutput, (await alone.ReadAsync(part, Bad, default)).Refusal!.Why);
    }

    [Fact]
    public async Task A_non_sequential_write_is_rejected_and_leaves_nothing_on_disk()
    {
        var checks = new UploadChecks(null, []);
        var admission = Admit(ToWrite);
        await using (var writer = (await _head.OpenWriteAsync(admission, checks, null, default)).Value!)
        {
            Assert.Null(await writer.WriteAsync(0, new ReadOnlySequence<byte>(Bytes), default));
            var refusal = await writer.WriteAsync(1, new ReadOnlySequence<byte>(Bytes), default);
            Assert.Equal(Errno.NotSupported, refusal!.Why);
        }
        Assert.Empty(_gates[0].Running);
        Assert.Throws<DiskFault>(() => _gates[0].Disk.Open(ToWrite.File, ToWrite.Open));
    }

    [Fact]
    public async Task An_update_changes_all_replicas_atomically()
    {
        await WriteAsync(ToWrite);
        var changed = (byte[])Bytes.Clone();
        "changed"u8.CopyTo(changed.AsSpan(1_000_000));
        await using (var file = (await _head.OpenUpdateAsync(Admit(ToUpdate), null, default)).Value!)
        {
            Assert.Null(await file.WriteAsync(1_000_000, new ReadOnlySequence<byte>("changed"u8.ToArray()), default));
            Assert.Equal(Bytes, await ReadAllAsync(ToRead)); // The change is not visible yet.
            var stored = (await file.CloseAsync(default)).Value!;
            Assert.Equal(ChecksumStream.Compute(ChecksumType.Adler32, changed), stored.Checksum);
        }
        Assert.Equal(2, _gates[1].Settled.Count);
        foreach (var gate in _gates)
            Assert.Equal(changed, File.ReadAllBytes(((FolderDisk)gate.Disk).PathOf(ToWrite.File)));
        Assert.Equal(changed, await ReadAllAsync(ToRead)); // An older capability reads the new contents.

        // Sync in the middle of an update, then write more.
        var next = ToUpdate with
        {
            Open = new OpenId(new OpId(Guid.Empty, 7)),
            Updates = ToUpdate.Open,
            Generation = 2,
        };
        await using (var file = (await _head.OpenUpdateAsync(Admit(next), null, default)).Value!)
        {
            Assert.Null(await file.SyncAsync(default));
            Assert.Equal(2, _gates[1].Settled.Count); // There was nothing to sync.
            Assert.Null(await file.WriteAsync(0, new ReadOnlySequence<byte>("a"u8.ToArray()), default));
            Assert.Null(await file.SyncAsync(default));
            changed[0] = (byte)'a';
            Assert.Equal(changed, await ReadAllAsync(ToRead));
            Assert.Null(await file.WriteAsync(1, new ReadOnlySequence<byte>("b"u8.ToArray()), default));
            Assert.Equal(changed, await ReadAllAsync(ToRead));
            changed[1] = (byte)'b';
            next = next with { Updates = (await file.CloseAsync(default)).Value!.Open, Generation = 4 };
        }

        // The second disk rejects the update, so nothing changes.
        _gates[1].Admission = _ => new EosException(Errno.ReadOnly, "no");
        next = next with { Open = new OpenId(new OpId(Guid.Empty, 8)) };
        await using (var file = (await _head.OpenUpdateAsync(Admit(next), null, default)).Value!)
        {
            Assert.Null(await file.SetLengthAsync(5, default));
            Assert.Equal(Errno.ReadOnly, (await file.CloseAsync(default)).Refusal!.Why);
        }
        Assert.Equal(changed, await ReadAllAsync(ToRead));
        Assert.Equal(["", ".pages", ".rec", "", ".pages", ".rec"], _folder.Files().Select(Path.GetExtension));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_failed_or_unknown_sync_close_repeats_the_error_and_all_replicas_are_intact(bool isStored)
    {
        await WriteAsync(ToWrite);
        await using (var file = (await _head.OpenUpdateAsync(Admit(ToUpdate), null, default)).Value!)
        {
            Assert.Null(await file.WriteAsync(0, new ReadOnlySequence<byte>("changed"u8.ToArray()), default));
            if (isStored)
                _gates[0].AfterCommit = _ => new EosException(Errno.TryAgain, "the outcome is not known");
            else
                _gates[1].Admission = _ => new EosException(Errno.ReadOnly, "no");
            var refusal = await file.SyncAsync(default);
            Assert.NotNull(refusal);

            _gates[1].Admission = _ => null;
            Assert.Equal(refusal, (await file.CloseAsync(default)).Refusal);
        }

        byte[] expected = isStored ? [.. "changed"u8, .. Bytes[7..]] : Bytes;
        foreach (var gate in _gates)
        {
            using var stored = gate.Disk.Open(ToWrite.File, isStored ? ToUpdate.Open : ToWrite.Open);
            var block = new byte[BlockTable.UsualBlockSize];
            stored.Read(block, 0);
            Assert.Equal(expected[..block.Length], block);
        }
    }

    [Theory]
    [InlineData(0, "missing")]
    [InlineData(1, "missing")]
    [InlineData(0, "short")]
    [InlineData(0, "damaged")]
    public async Task An_update_triggers_the_repair_of_a_bad_replica_and_then_continues(int place, string how)
    {
        await WriteAsync(ToWrite);
        var path = ((FolderDisk)_gates[place].Disk).PathOf(ToWrite.File);
        File.Move(path, _folder.Of("good"));
        if (how != "missing")
            await File.WriteAllBytesAsync(path, how == "short" ? Bytes[..100] : [(byte)~Bytes[0], .. Bytes[1..]]);
        _gates[place].Repair = grant =>
        {
            var admitted = _head.Admit(grant.Text, CapabilityOperation.Read, 0);
            Assert.Equal(ToWrite.Open, admitted.Value!.Grant.Capability.Open);
            File.Move(_folder.Of("good"), path, overwrite: true);
        };

        await using (var file = (await _head.OpenUpdateAsync(Admit(ToUpdate), null, default)).Value!)
        {
            Assert.Null(await file.WriteAsync(1, new ReadOnlySequence<byte>("x"u8.ToArray()), default));
            Assert.Null((await file.CloseAsync(default)).Refusal);
        }

        byte[] changed = [Bytes[0], (byte)'x', .. Bytes[2..]];
        foreach (var gate in _gates)
            Assert.Equal(changed, await File.ReadAllBytesAsync(((FolderDisk)gate.Disk).PathOf(ToWrite.File)));
    }

    [Fact]
    public async Task A_write_only_capability_cannot_read_the_file_that_it_updates()
    {
        await WriteAsync(ToWrite);
        var writeOnly = Admit(ToUpdate with { IsWriteOnly = true });
        await using var file = (await _head.OpenUpdateAsync(writeOnly, null, default)).Value!;

        Assert.Equal(Errno.AccessDenied, (await file.ReadAsync(new byte[1], 0, default)).Refusal!.Why);
    }

    [Fact]
    public async Task A_capability_is_rejected_on_another_node_and_its_max_size_is_enforced()
    {
        var elsewhere = ToWrite with { Places = [new ReplicaPlace(new FsId(9), "other", 1)] };
        var text = SignedCapability.Sign(elsewhere, Keys.Current);
        Assert.Equal(Errno.AccessDenied, _head.Admit(text, CapabilityOperation.Write, null).Refusal!.Why);
        Assert.Equal(Errno.FileTooLarge, (await WriteAsync(Limited)).Refusal!.Why);
    }

    private static Capability Limited => ToWrite with { Content = ToWrite.Content with { MaxSize = 10 } };

    private static Capability ToWrite { get; } =
        new(
            CapabilityOperation.Write,
            new OpenId(new OpId(Guid.Empty, 5)),
            new FileId(77),
            new DirectoryId(9),
            "/eos/dev/x",
            [new ReplicaPlace(new FsId(1), "here", 1), new ReplicaPlace(new FsId(2), "there", 1)],
            new CapabilityContent(
                LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32),
                new Checksum(ChecksumType.Adler32, ""),
                null,
                0,
                0,
                0
            ),
            new CapabilityGrant(99, 99, SystemClock.Instance.Now + CapabilityGrant.UsualLife)
        );

    private static Capability ToRead { get; } =
        ToWrite with
        {
            Operation = CapabilityOperation.Read,
            Content = ToWrite.Content with
            {
                Size = (ulong)Bytes.Length,
                Checksum = ChecksumStream.Compute(ChecksumType.Adler32, Bytes),
            },
        };

    private static Capability ToUpdate { get; } =
        ToWrite with
        {
            Open = new OpenId(new OpId(Guid.Empty, 6)),
            Updates = ToWrite.Open,
            Generation = 1,
        };

    private async Task<byte[]> ReadAllAsync(Capability capability)
    {
        await using var file = (await _head.OpenReadAsync(Admit(capability), false, default)).Value!;
        var bytes = new byte[file.Length];
        for (var at = 0; at < bytes.Length; )
            at += (await file.ReadAsync(bytes.AsMemory(at), at, default)) is { Refusal: null, Value: var read }
                ? read
                : throw new InvalidOperationException("not readable");
        return bytes;
    }

    private Admission Admit(Capability capability) =>
        _head.Admit(SignedCapability.Sign(capability, Keys.Current), capability.Operation, null).Value!;

    private async Task<TransferOutcome<ReplicaRecord>> WriteAsync(Capability capability)
    {
        var opened = await _head.OpenWriteAsync(Admit(capability), new UploadChecks(null, []), null, default);
        await using var writer = opened.Value!;
        var refusal = await writer.WriteAsync(0, new ReadOnlySequence<byte>(Bytes), default);
        return refusal is null ? await writer.CloseAsync(default) : new TransferOutcome<ReplicaRecord>(null, refusal);
    }

    private DataServer ServerOf(FakeFilesystemGate gate) =>
        new(
            new DataServerParts(id => id == gate.Id ? gate : null, () => Keys, _peers, SystemClock.Instance, _ => { }),
            DataPort.Settings.Transfers
        );
}
