using System.Collections.Concurrent;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Connects data servers to each other in memory, without a network protocol.</summary>
internal sealed class PeersInMemory : IPeers
{
    private readonly Dictionary<FsId, DataServer> _servers = [];

    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(60);

    public void Add(FsId fs, DataServer server) => _servers[fs] = server;

    /// <summary>The read requests so far. One without a length asks for all remaining data.</summary>
    public ConcurrentQueue<(FsId Fs, long? Length)> Requests { get; } = new();

    /// <summary>The filesystems that accept requests but never respond.</summary>
    public HashSet<FsId> Silent { get; } = [];

    public async Task<PeerReplica> StoreAsync(
        ChainGrant to,
        ulong? size,
        Func<Stream, CancellationToken, Task> write,
        Instant modified,
        CancellationToken cancel
    )
    {
        if (Silent.Contains(to.Place.Fs))
        {
            await write(Stream.Null, cancel); // A small body fits into the connection's buffers.
            await new TaskCompletionSource().Task.WaitAsync(cancel);
        }
        var server = _servers[to.Place.Fs];
        var checks = new UploadChecks(size, []);
        var admission = server.Admit(to.Text, CapabilityOperation.Write, to.Position).Value!;
        var pipe = new Pipe();
        if (to.Capability.Updates is not null)
        {
            await using var file = ValueOf(await server.OpenUpdateAsync(admission, modified, cancel), to);
            var changes = file.ReceiveChangesAsync(pipe.Reader, cancel);
            await write(pipe.Writer.AsStream(leaveOpen: true), cancel);
            await pipe.Writer.CompleteAsync();
            Assert.Null(await changes);
            var updated = (await file.CloseAsync(cancel)).Value!;
            return new PeerReplica(updated.Size, updated.Checksum);
        }
        await using var writer = ValueOf(await server.OpenWriteAsync(admission, checks, modified, cancel), to);
        var received = writer.ReceiveAsync(pipe.Reader, cancel);
        await write(pipe.Writer.AsStream(leaveOpen: true), cancel);
        await pipe.Writer.CompleteAsync();
        Assert.Null(await received);
        var closed = await writer.CloseAsync(cancel);
        return closed.Value is { } stored
            ? new PeerReplica(stored.Size, stored.Checksum)
            : throw new PeerFault(to.Place.Fs, closed.Refusal!.Why, closed.Refusal.Text)
            {
                Reason = closed.Refusal.Reason,
            };
    }

    private static T ValueOf<T>(TransferOutcome<T> opened, ChainGrant to) =>
        opened.Refusal is { } refusal
            ? throw new PeerFault(to.Place.Fs, refusal.Why, refusal.Text) { Reason = refusal.Reason }
            : opened.Value!;

    public Task SettleAsync(ChainGrant to, Settlement settlement, CancellationToken cancel)
    {
        DataServer.Settle(
            _servers[to.Place.Fs].Admit(to.Text, CapabilityOperation.Write, to.Position).Value!,
            settlement
        );
        return Task.CompletedTask;
    }

    public Task<IPeerBytes> ReadAsync(ChainGrant from, long offset, CancellationToken cancel) =>
        OpenAsync(from, offset, null, cancel);

    Task<IPeerBytes> IPeers.ReadPartAsync(ChainGrant from, ByteSpan part, CancellationToken cancel) =>
        OpenAsync(from, part.First, part.Length, cancel);

    private async Task<IPeerBytes> OpenAsync(ChainGrant from, long offset, long? length, CancellationToken cancel)
    {
        Requests.Enqueue((from.Place.Fs, length));
        if (Silent.Contains(from.Place.Fs))
            await new TaskCompletionSource().Task.WaitAsync(cancel);
        var server = _servers[from.Place.Fs];
        var admission = server.Admit(from.Text, CapabilityOperation.Read, from.Position).Value!;
        admission = admission with { Grant = from };
        var opened = await server.OpenReadAsync(admission, alone: true, cancel);
        var refusal = opened.Refusal ?? (await opened.Value!.VerifyAsync([], cancel)).Refusal;
        return refusal is null
            ? new Bytes(opened.Value!, offset, from.Place.Fs)
            : throw new PeerFault(from.Place.Fs, refusal.Why, refusal.Text) { Reason = refusal.Reason };
    }

    Task<IDisposable?> IPeers.PinAsync(ChainGrant at, CancellationToken cancel)
    {
        var gate = _servers[at.Place.Fs].Admit(at.Text, CapabilityOperation.Read, at.Position).Value!.Gate;
        return Task.FromResult<IDisposable?>(gate.Meter.Pins.Add(gate.Disk, at));
    }

    Task<ReplicaRecord?> IPeers.DescribeAsync(ChainGrant at, CancellationToken cancel) =>
        VersionSearch.DescribeAsync(
            _servers[at.Place.Fs].Admit(at.Text, CapabilityOperation.Read, at.Position).Value!,
            cancel
        );

    public async Task<int> FindStripeAsync(ChainGrant at, CancellationToken cancel)
    {
        using var bytes = await ReadAsync(at, 0, cancel);
        return bytes.Stripe!.Value;
    }

    public void Dispose() { }

    private sealed class Bytes(FileReader file, long at, FsId fs) : IPeerBytes
    {
        private long _at = at;

        public Instant Modified => file.Record.Modified;

        public BlockHoles Holes => file.Record.Blocks?.Holes ?? BlockHoles.None;

        public int? Stripe => file.Record.Stripe?.Index;

        public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
        {
            var part = await file.ReadAsync(into, _at, cancel);
            if (part.Refusal is { } refusal)
                throw new PeerFault(fs, refusal.Why, refusal.Text) { Reason = refusal.Reason };
            var read = part.Value;
            _at += read;
            return read;
        }

        public void Dispose() => _ = file.DisposeAsync().AsTask();
    }
}
