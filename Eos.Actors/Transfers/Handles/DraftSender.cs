using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Writes the body of a draft's commit. Failures of the draft throw <see cref="DiskFault"/>.</summary>
/// <param name="source">The data that the head has already, to which the body only refers, or null.</param>
internal sealed class DraftSender(Draft draft, DiskLane lane, DraftSource? source) : IDisposable
{
    private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(DraftLog.MaxBodySize);

    public async Task SendChangesAsync(Stream to, CancellationToken cancel)
    {
        if (draft.MinLength is { } cut)
            await UpdateFrames.WriteLengthAsync(to, cut, cancel);
        foreach (var extent in draft.Extents)
            await (
                extent.Start >= source?.Start
                    ? ReferAsync(to, extent, cancel)
                    : UpdateFrames.WriteAsync(to, extent.Start, await ReadAsync(extent, cancel), cancel)
            );
        if (draft.MinLength is not null)
            await UpdateFrames.WriteLengthAsync(to, draft.Length, cancel);
    }

    /// <param name="consumes">Whether to free the draft's space as it is sent, which leaves it unusable.</param>
    public async Task SendWholeAsync(Stream to, bool consumes, CancellationToken cancel)
    {
        var sent = 0L;
        var consume = consumes ? draft.Space.Consume(draft.Extents) : null;
        foreach (var extent in draft.Extents)
        {
            await SendZerosAsync(to, sent, extent.Start, cancel);
            await (source is null ? SendAsync(extent) : ReferAsync(to, extent, cancel));
            sent = extent.End;
        }
        await SendZerosAsync(to, sent, draft.Length, cancel);

        async ValueTask SendAsync(DraftExtent extent)
        {
            var bytes = await ReadAsync(extent, cancel);
            if (consume is not null)
                await lane.Express.RunAsync(() => consume(extent), cancel);
            await to.WriteAsync(bytes, cancel);
        }
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);

    private ValueTask<ReadOnlyMemory<byte>> ReadAsync(DraftExtent extent, CancellationToken cancel) =>
        lane.ForPiece(extent.Record, extent.Length).RunAsync(() => draft.Read(extent, _buffer), cancel);

    private async ValueTask ReferAsync(Stream to, DraftExtent extent, CancellationToken cancel)
    {
        var crc = await lane.Express.RunAsync(() => draft.ChecksumOf(extent, _buffer), cancel);
        await to.WriteAsync(UpdateFrames.Reference(extent.Start, extent.Length, crc), cancel);
    }

    private async Task SendZerosAsync(Stream to, long start, long end, CancellationToken cancel)
    {
        Array.Clear(_buffer, 0, (int)Math.Min(end - start, DraftLog.MaxBodySize));
        for (var at = start; at < end; at += DraftLog.MaxBodySize)
        {
            var zeros = _buffer.AsMemory(0, (int)Math.Min(end - at, DraftLog.MaxBodySize));
            await to.WriteAsync(source is null ? zeros : UpdateFrames.Reference(at, zeros.Span), cancel);
        }
    }
}
