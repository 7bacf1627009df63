using System.Buffers;
using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Encodes and distributes the stripes of an upload at the head. Each stripe group is encoded once it is full; its
/// first cell goes to the local disk, and the others go directly to their servers. Servers may fail as long as one more
/// stripe is stored than is needed to read the file. Memory use is one group and one block. Not thread-safe.
/// </summary>
internal sealed class StripeSender : IAsyncDisposable
{
    private const int CellsPerWrite = BlockTable.UsualBlockSize / StripeGeometry.CellSize;

    private readonly IFilesystemGate _gate;
    private readonly DiskLane _lane;
    private readonly ChainGrant _head;
    private readonly ErasureCode _code;
    private readonly byte[] _group;
    private readonly Memory<byte>[] _cells;

    /// <summary>Collects the cells of the local stripe until they fill a block.</summary>
    private readonly Memory<byte> _ownCells;
    private readonly ChecksumStream[] _sums;
    private readonly ReplicaLink?[] _links;
    private readonly List<PeerFault> _faults = [];
    private IUpload? _own;
    private int _filled;
    private int _unwritten;
    private long _length;

    private StripeSender(IFilesystemGate gate, ChainGrant head)
    {
        _gate = gate;
        _lane = gate.Meter.Scheduler.For(head.Capability);
        _head = head;
        var layout = head.Capability.Content.Layout;
        _code = ErasureCode.Create(layout.Needed, layout.Parities);
        _group = ArrayPool<byte>.Shared.Rent((_code.Total + CellsPerWrite) * StripeGeometry.CellSize);
        _ownCells = _group.AsMemory(_code.Total * StripeGeometry.CellSize, CellsPerWrite * StripeGeometry.CellSize);
        _cells = new Memory<byte>[_code.Total];
        _sums = [.. _cells.Select(_ => ChecksumStream.Create(StripeMark.Checksum))];
        _links = new ReplicaLink?[_code.Total];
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
        var sender = new StripeSender(gate, head);
        try
        {
            var layout = head.Capability.Content.Layout;
            ulong? length = size is { } known ? (ulong)StripeGeometry.Of(layout, known).StripeLength : null;
            sender._own = await sender._lane.RunAsync(() =>
                PreservedUpload.Begin(gate.Disk, head, Math.Max(length ?? 0, head.Booking), StripeMark.Checksum)
            );
            await Task.WhenAll(
                head.Others.Select(to =>
                    sender.AddLinkAsync(to.Position, ReplicaLink.OpenAsync(peers, to, length, modified, settings))
                )
            );
            sender.CheckEnoughStripes();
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
            if (_filled == GroupSize)
                await SendGroupAsync(cancel);
        }
    }

    /// <summary>Flushes the data written so far to the local stripe to stable storage.</summary>
    public async ValueTask SyncAsync()
    {
        await WriteOwnCellsAsync();
        await _lane.RunAsync(_own!.Sync);
    }

    /// <summary>
    /// Ends the upload and waits until enough stripes, including the local one, are on stable storage.
    /// </summary>
    public async Task FinishAsync(ReplicaRecord file, CancellationToken cancel)
    {
        if (_filled > 0)
            await SendGroupAsync(cancel);
        await WriteOwnCellsAsync();
        var answers = _head.Others.Select(FinishPlaceAsync);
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
        foreach (var link in _links.OfType<ReplicaLink>())
            await link.DisposeAsync();
        foreach (var sum in _sums)
            sum.Dispose();
        ArrayPool<byte>.Shared.Return(_group);
    }

    private async Task AddLinkAsync(int index, Task<ReplicaLink> opening)
    {
        try
        {
            _links[index] = await opening;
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
            _links[place.Position]?.Write(_cells[place.Position]);
            _sums[place.Position].Append(_cells[place.Position].Span);
        }
        _cells[_head.Position].CopyTo(_ownCells[_unwritten..]);
        _unwritten += cell;
        _length += cell;
        _filled = 0;
        if (_unwritten == _ownCells.Length)
            await WriteOwnCellsAsync();
        for (var index = 0; index < _links.Length; index++)
            if (_links[index] is { } link)
                await FlushAsync(link, index, cancel);
    }

    private async ValueTask WriteOwnCellsAsync()
    {
        if (_unwritten == 0)
            return;

        var (cells, at) = (_ownCells[.._unwritten], _length - _unwritten);
        _unwritten = 0;
        await _lane.ForPiece(at, cells.Length).RunAsync(() => _own!.Write(cells.Span, at));
        _gate.Meter.Wrote(cells.Length);
    }

    private async ValueTask FlushAsync(ReplicaLink link, int index, CancellationToken cancel)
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

    private async Task FinishPlaceAsync(ChainGrant place)
    {
        var index = place.Position;
        if (_links[index] is not { } link)
            return;
        try
        {
            var sum = _sums[index].FinishValue();
            var stored = await link.FinishAsync();
            if (stored.Size != (ulong)_length || (stored.Checksum is { } other && other != sum))
                RecordFault(
                    new PeerFault(
                        place.Place.Fs,
                        Errno.InputOutput,
                        $"filesystem {place.Place.Fs} stored {stored.Size} bytes with checksum {stored.Checksum?.Hex}, "
                            + $"but {_length} bytes with checksum {sum.Hex} were sent"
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
        )
        {
            Reason = last.Reason,
        };
    }
}
