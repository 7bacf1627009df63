using System.Buffers.Binary;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The data that a draft appends to its file. It is stored beside the log and laid out as in the file, so that a
/// replica can take it over by a hard link. The log has a reference with the checksum of each piece. Not thread-safe.
/// </summary>
internal sealed class DraftData(IDraftStore store, string draft) : IDisposable
{
    public const string Suffix = ".data";

    public const int ReferenceSize = 16;

    /// <summary>The max total size of the holes. A private copy of the file would write them out.</summary>
    private const long MaxHoleBytes = 64 << 20;

    private IDraftFile? _file;
    private long _freed;

    public string Name => draft + Suffix;

    private IDraftFile File => _file ??= store.Open(Name) ?? throw DraftLog.Damaged();

    /// <summary>The end of the last piece that this instance has written.</summary>
    public long End { get; private set; }

    /// <summary>The total size of the pieces that this instance has written.</summary>
    public long Bytes { get; private set; }

    /// <summary>Encodes the offset (8), length (4) and CRC32C (4) of a piece, little-endian.</summary>
    public static byte[] ReferenceTo(ReadOnlySpan<byte> piece, long at)
    {
        var reference = new byte[ReferenceSize];
        BinaryPrimitives.WriteInt64LittleEndian(reference, at);
        BinaryPrimitives.WriteInt32LittleEndian(reference.AsSpan(8), piece.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(reference.AsSpan(12), Castagnoli.Compute(piece));
        return reference;
    }

    public static int LengthOf(ReadOnlySpan<byte> reference) => BinaryPrimitives.ReadInt32LittleEndian(reference[8..]);

    public static uint ChecksumOf(ReadOnlySpan<byte> reference) =>
        BinaryPrimitives.ReadUInt32LittleEndian(reference[12..]);

    /// <summary>Writes where no reference is in use. Returns false if the disk is full or the data is sparse.</summary>
    public bool TryWrite(ReadOnlyMemory<byte> bytes, long at)
    {
        if (at - Bytes > MaxHoleBytes || store.FreeBytes < (ulong)bytes.Length)
            return false;
        try
        {
            if (End == 0)
            {
                Remove(); // A file that an earlier run has left may belong to a replica.
                _file = store.Create(Name);
            }
            File.Write(default, bytes, at);
            if ((Bytes + bytes.Length) / Writeback.StepBytes > Bytes / Writeback.StepBytes)
                File.StartWriteBack();
        }
        catch (DiskFault full) when (full.Why is Errno.NoSpace or Errno.QuotaExceeded)
        {
            return false;
        }

        End = Math.Max(End, at + bytes.Length);
        Bytes += bytes.Length;
        return true;
    }

    /// <summary>Frees the space before an offset, unless a replica has taken the data over.</summary>
    public void FreeUpTo(long end)
    {
        File.Free(_freed, end - _freed);
        _freed = end - (end % PageSums.PageSize);
    }

    /// <summary>Replaces the reference at the start of the buffer with its verified piece.</summary>
    public void Resolve(Span<byte> buffer)
    {
        var at = BinaryPrimitives.ReadInt64LittleEndian(buffer);
        var length = LengthOf(buffer);
        var crc = ChecksumOf(buffer);
        if (!File.TryRead(buffer[..length], at) || Castagnoli.Compute(buffer[..length]) != crc)
            throw DraftLog.Damaged();
    }

    public void Remove()
    {
        Dispose();
        End = Bytes = _freed = 0;
        store.Remove(Name);
    }

    /// <summary>Closes the file. The next use opens it again, and notices whether it has been linked.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }
}
