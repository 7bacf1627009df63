using System.ComponentModel;
using System.Text;

namespace Eos.Wire;

/// <summary>
/// Long texts that come with message after message, as the rules of access that all directories of a tree took over.
/// Equal bytes become one string, which is found without making another. The last ones are held, at most 12 MiB of
/// them. Lock-free: a race makes a copy more.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SharedTexts
{
    /// <summary>In bytes. Shorter ones cost less than the search; longer ones would be too much to hold.</summary>
    private const int Shortest = 1 << 10;
    private const int Longest = 64 << 10;

    /// <summary>Bytes at the beginning, in the middle and at the end that decide about the slot.</summary>
    private const int Sample = 64;

    private static readonly Known?[] Slots = new Known?[64];

    private sealed record Known(byte[] Bytes, string Text);

    public static string Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is < Shortest or > Longest)
            return Encoding.UTF8.GetString(bytes);
        ref var slot = ref Slots[SlotOf(bytes)];
        if (Volatile.Read(ref slot) is { } known && bytes.SequenceEqual(known.Bytes))
            return known.Text;

        var text = Encoding.UTF8.GetString(bytes);
        Volatile.Write(ref slot, new Known(bytes.ToArray(), text));
        return text;
    }

    private static int SlotOf(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.Add(bytes.Length);
        hash.AddBytes(bytes[..Sample]);
        hash.AddBytes(bytes.Slice(bytes.Length / 2, Sample));
        hash.AddBytes(bytes[^Sample..]);
        return (hash.ToHashCode() & int.MaxValue) % Slots.Length;
    }
}
