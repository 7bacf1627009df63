using System.Buffers;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>Serves <c>read</c>, <c>pgread</c> and <c>readv</c> at the data port.</summary>
/// <param name="find">Returns the open file of a handle.</param>
internal sealed class ReadRequests(RootSession session, Func<uint, ServedFile> find)
{
    private const int VectorBuffer = FileRange.MaxBytes + FileRange.HeaderLength; // The largest readv range must fit.

    /// <summary>The max bytes of a batch of ranges. The client processes one batch while the next is read.</summary>
    private const int LocalBatchSize = 64 << 10;

    /// <summary>The max bytes of a batch from other servers, which needs enough ranges to keep all busy.</summary>
    private const int RemoteBatchSize = 1 << 20;

    public async Task<Reply?> ReadAsync(Request request, bool withSums, CancellationToken cancel)
    {
        var file = find(request.Handle);
        var at = request.Int64(8);
        var left = request.Int32(16);
        if (at < 0 || left < 0)
            throw new EosException(Errno.Invalid, "the offset and length must not be negative");
        file.Account?.RecordCall(isWrite: false, at, Math.Clamp(file.Length - at, 0, left));
        var range = new ByteSpan(at, left);
        if (!file.IsRemote)
            return await SendRangeAsync(request, withSums, range, chunk =>
                file.UseAsync(() => FillAsync(chunk), cancel)
            );

        // The chunks of concurrent reads must not alternate, or each would need new requests to the other servers.
        return await file.UseAsync(
            () =>
            {
                file.ExpectRead(range);
                return SendRangeAsync(request, withSums, range, FillAsync);
            },
            cancel
        );

        Task<TransferOutcome<int>> FillAsync(ReadTarget chunk) => file.FillAsync(chunk.Into, chunk.At, cancel);
    }

    private async Task<Reply?> SendRangeAsync(
        Request request,
        bool withSums,
        ByteSpan range,
        Func<ReadTarget, Task<TransferOutcome<int>>> fill
    )
    {
        var (at, left) = range;
        var to = session.Stream(request.Payload.IsEmpty ? (byte)0 : request.Payload.Span[0]);
        using var buffer = MemoryPool<byte>.Shared.Rent((int)Math.Min(left, DataRequests.ChunkLength));
        while (true)
        {
            var max = (int)Math.Min(left, DataRequests.ChunkLength - (at % Pages.Size));
            var read = await fill(new ReadTarget(at, buffer.Memory[..max]));
            if (read.Refusal is { } refusal)
                return Reply.Error(refusal.Why, refusal.Text);
            left -= read.Value;
            var isLast = left == 0 || read.Value < max;
            var bytes = buffer.Memory[..read.Value];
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

    /// <summary>Handles <c>readv</c>, which may span files. Each range follows its 16-byte request header.</summary>
    public async Task<Reply?> ReadVectorAsync(Request request, CancellationToken cancel)
    {
        var ranges = FileRange.ParseAll(request.Payload.Span)
            ?? throw new EosException(Errno.Invalid, FileRange.InvalidListMessage);
        if (Array.Exists(ranges, range => range.Length > FileRange.MaxBytes))
            throw new EosException(Errno.Invalid, $"a range may have at most {FileRange.MaxBytes} bytes");
        foreach (var ofFile in ranges.GroupBy(range => range.Handle, range => range.Length))
            find(ofFile.Key).Account?.RecordVectorRead([.. ofFile]);
        var to = session.Stream(request.Byte(19));
        using var buffer = MemoryPool<byte>.Shared.Rent(VectorBuffer);
        var waiting = new Queue<FileRange>(ranges);
        var filled = 0;
        while (waiting.TryPeek(out var next))
        {
            var file = find(next.Handle);
            (var batch, filled) = TakeBatch(waiting, file.IsRemote ? RemoteBatchSize : LocalBatchSize, buffer.Memory);
            if (await file.UseAsync(() => ReadBatchAsync(file, batch, cancel), cancel) is { } error)
                return error;
            if (waiting.Count > 0)
                await to.SendAsync(request.StreamId, new Reply(ResponseStatus.OkSoFar, buffer.Memory[..filled]));
        }
        await to.SendAsync(request.StreamId, Reply.Ok(buffer.Memory[..filled]));
        return null;
    }

    /// <summary>Lays out the response to the next ranges of one file, and returns where their data belongs.</summary>
    private static (List<ReadTarget> Batch, int Length) TakeBatch(
        Queue<FileRange> waiting,
        int max,
        Memory<byte> buffer
    )
    {
        var handle = waiting.Peek().Handle;
        var batch = new List<ReadTarget>();
        var filled = 0;
        while (waiting.TryPeek(out var range) && range.Handle == handle)
        {
            var start = filled + FileRange.HeaderLength;
            if (filled > 0 && start + range.Length > max)
                break;
            waiting.Dequeue().Write(buffer.Span[filled..]);
            if (range.Length > 0)
                batch.Add(new ReadTarget(range.Offset, buffer.Slice(start, range.Length)));
            filled = start + range.Length;
        }
        return (batch, filled);
    }

    private static async Task<Reply?> ReadBatchAsync(ServedFile file, List<ReadTarget> batch, CancellationToken cancel)
    {
        foreach (var outside in batch.Where(range => range.At > file.Length - range.Into.Length))
            return Reply.Error(RootError.Filesystem, $"file ends before byte {outside.End}");
        return await file.ReadVectorAsync(batch, cancel) is { } error ? Reply.Error(error.Why, error.Text) : null;
    }
}
