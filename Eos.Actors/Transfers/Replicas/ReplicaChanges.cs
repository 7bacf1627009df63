using System.Buffers;
using System.Diagnostics;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Applies an update to one server's replica or stripe. For replicas, the head sends the changed ranges to the other
/// locations at the end.
/// </summary>
internal sealed class ReplicaChanges : IFileChanges
{
    /// <summary>The lowest rate at which another location is expected to sync the changes.</summary>
    private const double MinSyncBytesPerSecond = 10 << 20;

    private readonly IPeers _peers;
    private readonly ChainGrant _grant;
    private readonly Admission _to;
    private readonly ReplicaRecord _next;
    private readonly IUpdate _update;
    private readonly UpdateBasis _basis;

    private ReplicaChanges(IPeers peers, TransferSettings settings, Admission to, ReplicaRecord next, IUpdate update)
    {
        _peers = peers;
        _grant = to.Grant;
        _to = to;
        _next = next;
        _update = update;
        _basis = new UpdateBasis(to, settings);
    }

    public long Length => _update.Length;

    /// <summary>The changed ranges, each of which fits into one frame.</summary>
    private IEnumerable<(long Start, int Length)> Pieces =>
        from range in _update.Changes
        from skip in Enumerable.Sequence(0, range.Length - 1, BlockTable.UsualBlockSize)
        select (range.Start + skip, Math.Min(range.Length - skip, BlockTable.UsualBlockSize));

    /// <param name="modified">The file's new modification time.</param>
    public static async Task<ReplicaChanges> OpenAsync(
        IPeers peers,
        TransferSettings settings,
        Admission to,
        Instant modified,
        CancellationToken cancel
    )
    {
        var basis = new UpdateBasis(to, settings);
        var next = await basis.PrepareAsync(modified, cancel);
        IUpdate update = null!;
        await basis.RunAsync(() => update = to.Gate.Disk.BeginUpdate(next, to.Grant.Capability.Updates!.Value), cancel);
        // A salvage cannot take over a pending stripe: merging fewer than K of them would destroy both versions.
        if (to.Grant.Capability.IsInSeries && next.Stripe is null)
            update.ExpectNext(to.Grant.Capability.Locations);
        return new ReplicaChanges(peers, settings, to, next, update);
    }

    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var read = 0;
        await _basis.RunAsync(() => read = _update.Read(into.Span, at), cancel);
        return read;
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, long at, CancellationToken cancel) =>
        _basis.RunAsync(() => _update.Write(bytes.Span, at), cancel);

    public ValueTask SetLengthAsync(long length, CancellationToken cancel) =>
        _basis.RunAsync(() => _update.SetLength(length), cancel);

    public async Task<ReplicaRecord> CompleteAsync(uint appends, CancellationToken cancel)
    {
        var record = _next with { Size = (ulong)_update.Length, Appends = appends };
        var began = Stopwatch.GetTimestamp();
        await _basis.RunAsync(() => record = record with { Checksum = _update.Sum() }, cancel);
        var sumTime = Stopwatch.GetElapsedTime(began);
        // The update is read-only from now on, so all senders can read it concurrently.
        var others = _grant.Position == 0 && record.Stripe is null ? _grant.WithAppends(appends).Others.ToArray() : [];
        var answers = others.Select(other => SendAsync(other, sumTime, cancel)).ToArray();
        try
        {
            await _to.Lane.CompleteAsync(_update, record);
            for (var i = 0; i < others.Length; i++)
                HeadCommit.Compare(await answers[i], record, others[i].Place.Fs);
            cancel.ThrowIfCancellationRequested();
            return record;
        }
        catch
        {
            foreach (var answer in answers)
                await answer.WhenEndedAsync();
            await _to.DiscardAsync(record);
            throw;
        }
    }

    public ValueTask DisposeAsync() => _to.Lane.CloseAsync(_update);

    /// <summary>Sends the changes to another location, and gives up if that makes no progress.</summary>
    /// <param name="sumTime">How long the checksum took here. The other location computes it too.</param>
    private async Task<PeerReplica> SendAsync(ChainGrant to, TimeSpan sumTime, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(_peers.Patience);
        try
        {
            var length = Pieces.Sum(range =>
                range.Start >= to.LocalDraft?.Start
                    ? UpdateFrames.ReferenceSize
                    : UpdateFrames.LengthOf(1, range.Length)
            );
            var size = (ulong)(length + UpdateFrames.LengthOf(frames: 2, bytes: 0));
            var stored = await _peers.StoreAsync(to, size, WriteBodyAsync, _next.Modified, limit.Token);
            // The target of a fill can compare checksums only when it has all the data.
            return to.Place.Fs == to.Capability.Fill?.Target ? stored with { Checksum = null } : stored;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // After ETIMEDOUT, the client would give the filesystem a second chance, and wait as long again.
            var text = $"filesystem {to.Place.Fs} did not respond for {_peers.Patience.TotalSeconds:0} s";
            throw new PeerFault(to.Place.Fs, Errno.NoDevice, text);
        }

        async Task WriteBodyAsync(Stream body, CancellationToken end)
        {
            var bytes = await SendChangesAsync(body, to.LocalDraft, limit, end);
            limit.CancelAfter(_peers.Patience + (2 * sumTime) + TimeSpan.FromSeconds(bytes / MinSyncBytesPerSecond));
        }
    }

    /// <param name="draft">The data that the location has already, or null.</param>
    /// <param name="limit">Its timeout restarts with each piece, and does not run while the local disk is read.</param>
    /// <returns>The number of changed bytes.</returns>
    private async Task<long> SendChangesAsync(
        Stream to,
        DraftSource? draft,
        CancellationTokenSource limit,
        CancellationToken cancel
    )
    {
        var sent = 0L;
        await UpdateFrames.WriteLengthAsync(to, _update.BasisEnd, cancel);
        var buffer = ArrayPool<byte>.Shared.Rent(BlockTable.UsualBlockSize);
        try
        {
            foreach (var (start, length) in Pieces)
            {
                var bytes = buffer.AsMemory(0, length);
                limit.CancelAfter(Timeout.InfiniteTimeSpan);
                await _to.Lane.RunAsync(() => Fill(bytes.Span, start), cancel);
                limit.CancelAfter(_peers.Patience);
                await (
                    start >= draft?.Start
                        ? to.WriteAsync(UpdateFrames.Reference(start, bytes.Span), cancel)
                        : UpdateFrames.WriteAsync(to, start, bytes, cancel)
                );
                sent += length;
            }
        }
        catch (DiskFault fault)
        {
            // Otherwise the broken connection would be blamed on the receiver.
            throw new PeerFault(_grant.Place.Fs, fault.Why, fault.Message, fault);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        await UpdateFrames.WriteLengthAsync(to, _update.Length, cancel);
        return sent;
    }

    private void Fill(Span<byte> into, long start)
    {
        for (var at = 0; at < into.Length; )
            at += _update.Read(into[at..], start + at);
    }
}
