using System.ComponentModel;
using System.Text;

namespace Eos.Wire;

/// <summary>
/// Deduplicates long strings that recur in many messages, such as an ACL inherited by all directories of a tree. Equal
/// bytes map to one string, found without allocating. Caches at most 12 MiB of recent strings. Lock-free: a race only
/// creates an extra copy.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SharedTexts
{
    /// <summary>The cached lengths in bytes. Shorter strings are cheaper to decode, longer ones too large.</summary>
    private const int MinLength = 1 << 10;
    private const int MaxLength = 64 << 10;

    /// <summary>The number of bytes hashed at the start, middle and end of a string to choose its slot.</summary>
    private const int SampleSize = 64;

    private static readonly CacheEntry?[] Slots = new CacheEntry?[64];

    private sealed record CacheEntry(byte[] Bytes, string Text);

    public static string Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is < MinLength or > MaxLength)
            return Encoding.UTF8.GetString(bytes);
        ref var slot = ref Slots[SlotOf(bytes)];
        if (Volatile.Read(ref slot) is { } known && bytes.SequenceEqual(known.Bytes))
            return known.Text;

        var text = Encoding.UTF8.GetString(bytes);
        Volatile.Write(ref slot, new CacheEntry(bytes.ToArray(), text));
        return text;
    }

    private static int SlotOf(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.Add(bytes.Length);
        hash.AddBytes(bytes[..SampleSize]);
        hash.AddBytes(bytes.Slice(bytes.Length / 2, SampleSize));
        hash.AddBytes(bytes[^SampleSize..]);
        return (hash.ToHashCode() & int.MaxValue) % Slots.Length;
    }
}
