namespace Eos.Kv;

/// <summary>A cached row with its current value, flushed or not. Its arrays are replaced, never modified.</summary>
internal sealed class StateRow(byte[] key, byte[]? value)
{
    /// <summary>The memory overhead of a row, in bytes.</summary>
    private const int Overhead = 160;

    public byte[] Key => key;

    /// <summary>The value, or null if the row does not exist.</summary>
    public byte[]? Value { get; set; } = value;

    /// <summary>The flush generation of the last change, or 0 if the row was only read.</summary>
    public long Changed { get; set; }

    /// <summary>The last generation in which the key was recorded as possibly missing from the file.</summary>
    public long Fresh { get; set; }

    /// <summary>Whether the file is known not to have the row once the current flush ends.</summary>
    public bool IsNew { get; set; }

    /// <summary>Whether the row was read since the last eviction pass.</summary>
    public bool Used { get; set; }

    public int Size => key.Length + (Value?.Length ?? 0) + Overhead;
}

/// <summary>A row to be flushed, ordered by key.</summary>
/// <param name="Value">The value, or null if deleted.</param>
/// <param name="IsNew">Whether the key is absent from the file.</param>
internal readonly record struct ChangedRow(byte[] Key, byte[]? Value, bool IsNew) : IComparable<ChangedRow>
{
    public int CompareTo(ChangedRow other) => Key.AsSpan().SequenceCompareTo(other.Key);
}

/// <summary>Compares row keys by their bytes, and supports lookups by span.</summary>
internal sealed class ByteKeyComparer
    : IEqualityComparer<byte[]>,
        IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>,
        IComparer<byte[]>
{
    public static readonly ByteKeyComparer Instance = new();

    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(byte[] key) => GetHashCode(key.AsSpan());

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();

    public int GetHashCode(ReadOnlySpan<byte> key)
    {
        var hash = new HashCode();
        hash.AddBytes(key);
        return hash.ToHashCode();
    }
}
