using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Buffers an upload's out-of-order data on disk, so that a client can't exhaust memory. Not thread-safe.
/// </summary>
internal sealed class OutOfOrderBuffer(IDraftStore shelf, DiskLane lane, OpenId open) : IDisposable
{
    private const int MaxRanges = 1 << 16;

    private Draft? _draft;

    /// <summary>Returns the start of the first buffered range that ends after the offset, or null.</summary>
    public long? FindFrom(long at) => _draft?.FindFrom(at)?.Start;

    /// <summary>Buffers the bytes. Returns null on success.</summary>
    public Task<TransferRefusal?> AddAsync(long at, ReadOnlyMemory<byte> bytes) =>
        TransferStep.Run(
            lane.RunAsync(() =>
                {
                    _draft ??= Draft.CreateScratch(shelf, open);
                    if (_draft.Extents.Count >= MaxRanges)
                        throw new EosException(
                            Errno.OutOfMemory,
                            $"too many out-of-order writes; the max is {MaxRanges}"
                        );
                    if (shelf.FreeBytes < (ulong)bytes.Length)
                        throw new EosException(Errno.NoSpace, "no disk space to buffer out-of-order writes");
                    _draft.Write(bytes, at, Instant.Epoch);
                })
                .AsTask()
        );

    /// <summary>Passes the contiguous data from the offset to <c>store</c>. Returns null on success.</summary>
    public async Task<TransferRefusal?> DrainAsync(long at, Func<ReadOnlyMemory<byte>, Task<TransferRefusal?>> store)
    {
        if (_draft is not { } draft)
            return null;
        var buffer = ArrayPool<byte>.Shared.Rent(DraftLog.MaxBodySize);
        try
        {
            for (; draft.FindFrom(at) is { } next && next.Start == at; at = next.End)
            {
                var (bytes, damage) = await TransferStep.Run(lane.RunAsync(() => draft.Read(next, buffer)).AsTask());
                if ((damage ?? await store(bytes)) is { } refusal)
                    return refusal;
            }
            if (at >= draft.Length)
                await lane.CloseAsync(this);
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public void Dispose()
    {
        _draft?.Dispose();
        _draft = null;
    }
}
