using System.Buffers;
using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Reads one stripe of a file from the local disk or from another server. Tracks the read position, so that sequential
/// reads need no new request. Supports one read at a time.
/// </summary>
internal sealed class StripeSource(IPeers peers, IFilesystemGate gate, ChainGrant place) : IDisposable
{
    private readonly PeerReader _remote = new(
        peers,
        place,
        StripeGeometry.Of(place.Capability.Content.Layout, place.Capability.Content.Size ?? 0).StripeLength
    );
    private IStoredBytes? _own;
    private byte[] _buffer = [];

    public ChainGrant Location => place;

    public bool IsOpenLocally => _own is not null;

    /// <summary>The value reported by the first read. Before that read, the stripe index is -1.</summary>
    public int Index { get; private set; } = -1;

    /// <summary>The index that the location has reported to this or an earlier reader, or null.</summary>
    public int? CachedIndex =>
        Index >= 0 ? Index : gate.Meter.StripeIndexes.Find(place.Capability.File, place.Place.Fs);

    /// <inheritdoc cref="Index"/>
    public Instant Modified { get; private set; }

    /// <summary>The holes that the location reported for the last read.</summary>
    public BlockHoles Holes { get; private set; } = BlockHoles.None;

    /// <summary>The data returned by the last read.</summary>
    public Memory<byte> Bytes { get; private set; }

    /// <summary>
    /// Reads a range of the stripe completely. Throws <see cref="DiskFault"/>, <see cref="PeerFault"/> or
    /// <see cref="EosException"/> if this location cannot supply it.
    /// </summary>
    /// <param name="length">The number of bytes, or 0 to fetch only the stripe's metadata.</param>
    /// <param name="end">The offset up to which a remote stripe is requested.</param>
    public async Task ReadAsync(long at, int length, long end, CancellationToken cancel)
    {
        if (_buffer.Length < length)
            ReplaceBuffer(ArrayPool<byte>.Shared.Rent(length));
        Bytes = _buffer.AsMemory(0, length);
        try
        {
            await (
                place.Place.Fs == gate.Id
                    ? gate.Meter.Scheduler.For(place.Capability).Start(() => ReadOwn(at), cancel)
                    : ReadRemoteAsync(at, end, cancel)
            );
            gate.Meter.StripeIndexes.Add(place.Capability.File, place.Place.Fs, Index);
        }
        catch
        {
            Close();
            throw;
        }
    }

    /// <summary>Returns an independent source for the same location, to replace one that is still busy.</summary>
    public StripeSource CreateReplacement() => new(peers, gate, place) { Index = Index };

    public void Dispose()
    {
        Close();
        ReplaceBuffer([]);
    }

    private void ReplaceBuffer(byte[] next)
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = next;
    }

    private void ReadOwn(long at)
    {
        if (_own is null)
        {
            var capability = place.Capability;
            _own = LocalReplica.Open(gate, place);
            if (_own.Head.Generation > capability.Generation)
                throw new DiskFault(Errno.Stale, $"file {capability.File} was changed since it was opened");
            if (StoredBytesRules.FindMismatch(_own, capability.Content) is { } why)
                throw new DiskFault(Errno.InputOutput, why);
            Index = _own.Head.Stripe!.Value.Index;
            Modified = _own.Head.Modified;
            Holes = _own.Head.Blocks?.Holes ?? BlockHoles.None;
        }

        for (var done = 0; done < Bytes.Length; )
        {
            var read = _own.Read(Bytes.Span[done..], at + done);
            done += read > 0 ? read : throw new DiskFault(Errno.InputOutput, "the stripe is shorter than expected");
        }
    }

    private async Task ReadRemoteAsync(long at, long end, CancellationToken cancel)
    {
        await (Bytes.IsEmpty ? _remote.StatAsync(cancel) : _remote.ReadAsync(Bytes, at, end, cancel));
        var fs = place.Place.Fs;
        Index = _remote.Metadata.Stripe
            ?? throw new PeerFault(fs, Errno.InputOutput, $"filesystem {fs} did not return a stripe");
        Modified = _remote.Metadata.Modified;
        Holes = _remote.Metadata.Holes;
    }

    private void Close()
    {
        _own?.Dispose();
        _own = null;
        _remote.Dispose();
    }
}
