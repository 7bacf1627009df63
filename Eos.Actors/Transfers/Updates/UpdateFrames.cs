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
/// size to the offset, and no data follows.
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

    private const int HeaderSize = 12;
    private const int NewLength = -1;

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
    internal static async Task ApplyAsync(
        IdleTimeoutReader from,
        Func<long, ReadOnlyMemory<byte>, CancellationToken, Task> write,
        Func<long, CancellationToken, Task> setLength,
        CancellationToken cancel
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
                    (offset, left) = ReadHeader(bytes);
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

    private static (long Offset, int Length) ReadHeader(ReadOnlySequence<byte> bytes)
    {
        Span<byte> header = stackalloc byte[HeaderSize];
        bytes.Slice(0, HeaderSize).CopyTo(header);
        var offset = BinaryPrimitives.ReadInt64LittleEndian(header);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header[8..]);
        return offset >= 0 && length >= NewLength
            ? (offset, length)
            : throw new EosException(
                Errno.Invalid,
                $"invalid change in the update stream: {length} bytes at offset {offset}"
            );
    }

    /// <summary>Returns the complete frame that sets the file size.</summary>
    internal static byte[] LengthHeader(long length) => Header(length, NewLength);

    internal static byte[] Header(long offset, int length)
    {
        var header = new byte[HeaderSize];
        BinaryPrimitives.WriteInt64LittleEndian(header, offset);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(8), length);
        return header;
    }
}
