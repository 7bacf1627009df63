using System.Buffers;
using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Encodes and distributes the stripes of an upload at the head. Each stripe group is encoded once it is full; its
/// first cell goes to the local disk, and the others go directly to their servers. Servers may fail as long as one more
/// stripe is stored than is needed to read the file. Memory use is one group plus the <see cref="ChainLink"/> buffer of
/// each server. Not thread-safe.
/// </summary>
/// <remarks>
/// The stripes of a small upload are sent at its end, batched with those of other uploads. Links are opened only if
/// such an upload fills a group after all.
/// </remarks>
internal sealed class StripeSender : IAsyncDisposable
{
    private readonly IPeers _peers;
    private readonly IFilesystemGate _gate;
    private readonly DiskLane _lane;
    private readonly Instant _modified;
    private readonly TransferSettings _settings;
    private readonly ChainGrant _head;
    private readonly ErasureCode _code;
    private readonly byte[] _group;
    private readonly Memory<byte>[] _cells;
    private readonly ChecksumStream[] _sums;
    private readonly ChainLink?[] _links;
    private readonly List<PeerFault> _faults = [];
    private IUpload? _own;
    private int _filled;
    private long _length;
    private bool _hasLinks;

    private StripeSender(
        IPeers peers,
        IFilesystemGate gate,
        ChainGrant head,
        Instant modified,
        TransferSettings settings
    )
    {
        _peers = peers;
        _modified = modified;
        _settings = settings;
        _gate = gate;
        _lane = gate.Meter.Scheduler.For(head.Capability);
        _head = head;
        var layout = head.Capability.Content.Layout;
        _code = ErasureCode.Create(layout.Needed, layout.Parities);
        _group = ArrayPool<byte>.Shared.Rent(_code.Total * StripeGeometry.CellSize);
        _cells = new Memory<byte>[_code.Total];
        _sums = [.. _cells.Select(_ => ChecksumStream.Create(StripeMark.Checksum))];
        _links = new ChainLink?[_code.Total];
    }

    /// <summary>The locations that failed to store their stripes.</summary>
    public ImmutableArray<FsId> Lost => [.. _faults.Select(fault => fault.Fs).Distinct()];

    private int GroupSize => _code.Data * StripeGeometry.CellSize;

