using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads one stripe of a file from the local disk or from another server. Tracks the read position, so that sequential
/// reads need no new request. Supports one read at a time.
/// </summary>
internal sealed class StripeSource(IPeers peers, IFilesystemGate gate, ChainGrant place) : IDisposable
{
    private IStoredBytes? _own;
    private IPeerBytes? _remote;
    private long _remoteAt;
    private byte[] _buffer = [];

    public ChainGrant Location => place;

    public bool IsOpenLocally => _own is not null;

    /// <summary>The value reported by the first read. Before that read, the stripe index is -1.</summary>
    public int Index { get; private set; } = -1;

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
    /// <param name="readsOn">Whether to request the rest of a remote stripe too.</param>
    public async Task ReadAsync(long at, int length, bool readsOn, CancellationToken cancel)
    {
        if (_buffer.Length < length)
            _buffer = new byte[length];
        Bytes = _buffer.AsMemory(0, length);
        try
        {
            if (place.Place.Fs != gate.Id)
            {
                await ReadRemoteAsync(at, readsOn, cancel);
                return;
            }
            await Task.Yield(); // Lets the other sources start in parallel.
            ReadOwn(at);
        }
        catch
        {
            Close();
            throw;
        }
    }

    /// <summary>Returns an independent source for the same location, to replace one that is still busy.</summary>
    public StripeSource CreateReplacement() => new(peers, gate, place) { Index = Index };

    public void Dispose() => Close();

    private void ReadOwn(long at)
    {
        if (_own is null)
        {
            var capability = place.Capability;
            _own = gate.Meter.Pins.Open(place) ?? OpenOwn(capability);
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

    private IStoredBytes OpenOwn(Capability capability)
    {
        using var newer = gate.Disk.OpenNewer(capability.File, capability.Generation);
        return newer is null
            ? gate.Disk.Open(capability.File, capability.Open)
            : throw new DiskFault(Errno.Stale, $"file {capability.File} was changed since it was opened");
    }

    private async Task ReadRemoteAsync(long at, bool readsOn, CancellationToken cancel)
    {
        if (_remote is null || at != _remoteAt || !readsOn)
        {
            _remote?.Dispose();
            _remote = readsOn
                ? await peers.ReadAsync(place, at, cancel)
                : await peers.ReadPartAsync(place, new ByteSpan(at, Bytes.Length), cancel);
            _remoteAt = at;
            Index = _remote.Stripe ?? throw Failure("did not return a stripe");
            Modified = _remote.Modified;
            Holes = _remote.Holes;
        }

        for (var done = 0; done < Bytes.Length; )
        {
            var read = await _remote.ReadAsync(Bytes[done..], cancel);
            done += read > 0 ? read : throw Failure("returned an incomplete stripe");
            _remoteAt += read;
        }
        if (!readsOn)
            Close();
    }

    private PeerFault Failure(string what) =>
        new(place.Place.Fs, Errno.InputOutput, $"filesystem {place.Place.Fs} {what}");

    private void Close()
    {
        _own?.Dispose();
        _own = null;
        _remote?.Dispose();
        _remote = null;
    }
}
