using System.Buffers.Binary;

namespace Eos.Kv;

/// <summary>
/// Builds the row keys of the user key space. The layouts are: `k` key = descriptor (which holds a whole string or
/// lease); `f` key field = value (hash, set, deque, versioned hash); `d` key hint field = value and `i` key field =
/// hint (locality hash); `e` deadline key (expiring leases); `c` key = value (configuration). A key that precedes
/// another component has a 4-byte length prefix, so that the rows of different keys never interleave.
/// </summary>
internal static class Keys
{
    public static readonly byte[] Descriptors = "k"u8.ToArray();
    public static readonly byte[] Expirations = "e"u8.ToArray();
    public static readonly byte[] Configuration = "c"u8.ToArray();

    public static byte[] Descriptor(ReadOnlySpan<byte> key) => [(byte)'k', .. key];

    public static byte[] Config(ReadOnlySpan<byte> key) => [(byte)'c', .. key];

    public static byte[] Fields(ReadOnlySpan<byte> key) => LengthPrefixed('f', key);

    public static byte[] Field(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field) =>
        [.. LengthPrefixed('f', key), .. field];

    public static byte[] Localities(ReadOnlySpan<byte> key) => LengthPrefixed('d', key);

    public static byte[] Locality(ReadOnlySpan<byte> key, ReadOnlySpan<byte> hint, ReadOnlySpan<byte> field) =>
        [.. LengthPrefixed('d', key), .. EncodeHintAndField(hint, field)];

    public static byte[] Hint(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field) =>
        [.. LengthPrefixed('i', key), .. field];

    public static byte[] Expiration(ulong deadline, ReadOnlySpan<byte> key) => [(byte)'e', .. Number(deadline), .. key];

    /// <summary>Encodes a number as eight big-endian bytes, which sort in numeric order.</summary>
    public static byte[] Number(ulong value)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, value);
        return bytes;
    }

    public static ulong Number(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64BigEndian(bytes);

    /// <summary>
    /// Encodes a hint and a field so that they sort as a pair. A zero in the hint becomes 0 255, and 0 0 ends it.
    /// </summary>
    public static byte[] EncodeHintAndField(ReadOnlySpan<byte> hint, ReadOnlySpan<byte> field)
    {
        var bytes = new List<byte>(hint.Length + field.Length + 2);
        foreach (var b in hint)
        {
            bytes.Add(b);
            if (b == 0)
                bytes.Add(255);
        }
        bytes.Add(0);
        bytes.Add(0);
        bytes.AddRange(field);
        return [.. bytes];
    }

    /// <summary>Decodes the output of <see cref="EncodeHintAndField"/>.</summary>
    public static (byte[] Hint, byte[] Field) DecodeHintAndField(ReadOnlySpan<byte> bytes)
    {
        var hint = new List<byte>(bytes.Length);
        var at = 0;
        for (; bytes[at] != 0 || bytes[at + 1] != 0; at++)
        {
            hint.Add(bytes[at]);
            if (bytes[at] == 0)
                at++;
        }
        return ([.. hint], bytes[(at + 2)..].ToArray());
    }

    private static byte[] LengthPrefixed(char kind, ReadOnlySpan<byte> key)
    {
        var bytes = new byte[5 + key.Length];
        bytes[0] = (byte)kind;
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), key.Length);
        key.CopyTo(bytes.AsSpan(5));
        return bytes;
    }
}
