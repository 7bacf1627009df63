using System.Buffers.Binary;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The records in the file of a draft. Each has a head of 29 bytes and a body: CRC-32C of the head's rest and of the
/// body (4 bytes each), the kind (1), the body's length (4), a number (8) and a time (8), lowest byte first.
/// </summary>
internal sealed class DraftLog(IDraftFile file) : IDisposable
{
    public const int HeadSize = 29;
    public const int LargestBody = 256 << 10;

    /// <summary>Returns where the record ends.</summary>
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

    /// <summary>Null: the file ends before the record does, so its write was never answered.</summary>
    /// <param name="buffer">Of <see cref="LargestBody"/>; the body is put there.</param>
    /// <exception cref="DiskFault">EIO: it is damaged.</exception>
    public (DraftRecord Record, int Length)? Read(long at, Span<byte> buffer)
    {
        Span<byte> head = stackalloc byte[HeadSize];
        if (!file.TryRead(head, at))
            return null;
        Compare(head, head[4..]);
        var body = buffer[..BinaryPrimitives.ReadInt32LittleEndian(head[9..])];
        if (!file.TryRead(body, at + HeadSize))
            return null;
        Compare(head[4..], body);
        var time = new Instant(BinaryPrimitives.ReadInt64LittleEndian(head[21..]));
        return (new((DraftKind)head[8], BinaryPrimitives.ReadInt64LittleEndian(head[13..]), time), body.Length);
    }

    /// <summary>Removes the begin of a record behind the last whole one. Without one the file keeps its time.</summary>
    public void CutTorn(long end)
    {
        if (file.TryRead(stackalloc byte[1], end))
            file.Cut(end);
    }

    public void Dispose() => file.Dispose();

    public static DiskFault Damaged(string text = "changes since the last sync are damaged on disk") =>
        new(Errno.InputOutput, text) { IsDamage = true };

    private static void Compare(ReadOnlySpan<byte> sum, ReadOnlySpan<byte> bytes)
    {
        if (BinaryPrimitives.ReadUInt32LittleEndian(sum) != Castagnoli.Compute(bytes))
            throw Damaged();
    }
}

internal readonly record struct DraftRecord(DraftKind Kind, long Number, Instant At);

/// <summary>Append only.</summary>
internal enum DraftKind : byte
{
    /// <summary>The first, which is written over: the length of the file; see <see cref="DraftBasis"/>.</summary>
    Basis = 1,

    /// <summary>The second: the machine's boot, and the capability of the open.</summary>
    Terms = 2,

    /// <summary>The offset, and the bytes.</summary>
    Write = 3,

    /// <summary>The new length.</summary>
    Length = 4,
}
