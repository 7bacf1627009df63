using System.Buffers.Binary;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Reads and writes the records of a draft file. A record has a body and a little-endian header of 29 bytes: the CRC32C
/// of the rest of the header (4) and of the body (4), the kind (1), the body's length (4), a number (8) and a time (8).
/// </summary>
internal sealed class DraftLog(IDraftFile file) : IDisposable
{
    public const int HeadSize = 29;
    public const int MaxBodySize = 256 << 10;

    /// <summary>Writes a record and returns its end offset.</summary>
    public long Write(long at, DraftRecord record, ReadOnlyMemory<byte> body)
    {
        var head = new byte[HeadSize];
        BinaryPrimitives.WriteUInt32LittleEndian(head.AsSpan(4), Castagnoli.Compute(body.Span));
        head[8] = (byte)record.Kind;
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(9), body.Length);
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(13), record.Number);
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(21), record.At.Nanoseconds);
        BinaryPrimitives.WriteUInt32LittleEndian(head, Castagnoli.Compute(head.AsSpan(4)));
        file.Write(head, body, at);
        return at + HeadSize + body.Length;
    }

    /// <summary>Reads a record. Returns null if it is truncated, and thus was never acknowledged.</summary>
    /// <param name="buffer">Receives the body. Must hold <see cref="MaxBodySize"/> bytes.</param>
    /// <exception cref="DiskFault">EIO: the record is corrupt.</exception>
    public (DraftRecord Record, int Length)? Read(long at, Span<byte> buffer)
    {
        Span<byte> head = stackalloc byte[HeadSize];
        if (!file.TryRead(head, at))
            return null;
        VerifyChecksum(head, head[4..]);
        var body = buffer[..BinaryPrimitives.ReadInt32LittleEndian(head[9..])];
        if (!file.TryRead(body, at + HeadSize))
            return null;
        VerifyChecksum(head[4..], body);
        var time = new Instant(BinaryPrimitives.ReadInt64LittleEndian(head[21..]));
        return (new((DraftKind)head[8], BinaryPrimitives.ReadInt64LittleEndian(head[13..]), time), body.Length);
    }

    /// <summary>Truncates a torn record at the end. If there is none, the modification time is preserved.</summary>
    public void TruncateTornRecord(long end)
    {
        if (file.TryRead(stackalloc byte[1], end))
            file.Truncate(end);
    }

    public void Dispose() => file.Dispose();

    public static DiskFault Damaged(string text = "changes since the last sync are damaged on disk") =>
        new(Errno.InputOutput, text) { IsDamage = true };

    private static void VerifyChecksum(ReadOnlySpan<byte> sum, ReadOnlySpan<byte> bytes)
    {
        if (BinaryPrimitives.ReadUInt32LittleEndian(sum) != Castagnoli.Compute(bytes))
            throw Damaged();
    }
}

internal readonly record struct DraftRecord(DraftKind Kind, long Number, Instant At);

/// <summary>The type of a draft record. New values may only be appended.</summary>
internal enum DraftKind : byte
{
    /// <summary>The first record, overwritten in place: the file's <see cref="DraftBasis"/>.</summary>
    Basis = 1,

    /// <summary>The second record: the machine's boot id and the open's capability.</summary>
    Terms = 2,

    /// <summary>A write, with its offset and data.</summary>
    Write = 3,

    /// <summary>A change of the file's length.</summary>
    Length = 4,

    /// <summary>A write, with its offset and a reference to its <see cref="DraftData"/>.</summary>
    Reference = 5,
}
