using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads the replica or stripe of another server. Consecutive reads share a request. Failures throw
/// <see cref="PeerFault"/>. Not thread-safe.
/// </summary>
/// <param name="length">The length of the replica or stripe.</param>
internal sealed class PeerReader(IPeers peers, ChainGrant place, long length) : IDisposable
{
    private IPeerBytes? _response;
    private long _position;
    private long _end;

    /// <summary>What the server reported with the last request.</summary>
    public (int? Stripe, Instant Modified, BlockHoles Holes) Metadata { get; private set; }

    /// <summary>Fetches <see cref="Metadata"/> without reading data.</summary>
    public async Task StatAsync(CancellationToken cancel)
    {
        using var response = await peers.StatAsync(place, cancel);
        Metadata = (response.Stripe, response.Modified, response.Holes);
    }

    /// <summary>Fills the buffer.</summary>
    /// <param name="end">The offset up to which a new request asks for data.</param>
    public async Task ReadAsync(Memory<byte> into, long at, long end, CancellationToken cancel)
    {
        while (!into.IsEmpty)
        {
            if (_response is null || at != _position)
                await RequestAsync(at, end, cancel);
            var read = await _response!.ReadAsync(into[..(int)Math.Min(into.Length, _end - at)], cancel);
            if (read == 0)
                throw new PeerFault(
                    place.Place.Fs,
                    Errno.InputOutput,
                    $"file {place.Capability.File} is truncated on filesystem {place.Place.Fs}"
                );

            into = into[read..];
            _position = at += read;
            if (_position == _end)
                Dispose();
        }
    }

    /// <summary>Ends the current request. A later read sends a new one.</summary>
    public void Dispose()
    {
        _response?.Dispose();
        _response = null;
    }

    private async Task RequestAsync(long at, long end, CancellationToken cancel)
    {
        Dispose();

        // Only the response for all data reports the holes.
        _response =
            at == 0 && end == length
                ? await peers.ReadAsync(place, 0, cancel)
                : await peers.ReadPartAsync(place, new ByteSpan(at, end - at), cancel);
        Metadata = (_response.Stripe, _response.Modified, _response.Holes);
        _position = at;
        _end = end;
    }
}
