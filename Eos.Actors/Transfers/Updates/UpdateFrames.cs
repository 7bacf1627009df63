using System.Buffers;
using System.Buffers.Binary;
using System.ComponentModel;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Encodes changes to a file as a byte stream, sent from a client to the head and on to the other locations. Each frame
/// has a little-endian header (an 8-byte offset and a 4-byte length) followed by the data. A length of -1 sets the file
/// size to the offset, and no data follows. In the commit of a draft, a length of -2 refers to data that the receiver
/// has already, and is followed by its length (4) and CRC32C (4).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UpdateFrames
{
    /// <summary>The media type of a request body that consists of update frames.</summary>
    public const string MediaType = "application/vnd.eos.changes";

    /// <summary>
    /// The max length of a small update's stream, in bytes. It is sent without waiting for the receiver's consent, and
    /// may be part of a series.
    /// </summary>
    internal const int MaxSmallLength = 256 << 10;

    /// <summary>The size of a whole frame that refers to data, in bytes.</summary>
    internal const int ReferenceSize = HeaderSize + 8;

    private const int HeaderSize = 12;
    private const int NewLength = -1;
    private const int ReferenceMark = -2;

    /// <summary>Sends a frame that writes data at an offset.</summary>
    public static async ValueTask WriteAsync(
        Stream to,
        long offset,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancel
    )
    {
        await to.WriteAsync(Header(offset, bytes.Length), cancel);
        await to.WriteAsync(bytes, cancel);
    }

    /// <summary>Sends a frame that truncates or extends the file.</summary>
    public static ValueTask WriteLengthAsync(Stream to, long length, CancellationToken cancel) =>
        to.WriteAsync(LengthHeader(length), cancel);

    /// <summary>Returns the length of a stream whose frames have this much data in all.</summary>
    internal static long LengthOf(long frames, long bytes) => (frames * HeaderSize) + bytes;

    /// <summary>Applies all frames of a stream. Throws EINVAL if a frame is incomplete or invalid.</summary>
    /// <param name="write">Receives a frame's data in whole blocks and a rest, however it has arrived.</param>
    /// <param name="draft">The data to which frames may refer, or null if there is none.</param>
    internal static async Task ApplyAsync(
        IdleTimeoutReader from,
        Func<long, ReadOnlyMemory<byte>, CancellationToken, Task> write,
        Func<long, CancellationToken, Task> setLength,
        CancellationToken cancel,
        DraftInput? draft = null
    )
    {
        var offset = 0L;
        var left = 0;
        while (true)
        {
            var read = await from.ReadAsync();
            var bytes = read.Buffer;
            try
            {
                while (true)
                {
                    while (Math.Min(left, BlockTable.UsualBlockSize) is > 0 and var length && length <= bytes.Length)
                    {
                        using var piece = MemoryPool<byte>.Shared.Rent(length);
                        bytes.Slice(0, length).CopyTo(piece.Memory.Span);
                        await write(offset, piece.Memory[..length], cancel);
                        offset += length;
                        left -= length;
                        bytes = bytes.Slice(length);
                    }
                    if (left > 0 || bytes.Length < HeaderSize)
                        break;
                    var header = ReadHeader(bytes, mayRefer: draft is not null);
                    if (header.Length == ReferenceMark)
                    {
                        if (bytes.Length < ReferenceSize)
                            break;
                        await ResolveAsync(header.Offset, bytes.Slice(HeaderSize), draft!, write, cancel);
                        bytes = bytes.Slice(ReferenceSize);
                        continue;
                    }

                    (offset, left) = header;
                    bytes = bytes.Slice(HeaderSize);
                    if (left != NewLength)
                        continue;
                    await setLength(offset, cancel);
                    left = 0;
                }
            }
            finally
            {
                from.AdvanceTo(bytes.Start, read.Buffer.End);
            }

            if (read.IsCanceled)
                throw new OperationCanceledException("the update was cancelled", cancel);
            if (!read.IsCompleted)
                continue;
            if (left > 0 || !bytes.IsEmpty)
                throw new EosException(Errno.Invalid, "the update stream ends in the middle of a change");
            return;
        }
    }

    private static async Task ResolveAsync(
        long offset,
        ReadOnlySequence<byte> reference,
        DraftInput draft,
        Func<long, ReadOnlyMemory<byte>, CancellationToken, Task> write,
        CancellationToken cancel
    )
    {
        var fields = reference.Slice(0, ReferenceSize - HeaderSize).ToArray();
        var length = BinaryPrimitives.ReadInt32LittleEndian(fields);
        if (length is <= 0 or > BlockTable.UsualBlockSize)
            throw new EosException(Errno.Invalid, $"invalid reference in the update stream: {length} bytes");

        using var piece = MemoryPool<byte>.Shared.Rent(length);
        await draft.ReadAsync(
            piece.Memory[..length],
            offset,
            BinaryPrimitives.ReadUInt32LittleEndian(fields.AsSpan(4))
        );
        await write(offset, piece.Memory[..length], cancel);
    }

    private static (long Offset, int Length) ReadHeader(ReadOnlySequence<byte> bytes, bool mayRefer)
    {
        Span<byte> header = stackalloc byte[HeaderSize];
        bytes.Slice(0, HeaderSize).CopyTo(header);
        var offset = BinaryPrimitives.ReadInt64LittleEndian(header);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header[8..]);
        return offset >= 0 && length >= (mayRefer ? ReferenceMark : NewLength)
            ? (offset, length)
            : throw new EosException(
                Errno.Invalid,
                $"invalid change in the update stream: {length} bytes at offset {offset}"
            );
    }

    /// <summary>Returns the complete frame that sets the file size.</summary>
    internal static byte[] LengthHeader(long length) => Header(length, NewLength);

    /// <summary>Returns the complete frame that refers to at most a block of data.</summary>
    internal static byte[] Reference(long offset, ReadOnlySpan<byte> bytes) =>
        Reference(offset, bytes.Length, Castagnoli.Compute(bytes));

    /// <inheritdoc cref="Reference(long, ReadOnlySpan{byte})"/>
    internal static byte[] Reference(long offset, int length, uint crc)
    {
        var frame = new byte[ReferenceSize];
        Header(offset, ReferenceMark).CopyTo(frame, 0);
        BinaryPrimitives.WriteInt32LittleEndian(frame.AsSpan(HeaderSize), length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(HeaderSize + 4), crc);
        return frame;
    }

    internal static byte[] Header(long offset, int length)
    {
        var header = new byte[HeaderSize];
        BinaryPrimitives.WriteInt64LittleEndian(header, offset);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(8), length);
        return header;
    }
}
