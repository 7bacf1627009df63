using System.Buffers;
using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>A fixture with one data server and one disk per stripe of a layout, connected in memory.</summary>
internal sealed class StripedFiles : IDisposable
{
    private static readonly CapabilityKeys Keys = new(new CapabilityKey(1, [.. new byte[32]]), null);
    private readonly TemporaryFolder _folder = new();
    private readonly LayoutId _layout;
    private ulong _files;

    /// <param name="layout">An erasure code, or <c>replica</c> for three replicas.</param>
    public StripedFiles(string layout, ChecksumType type = ChecksumType.Adler32)
    {
        _layout =
            layout != "replica" && CodedLayout.Parse(layout) is { } coded
                ? LayoutId.CreateCoded(coded.Type, coded.Stripes, coded.Parities, type, 4)
                : LayoutId.Create(LayoutType.Replica, 3, type);
        Gates =
        [
            .. Enumerable
                .Range(1, _layout.Stripes)
                .Select(id => new FakeFilesystemGate(new FolderDisk(_folder.Of($"disk{id}")), (uint)id)),
        ];
        foreach (var gate in Gates)
            Peers.Add(gate.Id, ServerOf(gate));
    }

    public ImmutableArray<FakeFilesystemGate> Gates { get; }

    public PeersInMemory Peers { get; } = new();

    public LayoutId Layout => _layout;

    /// <summary>The time that a reader waits for a stripe before it reads another one instead.</summary>
    public TimeSpan Timeout { get; set; } = DataPort.Settings.StripePatience;

    /// <summary>Stops the filesystems of the given stripes and restarts all others.</summary>
    public void Stop(params IEnumerable<int> stripes)
    {
        var stopped = stripes.ToHashSet();
        for (var i = 0; i < Gates.Length; i++)
            Gates[i].Admission = stopped.Contains(i)
                ? _ => new EosException(Errno.NoDevice, "it is stopped")
                : _ => null;
    }

    /// <summary>Flips one bit of a stripe directly on disk.</summary>
    public void Flip(int stripe, FileId file, long at)
    {
        using var bytes = new FileStream(((FolderDisk)Gates[stripe].Disk).PathOf(file), FileMode.Open);
        bytes.Position = at;
        var old = bytes.ReadByte();
        bytes.Position = at;
        bytes.WriteByte((byte)(old ^ 1));
    }

    public Capability ToWrite() =>
        new(
            CapabilityOperation.Write,
            new OpenId(new OpId(Guid.Empty, ++_files)),
            new FileId(_files),
            new DirectoryId(9),
            "/eos/dev/x",
            [.. Gates.Select(gate => new ReplicaPlace(gate.Id, "here", 1))],
            new CapabilityContent(_layout, new Checksum(_layout.Checksum, ""), null, 0, 0, 0),
            new CapabilityGrant(99, 99, SystemClock.Instance.Now + CapabilityGrant.UsualLife)
        );

    public async Task<TransferOutcome<ReplicaRecord>> WriteAsync(Capability capability, byte[] bytes)
    {
        var head = ServerOf(Gates[0]);
        var opened = await head.OpenWriteAsync(Admit(head, capability), new UploadChecks(null, []), null, default);
        if (opened.Refusal is not null)
            return new TransferOutcome<ReplicaRecord>(null, opened.Refusal);
        await using var writer = opened.Value!;
        const int piece = 100_000; // Deliberately not aligned to cells or blocks.
        for (var at = 0; at < bytes.Length; at += piece)
        {
            var some = new ReadOnlySequence<byte>(bytes.AsMemory(at, Math.Min(piece, bytes.Length - at)));
            if (await writer.WriteAsync(at, some, default) is { } refusal)
                return new TransferOutcome<ReplicaRecord>(null, refusal);
        }
        return await writer.CloseAsync(default);
    }

    /// <summary>Stores the bytes and returns a read capability whose locations are in reverse stripe order.</summary>
    public async Task<Capability> StoreAsync(byte[] bytes)
    {
        var written = ToWrite();
        var stored = await WriteAsync(written, bytes);
        Assert.Null(stored.Refusal);
        Assert.Equal(((ulong)bytes.Length, null), (stored.Value!.Size, stored.Value.Stripe));
        return written with
        {
            Operation = CapabilityOperation.Read,
            Places = [.. written.Places.Reverse()],
            Content = written.Content with { Size = (ulong)bytes.Length, Checksum = stored.Value.Checksum },
        };
    }

    public async Task<FileUpdater> OpenUpdateAsync(Capability read)
    {
        var write = read with
        {
            Operation = CapabilityOperation.Write,
            Open = new OpenId(new OpId(Guid.Empty, ++_files)),
            Updates = read.Open,
            Generation = read.Generation + 1,
        };
        var head = ServerOf(Gates.Single(gate => gate.Id == write.Places[0].Fs));
        return (await head.OpenUpdateAsync(Admit(head, write), null, default)).Value!;
    }

    /// <summary>Updates a file in place and returns a read capability for the result.</summary>
    public async Task<Capability> ChangeAsync(Capability read, Func<FileUpdater, Task> change)
    {
        await using var file = await OpenUpdateAsync(read);
        await change(file);
        var stored = await file.CloseAsync(default);
        Assert.Null(stored.Refusal);
        return read with
        {
            Open = stored.Value!.Open,
            Generation = stored.Value.Generation,
            Content = read.Content with { Size = stored.Value.Size, Checksum = stored.Value.Checksum },
        };
    }

    /// <summary>Reads a range of a file through the given server.</summary>
    public async Task<TransferOutcome<byte[]>> ReadAsync(Capability capability, int server, long at, int length)
    {
        var head = ServerOf(Gates[server]);
        var opened = await head.OpenReadAsync(Admit(head, capability), false, default);
        if (opened.Refusal is not null)
            return new TransferOutcome<byte[]>(null, opened.Refusal);
        await using var file = opened.Value!;
        var bytes = new byte[length];
        var done = 0;
        while (done < length)
        {
            var read = await file.ReadAsync(bytes.AsMemory(done), at + done, default);
            if (read.Refusal is not null)
                return new TransferOutcome<byte[]>(null, read.Refusal);
            if (read.Value == 0)
                break;
            done += read.Value;
        }
        return new TransferOutcome<byte[]>(bytes[..done], null);
    }

    public void Dispose() => _folder.Dispose();

    private static Admission Admit(DataServer server, Capability capability) =>
        server.Admit(SignedCapability.Sign(capability, Keys.Current), capability.Operation, null).Value!;

    public DataServer ServerOf(FakeFilesystemGate gate) =>
        new(
            new DataServerParts(id => id == gate.Id ? gate : null, () => Keys, Peers, SystemClock.Instance, _ => { }),
            DataPort.Settings.Transfers with
            {
                StripePatience = Timeout,
            }
        );
}
