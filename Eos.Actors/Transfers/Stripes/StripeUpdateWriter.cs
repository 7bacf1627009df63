using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Writes an update to all stripes of a file: to the head's stripe on the local disk, and to the others through their
/// data servers. The update must succeed at every location.
/// </summary>
internal sealed class StripeUpdateWriter : IAsyncDisposable
{
    private readonly Admission _to;
    private readonly IUpdate _own;
    private readonly UpdateBasis _basis;
    private readonly int _ownIndex;
    private readonly ReplicaRecord _next;
    private readonly List<(int Index, ReplicaLink Link, FsId Fs)> _others = [];
    private bool _isComplete;

    private StripeUpdateWriter(Admission to, TransferSettings settings, ReplicaRecord next)
    {
        _basis = new UpdateBasis(to, settings);
        _to = to;
        _next = next;
        _ownIndex = next.Stripe!.Value.Index;
        _own = to.Gate.Disk.BeginUpdate(next, to.Grant.Capability.Updates!.Value);
    }

    /// <param name="before">A capability to read the old data, used to query each location's stripe index.</param>
    /// <param name="next">The new record of the local stripe.</param>
    public static async Task<StripeUpdateWriter> OpenAsync(
        IPeers peers,
        TransferSettings settings,
        Admission to,
        ChainGrant before,
        ReplicaRecord next,
        CancellationToken cancel
    )
    {
        var places = await to.Lane.RunAsync(() => new StripeUpdateWriter(to, settings, next), cancel);
        try
        {
            foreach (var place in to.Grant.Others)
            {
                // Query the index only after opening the link, because opening it makes the location repair its stripe.
                var link = await ReplicaLink.OpenAsync(peers, place, null, next.Modified, settings);
                try
                {
                    var isFill = place.Place.Fs == place.Capability.Fill?.Target;
                    var index = isFill
                        ? place.Capability.Fill!.Stripe!.Value
                        : await peers.FindStripeAsync(before with { Position = place.Position }, cancel);
                    // A stripe that is being moved is written to both of its locations.
                    if (places.HolderOf(index) is { } holder && !(isFill && holder == place.Capability.Fill!.Replaces))
                        throw new EosException(
                            Errno.TryAgain,
                            $"stripe {index} is stored twice, so another stripe is missing"
                        );
                    places._others.Add((index, link, place.Place.Fs));
                }
                catch
                {
                    await link.DisposeAsync();
                    throw;
                }
            }
            return places;
        }
        catch
        {
            await places.DisposeAsync();
            throw;
        }
    }

    /// <summary>Writes one cell to each stripe, all at the same offset.</summary>
    public async ValueTask WriteAsync(IReadOnlyList<Memory<byte>> cells, long at, CancellationToken cancel)
    {
        await _basis.RunAsync(() => _own.Write(cells[_ownIndex].Span, at), cancel);
        _to.Gate.Meter.Wrote(cells[_ownIndex].Length);
        foreach (var (index, link, _) in _others)
        {
            link.Write(UpdateFrames.Header(at, cells[index].Length));
            link.Write(cells[index]);
        }
        foreach (var (_, link, _) in _others)
            await link.FlushAsync(cancel);
    }

    /// <summary>Sets the length of all stripes.</summary>
    public ValueTask SetLengthAsync(long length, CancellationToken cancel)
    {
        foreach (var (_, link, _) in _others)
            link.Write(UpdateFrames.LengthHeader(length));
        return _basis.RunAsync(() => _own.SetLength(length), cancel);
    }

    /// <summary>Sets the length of all stripes and syncs them to stable storage, next to the old data.</summary>
    public async Task FinishAsync(long length, (ulong Size, Checksum Checksum) file, CancellationToken cancel)
    {
        await SetLengthAsync(length, cancel);
        var answers = _others.Select(other => other.Link.FinishAsync()).ToArray();
        var sum = Checksum.None;
        await _basis.RunAsync(() => sum = _own.Sum(), cancel);
        var record = _next with { Size = (ulong)length, Checksum = sum, OfFile = file };
        await _to.Lane.CompleteAsync(_own, record);
        try
        {
            foreach (var (answer, (_, _, fs)) in answers.Zip(_others))
                if ((await answer).Size != (ulong)length)
                    throw new PeerFault(fs, Errno.InputOutput, $"filesystem {fs} stored a stripe of the wrong length");
            cancel.ThrowIfCancellationRequested();
            _isComplete = true;
        }
        catch
        {
            await _to.DiscardAsync(record);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _to.Lane.CloseAsync(_own);
        foreach (var (_, link, _) in _others)
            await link.DisposeAsync();
        if (!_isComplete)
            _others.Clear();
    }

    private FsId? HolderOf(int index) =>
        index == _ownIndex
            ? _to.Gate.Id
            : _others.Where(other => other.Index == index).Select(other => (FsId?)other.Fs).FirstOrDefault();
}
