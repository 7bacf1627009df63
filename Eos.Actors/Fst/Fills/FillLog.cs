using System.Buffers;
using Eos.Kernel;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Eos.Fst;

/// <summary>
/// Encodes the updates of a fill. A frame has a CRC32C of its remainder, an offset, a length and the data. A length of
/// -1 sets the size to the offset. -2 ends an update: the offset has its generation in the low half, and its
/// <see cref="ReplicaRecord.Appends"/> in the high half.
/// </summary>
internal static class FillLog
{
    public const int MaxDataBytes = 1 << 20;
    public const int NewLength = -1;
    public const int EndOfUpdate = -2;
    private const int HeaderBytes = 16;

    /// <summary>Writes a frame at a position of the log, and returns its size.</summary>
    public static int Write(IVolumeFile log, long position, long offset, int length, ReadOnlySpan<byte> data)
    {
        using var owner = MemoryPool<byte>.Shared.Rent(HeaderBytes + data.Length);
        var frame = owner.Memory.Span[..(HeaderBytes + data.Length)];
        WriteInt64LittleEndian(frame[4..], offset);
        WriteInt32LittleEndian(frame[12..], length);
        data.CopyTo(frame[HeaderBytes..]);
        WriteUInt32LittleEndian(frame, Castagnoli.Compute(frame[4..]));
        log.Write(frame, position);
        return frame.Length;
    }

    /// <summary>Lazily reads the frames of a log. Throws EIO at a damaged one.</summary>
    public static IEnumerable<(long Offset, int Length, byte[] Data)> Read(IVolumeFile log)
    {
        for (long position = 0, end = log.Length; position < end; )
        {
            var header = log.ReadPadded(position, HeaderBytes);
            var length = ReadInt32LittleEndian(header.AsSpan(12));
            var data = log.ReadPadded(position + HeaderBytes, Math.Clamp(length, 0, MaxDataBytes));
            if (~Castagnoli.Update(~Castagnoli.Compute(header.AsSpan(4)), data) != ReadUInt32LittleEndian(header))
                throw new DiskFault(Errno.InputOutput, $"the log of a new copy is damaged at byte {position}");

            position += HeaderBytes + data.Length;
            yield return (ReadInt64LittleEndian(header.AsSpan(4)), length, data);
        }
    }
}
