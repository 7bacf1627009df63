using System.Buffers;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <remarks>
/// Write data is stored before the next request is read. This throttles a client that is faster than the disk, and
/// keeps at most one chunk in memory.
/// </remarks>
internal sealed partial class DataRequests
{
    private const int MaxBadPagesPerWrite = 128;
    private const int MaxBadPagesPerFile = 256;
    private const int ChunkLengthWithChecksums = ChunkLength + (4 * ChunkLength / Pages.Size);

    public async Task<Task<Reply>> ReceiveAsync(Request request, FrameReader bytes, CancellationToken cancel)
    {
        if (request.Code == RequestCode.WriteVector)
            return Task.FromResult(await ReceiveVectorAsync(request, bytes, cancel));
        if (!_files.TryGetValue(request.Handle, out var open) || request.Int64(8) < 0)
        {
            await bytes.SkipAsync(request.PayloadLength);
            return Task.FromResult(NotOpen);
        }
        if (
            request.PayloadLength > ChunkLengthWithChecksums
            && await ExpectAsync(request, open.File, cancel) is { } refusal
        )
        {
            await bytes.SkipAsync(request.PayloadLength);
            return Task.FromResult(open.CreateFailureReply(refusal, session.Manager));
        }
        open.File.Account?.RecordCall(isWrite: true, request.Int64(8), LengthOf(request));
        var stored =
            request.Code == RequestCode.Write
                ? await ReceivePlainAsync(request, open, bytes, cancel)
                : await ReceivePagesAsync(request, open, bytes, cancel);
        return ConfirmAsync([open], stored);
    }

    /// <summary>Returns the data length of a write, excluding page checksums.</summary>
    private static long LengthOf(Request write)
    {
        long length = write.PayloadLength;
        return write.Code == RequestCode.PageWrite
            ? length - (4 * (((write.Int64(8) % Pages.Size) + length + Pages.Size + 3) / (Pages.Size + 4)))
            : length;
    }

    private static async Task<TransferRefusal?> ExpectAsync(Request write, ServedFile file, CancellationToken cancel)
    {
        await file.LockAsync(cancel);
        try
        {
            return await file.ExpectAsync(write.Int64(8), LengthOf(write), cancel);
        }
        finally
        {
            file.Unlock();
        }
    }

    /// <summary>Returns the response to a write once its files are ready to acknowledge it.</summary>
    private async Task<Reply> ConfirmAsync(IEnumerable<OpenFile> files, Reply stored)
    {
        if (stored.Status is not (ResponseStatus.Ok or ResponseStatus.Status))
            return stored;
        foreach (var open in files)
        {
            await open.File.LockAsync(CancellationToken.None);
            try
            {
                await Task.Yield(); // Lets requests for other files be read during the sync.
                if (await open.File.PrepareAcknowledgementAsync() is { } refusal)
                    return open.CreateFailureReply(refusal, session.Manager);
                open.HasAcknowledgedWrite = true;
            }
            finally
            {
                open.File.Unlock();
            }
        }
        return stored;
    }

    private async Task<Reply> ReceivePlainAsync(
        Request request,
        OpenFile open,
        FrameReader bytes,
        CancellationToken cancel
    ) => await StoreAsync(open, request.Int64(8), request.PayloadLength, bytes, cancel) ?? Reply.Done;

    /// <summary>Handles <c>writev</c>: a list of ranges, then their data, which the header's length excludes.</summary>
    private async Task<Reply> ReceiveVectorAsync(Request request, FrameReader bytes, CancellationToken cancel)
    {
        var ranges = FileRange.ParseAll(request.Payload.Span)
            ?? throw new InvalidDataException(FileRange.InvalidListMessage); // The next request cannot be located.
        var refusal = default(Reply);
        var written = new HashSet<OpenFile>(ReferenceEqualityComparer.Instance);
        foreach (var range in ranges)
        {
            if (refusal is null && _files.TryGetValue(range.Handle, out var open))
            {
                written.Add(open);
                open.File.Account?.RecordCall(isWrite: true, range.Offset, range.Length);
                refusal = await StoreAsync(open, range.Offset, range.Length, bytes, cancel);
            }
            else
            {
                refusal ??= NotOpen;
                await bytes.SkipAsync(range.Length);
            }
        }

        const int withSync = 1;
        if (refusal is null && (request.Byte(4) & withSync) != 0)
            foreach (var open in written)
                if (await SyncAsync(open.File, cancel) is { Status: not ResponseStatus.Ok } failure)
                    return failure;
        return refusal ?? await ConfirmAsync(written, Reply.Done);
    }

