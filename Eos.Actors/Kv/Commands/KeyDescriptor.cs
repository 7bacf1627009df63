using System.Buffers.Binary;
using System.ComponentModel;

namespace Eos.Kv;

/// <summary>The type of a user key. The numbers are stored, so new values may only be appended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum KeyType
{
    None = 0,
    String = 1,
    Hash = 2,
    Set = 3,
    Deque = 4,
    LocalityHash = 5,
    Lease = 6,
    VersionedHash = 7,
}

/// <summary>The descriptor of a collection key.</summary>
/// <param name="Size">The number of elements.</param>
/// <param name="First">The index of a deque's first element, or the version of a versioned hash.</param>
internal readonly record struct KeyDescriptor(KeyType Type, ulong Size, ulong First)
{
    public static KeyDescriptor Parse(ReadOnlySpan<byte> bytes) =>
        new(
            (KeyType)bytes[0],
            BinaryPrimitives.ReadUInt64BigEndian(bytes[1..]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[9..])
        );

    public byte[] ToBytes()
    {
        var bytes = new byte[17];
        bytes[0] = (byte)Type;
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(1), Size);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(9), First);
        return bytes;
    }

    /// <summary>Returns the name that the TYPE command reports.</summary>
    public static string Name(KeyType type) =>
        type switch
        {
            KeyType.String => "string",
            KeyType.Hash => "hash",
            KeyType.Set => "set",
            KeyType.Deque => "deque",
            KeyType.LocalityHash => "locality hash",
            KeyType.Lease => "lease",
            KeyType.VersionedHash => "versioned hash",
            _ => "none",
        };
}
