using System.Buffers;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

internal sealed partial class DataRequests
{
    private const int VectorBuffer = FileRange.MaxBytes + FileRange.HeaderLength; // The largest readv range must fit.

    private const int VectorPart = 64 << 10; // Limits a batch, so the client can process one while the next is read.

    private async Task<Reply?> ReadAsync(Request request, bool withSums, CancellationToken cancel)
    {
        var file = Find(request.Handle);
        var at = request.Int64(8);
        var left = request.Int32(16);
        if (at < 0 || left < 0)
            throw new EosException(Errno.Invalid, "the offset and length must not be negative");
        file.Account?.RecordCall(isWrite: false, at, Math.Clamp(file.Length - at, 0, left));
        var to = session.Stream(request.Payload.IsEmpty ? (byte)0 : request.Payload.Span[0]);
        var buffer = ArrayPool<byte>.Shared.Rent(Math.Min(left, ChunkLength));
        try
        {
            while (true)
            {
                var max = Math.Min(left, ChunkLength - (int)(at % Pages.Size));
                var read = await FillAsync(file, buffer.AsMemory(0, max), at, cancel);
                if (read.Refusal is { } refusal)
                    return ToErrorReply(refusal);
                left -= read.Value;
                var isLast = left == 0 || read.Value < max;
                var bytes = buffer.AsMemory(0, read.Value);
                if (withSums)
                    await to.SendPagesAsync(request.StreamId, at, bytes, isLast);
                else
                    await to.SendAsync(
                        request.StreamId,
                        new Reply(isLast ? ResponseStatus.Ok : ResponseStatus.OkSoFar, bytes)
                    );
                if (isLast)
                    return null;
                at += read.Value;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Handles <c>readv</c>, which may span files. Each range follows its 16-byte request header.</summary>
    private async Task<Reply?> ReadVectorAsync(Request request, CancellationToken cancel)
    {
        var ranges = FileRange.ParseAll(request.Payload.Span)
            ?? throw new EosException(Errno.Invalid, FileRange.InvalidListMessage);
        foreach (var ofFile in ranges.GroupBy(range => range.Handle, range => range.Length))
            Find(ofFile.Key).Account?.RecordVectorRead([.. ofFile]);
        var to = session.Stream(request.Byte(19));
        var buffer = ArrayPool<byte>.Shared.Rent(VectorBuffer);
        var filled = 0;
        try
        {
            foreach (var range in ranges)
            {
                if (range.Length > FileRange.MaxBytes)
                    throw new EosException(Errno.Invalid, $"a range may have at most {FileRange.MaxBytes} bytes");
                if (filled > 0 && filled + FileRange.HeaderLength + range.Length > VectorPart)
                {
                    await to.SendAsync(request.StreamId, new Reply(ResponseStatus.OkSoFar, buffer.AsMemory(0, filled)));
                    filled = 0;
                }
                range.Write(buffer.AsSpan(filled));
                filled += FileRange.HeaderLength;
                var read = await FillAsync(
                    Find(range.Handle),
                    buffer.AsMemory(filled, range.Length),
                    range.Offset,
                    cancel
                );
                if (read.Refusal is { } refusal)
                    return ToErrorReply(refusal);
                if (read.Value < range.Length)
                    return Reply.Error(RootError.Filesystem, $"file ends before byte {range.Offset + range.Length}");
                filled += range.Length;
            }
            await to.SendAsync(request.StreamId, Reply.Ok(buffer.AsMemory(0, filled)));
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static async Task<TransferOutcome<int>> FillAsync(
        ServedFile file,
        Memory<byte> into,
        long at,
        CancellationToken cancel
    )
    {
        await file.LockAsync(cancel);
        try
        {
            var filled = 0;
            while (filled < into.Length)
            {
                var read = await file.ReadAsync(into[filled..], at + filled, cancel);
                if (read.Refusal is not null)
                    return read;
                if (read.Value == 0)
                    break; // Only the end of the file leaves the buffer partly filled.
                filled += read.Value;
            }
            return new TransferOutcome<int>(filled, null);
        }
        finally
        {
            file.Unlock();
        }
    }
}
