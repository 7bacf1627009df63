using System.ComponentModel;

namespace Eos.Raft;

/// <summary>
/// Encodes the payload of a <see cref="BatchKind.Commands"/> batch: each entry is its length, as a protobuf varint,
/// followed by its bytes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntryFrames
{
    /// <summary>Returns the encoded size of an entry with the given length, in bytes.</summary>
    public static int SizeOf(int length) => VarintSize((uint)length) + length;

    /// <summary>Encodes the entries of the submissions as one payload.</summary>
    public static byte[] Write(IReadOnlyList<ISubmission> submissions)
    {
        var size = 0;
        for (var i = 0; i < submissions.Count; i++)
            size = checked(size + SizeOf(submissions[i].Entry.Length));
        var payload = new byte[size];
        var rest = payload.AsSpan();
        for (var i = 0; i < submissions.Count; i++)
            rest = Put(rest, submissions[i].Entry.Span);
        return payload;
    }

    /// <summary>Reads and consumes the next entry of a payload. Returns false at the end of the payload.</summary>
    /// <exception cref="InvalidDataException">An entry is truncated or its length is invalid.</exception>
    public static bool TryRead(ref ReadOnlyMemory<byte> payload, out ReadOnlyMemory<byte> entry)
    {
        entry = default;
        if (payload.IsEmpty)
            return false;
        var span = payload.Span;
        var length = 0u;
        var at = 0;
        for (var shift = 0; ; shift += 7)
        {
            if (at == span.Length || shift > 28)
                throw new InvalidDataException("the length prefix of a log entry is truncated or too long");
            var x = span[at++];
            length |= (uint)(x & 0x7f) << shift;
            if (x < 0x80)
                break;
        }
        if (length > (uint)(span.Length - at))
            throw new InvalidDataException("a log entry extends past the end of its batch");
        entry = payload.Slice(at, (int)length);
        payload = payload[(at + (int)length)..];
        return true;
    }

    private static Span<byte> Put(Span<byte> target, ReadOnlySpan<byte> entry)
    {
        var value = (uint)entry.Length;
        var at = 0;
        for (; value >= 0x80; value >>= 7)
            target[at++] = (byte)(value | 0x80);
        target[at++] = (byte)value;
        entry.CopyTo(target[at..]);
        return target[(at + entry.Length)..];
    }

    private static int VarintSize(uint value) =>
        value == 0 ? 1 : (38 - System.Numerics.BitOperations.LeadingZeroCount(value)) / 7;
}