    /// <summary>
    /// Starts the upload locally and at all other locations, and waits until enough of them accept data.
    /// </summary>
    /// <param name="size">The file size in bytes, or null if it is not known yet.</param>
    public static async Task<StripeSender> OpenAsync(
        IPeers peers,
        IFilesystemGate gate,
        ChainGrant head,
        ulong? size,
        Instant modified,
        TransferSettings settings
    )
    {
        var sender = new StripeSender(peers, gate, head, modified, settings);
        try
        {
            var layout = head.Capability.Content.Layout;
            ulong? length = size is { } known ? (ulong)StripeGeometry.Of(layout, known).StripeLength : null;
            sender._own = await sender._lane.RunAsync(() =>
                PreservedUpload.Begin(gate.Disk, head, Math.Max(length ?? 0, head.Booking), StripeMark.Checksum)
            );
            if (!head.Capability.IsSmall)
                await sender.OpenLinksAsync(length);
            return sender;
        }
        catch
        {
            await sender.DisposeAsync();
            throw;
        }
    }

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> piece, CancellationToken cancel)
    {
        while (!piece.IsEmpty)
        {
            var part = piece[..Math.Min(piece.Length, GroupSize - _filled)];
            part.CopyTo(_group.AsMemory(_filled));
            _filled += part.Length;
            piece = piece[part.Length..];
            if (_filled < GroupSize)
                continue;
            if (!_hasLinks)
                await OpenLinksAsync(null);
            await SendGroupAsync(cancel);
        }
    }

    /// <summary>Flushes the data written so far to the local stripe to stable storage.</summary>
    public ValueTask SyncAsync() => _lane.RunAsync(_own!.Sync);

    /// <summary>
    /// Ends the upload and waits until enough stripes, including the local one, are on stable storage.
    /// </summary>
    public async Task FinishAsync(ReplicaRecord file, CancellationToken cancel)
    {
        if (_filled > 0)
            await SendGroupAsync(cancel);
        var answers = _head.Others.Select(place => FinishPlaceAsync(place, cancel));
        var all = Task.WhenAll(answers.ToArray()); // The other servers sync in parallel with this one.
        var sum = await _lane.Express.RunAsync(_own!.Sum, CancellationToken.None);
        await _lane.CompleteAsync(
            _own,
            file with
            {
                Size = (ulong)_length,
                Checksum = sum,
                Stripe = _head.Stripe,
                OfFile = (file.Size, file.Checksum),
            }
        );
        try
        {
            await all;
            CheckEnoughStripes();
            cancel.ThrowIfCancellationRequested();
        }
        catch
        {
            await new Admission(_head, _gate).DiscardAsync(file);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _lane.CloseAsync(_own);
        foreach (var link in _links.OfType<ChainLink>())
            await link.DisposeAsync();
        foreach (var sum in _sums)
            sum.Dispose();
        ArrayPool<byte>.Shared.Return(_group);
    }

    private async Task OpenLinksAsync(ulong? length)
    {
        _hasLinks = true;
        await Task.WhenAll(_head.Others.Select(place => OpenLinkAsync(place, length)));
        CheckEnoughStripes();
    }

    private async Task OpenLinkAsync(ChainGrant place, ulong? length)
    {
        try
        {
            _links[place.Position] = await ChainLink.OpenToAsync(_peers, place, length, _modified, _settings);
        }
        catch (PeerFault fault)
        {
            RecordFault(fault);
        }
    }

    /// <summary>Splits the buffered data into cells, pads the last one, and sends them with their parity.</summary>
    private async ValueTask SendGroupAsync(CancellationToken cancel)
    {
        var cell = (_filled + _code.Data - 1) / _code.Data;
        _group.AsSpan(_filled, cell * _code.Data - _filled).Clear();
        for (var index = 0; index < _cells.Length; index++)
            _cells[index] = _group.AsMemory(index * cell, cell);
        _code.Encode(_cells);

        foreach (var place in _head.Others)
        {
            var bytes = _cells[place.Position].Span;
            _sums[place.Position].Append(bytes);
            _links[place.Position]?.Write(bytes);
        }
        var lane = _lane.ForPiece(_length, cell);
        await lane.RunAsync(() => _own!.Write(_cells[_head.Position].Span, _length), CancellationToken.None);
        _gate.Meter.Wrote(cell);
        _length += cell;
        _filled = 0;
        for (var index = 0; index < _links.Length; index++)
            if (_links[index] is { } link)
                await FlushAsync(link, index, cancel);
    }

    private async ValueTask FlushAsync(ChainLink link, int index, CancellationToken cancel)
    {
        try
        {
            await link.FlushAsync(cancel);
        }
        catch (PeerFault fault)
        {
            _links[index] = null;
            await link.DisposeAsync();
            RecordFault(fault);
            CheckEnoughStripes();
        }
    }

    private async Task FinishPlaceAsync(ChainGrant place, CancellationToken cancel)
    {
        var index = place.Position;
        if (_hasLinks && _links[index] is null)
            return;
        try
        {
            var sum = _sums[index].FinishValue();
            // Copy the cell, since the batch may be sent after the group buffer returns to the pool.
            var stored = await (
                _links[index]?.FinishAsync()
                ?? _peers.StoreSmallAsync(place, _cells[index].ToArray(), _modified, cancel)
            );
            if (stored.Size != (ulong)_length || (stored.Checksum is { } other && other != sum))
                RecordFault(
                    new PeerFault(
                        place.Place.Fs,
                        Errno.InputOutput,
                        $"filesystem {place.Place.Fs} stored {stored.Size} bytes with checksum {stored.Checksum?.Hex}, but {_length} bytes with checksum {sum.Hex} were sent"
                    )
                );
        }
        catch (PeerFault fault)
        {
            RecordFault(fault);
        }
    }

    private void RecordFault(PeerFault fault)
    {
        lock (_faults)
            _faults.Add(fault);
    }

    /// <summary>
    /// Requires one more stripe than is needed to read the file. With fewer, the next failure would lose acknowledged
    /// data.
    /// </summary>
    private void CheckEnoughStripes()
    {
        var left = _head.Capability.Places.Length - Lost.Length;
        if (left > _code.Data)
            return;
        var last = _faults[^1];
        throw new PeerFault(
            last.Fs,
            last.Why,
            $"{left} of {_code.Total} stripes could be stored, at least {_code.Data + 1} are needed: {last.Message}",
            last
        );
    }
}