    /// <summary>Stores write data, and returns an error reply or null. Consumes all the data even on failure.</summary>
    private async Task<Reply?> StoreAsync(
        OpenFile open,
        long at,
        long left,
        FrameReader bytes,
        CancellationToken cancel
    )
    {
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(left, ChunkLength));
        try
        {
            while (left > 0)
            {
                var run = buffer.AsMemory(0, (int)Math.Min(left, ChunkLength));
                await bytes.ReadBytesAsync(run);
                left -= run.Length;
                if (await StoreAsync(open.File, at, run, cancel) is { } refusal)
                {
                    await bytes.SkipAsync(left);
                    return open.CreateFailureReply(refusal, session.Manager);
                }
                at += run.Length;
            }
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Handles <c>pgwrite</c>. Pages with a wrong checksum are not stored, and are requested again.</summary>
    private async Task<Reply> ReceivePagesAsync(
        Request request,
        OpenFile open,
        FrameReader bytes,
        CancellationToken cancel
    )
    {
        var first = request.Int64(8);
        long left = request.PayloadLength;
        var file = open.File;
        var bad = new List<BadPiece>();
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(left, ChunkLengthWithChecksums));
        try
        {
            for (var at = first; left > 0; )
            {
                var max = Pages.LengthOf(at, ChunkLength - (int)(at % Pages.Size)); // Chunks end at page boundaries.
                var packed = buffer.AsMemory(0, (int)Math.Min(left, max));
                await bytes.ReadBytesAsync(packed);
                left -= packed.Length;
                var wrong = new List<BadPiece>();
                var length = Pages.Unpack(at, packed.Span, wrong);
                bad.AddRange(wrong);
                if (await StoreAroundAsync(file, at, packed[..length], wrong, cancel) is { } refusal)
                {
                    await bytes.SkipAsync(left);
                    return open.CreateFailureReply(refusal, session.Manager);
                }
                at += length;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        if (bad.Count == 0)
            file.RemoveBad(first);
        foreach (var piece in bad)
            file.AddBad(piece);
        return bad.Count > MaxBadPagesPerWrite || file.BadPieces > MaxBadPagesPerFile
            ? Reply.Error(RootError.TooManyErrors, "too many pages have wrong checksums")
            : Pages.CreateWriteResponse(request.StreamId, first, bad);
    }

    private static async Task<TransferRefusal?> StoreAroundAsync(
        ServedFile file,
        long at,
        ReadOnlyMemory<byte> bytes,
        IEnumerable<BadPiece> bad,
        CancellationToken cancel
    )
    {
        foreach (var piece in bad)
        {
            var good = (int)(piece.Offset - at);
            if (await StoreAsync(file, at, bytes[..good], cancel) is { } refusal)
                return refusal;
            bytes = bytes[(good + piece.Length)..];
            at = piece.Offset + piece.Length;
        }
        return await StoreAsync(file, at, bytes, cancel);
    }

    private static async Task<TransferRefusal?> StoreAsync(
        ServedFile file,
        long at,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancel
    )
    {
        if (bytes.IsEmpty)
            return null;
        await file.LockAsync(cancel);
        try
        {
            return await file.WriteAsync(at, bytes, cancel);
        }
        finally
        {
            file.Unlock();
        }
    }

    private static Reply NotOpen { get; } =
        Reply.Error(RootError.FileNotOpen, "the request does not refer to an open file");
}
