using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Forwards an upload to the downstream locations. Failures throw <see cref="PeerFault"/>.</summary>
/// <remarks>
/// The head buffers a small upload and sends it to all other locations at the end, or opens a link to each if it grows
/// too large. In other uploads, each location links to the next.
/// </remarks>
internal sealed class DownstreamReplicas : IAsyncDisposable
{
    private readonly IPeers _peers;
    private readonly ChainGrant _grant;
    private readonly Instant _modified;
    private readonly TransferSettings _settings;
    private readonly List<(ChainGrant Place, ChainLink Link)> _links = [];

    /// <summary>The buffer for a small upload, or null when streaming over links.</summary>
    private ArrayBufferWriter<byte>? _buffer;

    private DownstreamReplicas(IPeers peers, ChainGrant here, Instant modified, TransferSettings settings)
    {
        _peers = peers;
        _grant = here;
        _modified = modified;
        _settings = settings;
    }

    /// <summary>
    /// Completes when all linked locations are ready. Returns null if this location forwards nothing.
    /// </summary>
    public static async Task<DownstreamReplicas?> OpenAsync(
        IPeers peers,
        ChainGrant here,
        ulong? size,
        Instant modified,
        TransferSettings settings
    )
    {
        if (here.Next is not { } next || (here.Capability.IsSmall && here.Position > 0))
            return null;
        var further = new DownstreamReplicas(peers, here, modified, settings);
        if (here.Capability.IsSmall)
            further._buffer = new ArrayBufferWriter<byte>();
        else
            further._links.Add((next, await ChainLink.OpenToAsync(peers, next, size, modified, settings)));
        return further;
    }

    public void Write(ReadOnlySpan<byte> piece)
    {
        _buffer?.Write(piece);
        foreach (var (_, link) in _links)
            link.Write(piece);
    }

    /// <summary>Waits while any downstream location lags.</summary>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        if (_buffer is { WrittenCount: > Capability.SmallBytes } kept)
        {
            _buffer = null;
            foreach (var place in _grant.Others)
                _links.Add((place, await ChainLink.OpenToAsync(_peers, place, null, _modified, _settings)));
            Write(kept.WrittenSpan);
        }
        foreach (var (_, link) in _links)
            await link.FlushAsync(cancel);
    }

    /// <inheritdoc cref="ChainLink.SendAllAsync"/>
    public async Task SendAllAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        foreach (var (_, link) in _links)
            await link.SendAllAsync(bytes, cancel);
    }

    /// <summary>Ends the data, and returns what each location stored once all have responded.</summary>
    public Task<(FsId Fs, PeerReplica Stored)[]> FinishAsync(CancellationToken cancel) =>
        Task.WhenAll(
            _buffer is { WrittenMemory: var bytes }
                ? _grant.Others.Select(place =>
                    WithFsIdAsync(place, _peers.StoreSmallAsync(place, bytes, _modified, cancel))
                )
                : _links.Select(to => WithFsIdAsync(to.Place, to.Link.FinishAsync()))
        );

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, link) in _links)
            await link.DisposeAsync();
    }

    private static async Task<(FsId, PeerReplica)> WithFsIdAsync(ChainGrant place, Task<PeerReplica> answer) =>
        (place.Place.Fs, await answer);
}
