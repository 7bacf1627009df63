using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>An item loaded into memory, so that it stays readable whatever happens to its pack.</summary>
/// <param name="rented">A buffer to return to the pool on disposal.</param>
internal sealed class PackedItem(ReplicaRecord record, ReadOnlyMemory<byte> bytes, byte[]? rented) : IStoredBytes
{
    private byte[]? _rented = rented;
    private bool _isClosed;
    private bool? _isIntact;

    public ReplicaRecord Record => record;

    public long Length => bytes.Length;

    /// <summary>The item's data, unverified.</summary>
    public ReadOnlySpan<byte> Bytes => _isClosed ? throw new ObjectDisposedException(nameof(PackedItem)) : bytes.Span;

    public bool IsIntact => _isIntact ??= (ulong)Length == record.Size && BlocksMatch();

    /// <summary>Returns the frame's item, or null if the frame has no valid record.</summary>
    public static PackedItem? From(PackFrame frame, byte[]? rented = null) =>
        !frame.IsMark && ReplicaRecordWire.Read(frame.Head) is { } record
            ? new PackedItem(record, frame.Bytes, rented)
            : null;

    public int Read(Span<byte> into, long offset) =>
        offset >= Length || into.IsEmpty || IsIntact
            ? ReadUnchecked(into, offset)
            : throw new DiskFault(
                Errno.InputOutput,
                $"checksum mismatch in bytes 0 to {Length - 1} of file {record.File}"
            );

    public int ReadUnchecked(Span<byte> into, long offset)
    {
        var rest = Bytes[(int)Math.Min(offset, Length)..];
        var count = Math.Min(rest.Length, into.Length);
        rest[..count].CopyTo(into);
        return count;
    }

    public void Dispose()
    {
        _isClosed = true;
        if (Interlocked.Exchange(ref _rented, null) is { } buffer)
            ArrayPool<byte>.Shared.Return(buffer);
    }

    private bool BlocksMatch()
    {
        const int size = BlockTable.UsualBlockSize;
        for (var at = 0; at < bytes.Length; at += size)
            if (record.Blocks?.Matches(at / size, Bytes.Slice(at, Math.Min(size, bytes.Length - at))) != true)
                return false;
        return true;
    }
}
