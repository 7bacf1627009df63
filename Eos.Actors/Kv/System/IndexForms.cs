using System.Buffers.Binary;
using System.Globalization;

namespace Eos.Kv;

/// <summary>What one journal says of one key of an index.</summary>
/// <param name="IsNumber">The value is a number, which readers add to those of other journals.</param>
/// <param name="Entry">The log index of the entry that wrote it.</param>
internal readonly record struct IndexRow(byte[] Key, bool IsNumber, ulong Entry, ReadOnlyMemory<byte> Value);

/// <summary>How rows of indexes lie in the store. The bytes of a form never change.</summary>
internal interface IIndexForm
{
    byte[] KeyOf(string index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> journal);

    byte[] ValueOf(IndexRow row, ReadOnlySpan<byte> journal);

    /// <summary>Takes apart what <see cref="KeyOf"/> and <see cref="ValueOf"/> have made.</summary>
    IndexRow Parse(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value);

    /// <summary>Rows whose keys have the prefix, from that key on, in the order of keys. Lazy.</summary>
    IEnumerable<IndexRow> Read(KeySpace rows, string index, byte[] prefix, byte[] from);
}

/// <summary>
/// The form up to format 3. Key: `i`, the name behind its length, the key as a hint, slot and id of the journal. Value:
/// kind, entry, value.
/// </summary>
internal sealed class LongIndexForm : IIndexForm
{
    public static readonly byte[] Mark = "i"u8.ToArray();

    public byte[] KeyOf(string index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> journal)
    {
        var slot = Slots.ComputeSlot(journal);
        return [.. Head(index), .. Keys.Hinted(key, [(byte)(slot >> 8), (byte)slot, .. journal])];
    }

    public byte[] ValueOf(IndexRow row, ReadOnlySpan<byte> journal) =>
        [row.IsNumber ? (byte)1 : (byte)0, .. Keys.Number(row.Entry), .. row.Value.Span];

    public IEnumerable<IndexRow> Read(KeySpace rows, string index, byte[] prefix, byte[] from)
    {
        var common = Escaped(prefix);
        byte[] under = [.. Head(index), .. common];
        return rows.Under(under, Escaped(from).AsMemory(common.Length))
            .Select(row => Parse([.. under, .. row.Key.Span], row.Value));
    }

    public IndexRow Parse(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value) =>
        new(
            Keys.Unhinted(key[(5 + BinaryPrimitives.ReadInt32BigEndian(key[1..]))..]).Hint,
            value.Span[0] == 1,
            Keys.Number(value.Span[1..]),
            value[9..]
        );

    private static byte[] Head(string index)
    {
        var name = SystemKeys.Bytes(index);
        var key = new byte[5 + name.Length];
        key[0] = Mark[0];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(1), name.Length);
        name.CopyTo(key, 5);
        return key;
    }

    private static byte[] Escaped(ReadOnlySpan<byte> key) => Keys.Hinted(key, default)[..^2];
}

/// <summary>
/// The form since format 4, without the zeros that numbers begin with. Key: `I`, the name and its end, the key by
/// <see cref="ZeroRuns"/>, the journal. The journal of a directory is its number. Value: flags and the length of the
/// entry, the entry, the value. A value that begins with the number of its directory is stored without it.
/// </summary>
internal sealed class ShortIndexForm : IIndexForm
{
    /// <summary>No text in UTF-8 has this byte.</summary>
    private const byte NameEnd = 0xff;

    private const byte OtherJournal = 0xff;
    private const int EntryLength = 0x0f;
    private const int OfNumber = 0x10;
    private const int WithoutDirectory = 0x20;

    private static ReadOnlySpan<byte> Directories => "dir-"u8;

    public byte[] KeyOf(string index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> journal)
    {
        if (DirectoryOf(journal) is not { } directory)
            return [.. Head(index), .. ZeroRuns.Encode(key), OtherJournal, .. journal];
        var number = directory.AsSpan().TrimStart((byte)0);
        return [.. Head(index), .. ZeroRuns.Encode(key), (byte)number.Length, .. number];
    }

    public byte[] ValueOf(IndexRow row, ReadOnlySpan<byte> journal)
    {
        var entry = Keys.Number(row.Entry).AsSpan().TrimStart((byte)0);
        var flags = entry.Length | (row.IsNumber ? OfNumber : 0);
        var value = row.Value.Span;
        return DirectoryOf(journal) is { } directory && value.StartsWith(directory)
            ? [(byte)(flags | WithoutDirectory), .. entry, .. value[directory.Length..]]
            : [(byte)flags, .. entry, .. value];
    }

    public IEnumerable<IndexRow> Read(KeySpace rows, string index, byte[] prefix, byte[] from)
    {
        // zeros at the end of the prefix may be part of a longer run
        var common = ZeroRuns.Encode(prefix.AsSpan().TrimEnd((byte)0))[..^ZeroRuns.EndLength];
        byte[] under = [.. Head(index), .. common];
        return rows.Under(under, ZeroRuns.Encode(from).AsMemory(common.Length))
            .Select(row => Parse([.. under, .. row.Key.Span], row.Value))
            .TakeWhile(row => row.Key.AsSpan().StartsWith(prefix));
    }

    public IndexRow Parse(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        var stored = key[(key.IndexOf(NameEnd) + 1)..];
        var decoded = ZeroRuns.Decode(stored, out var length);
        var flags = value.Span[0];
        var entry = value.Span.Slice(1, flags & EntryLength);
        var rest = value[(1 + entry.Length)..];
        if ((flags & WithoutDirectory) != 0)
            rest = (byte[])[.. Padded(stored[(length + 1)..]), .. rest.Span];
        return new IndexRow(decoded, (flags & OfNumber) != 0, Keys.Number(Padded(entry)), rest);
    }

    private static byte[] Padded(ReadOnlySpan<byte> number)
    {
        var whole = new byte[8];
        number.CopyTo(whole.AsSpan(8 - number.Length));
        return whole;
    }

    /// <summary>The eight bytes of the number in "dir-" and sixteen small hexadecimal digits; else null.</summary>
    private static byte[]? DirectoryOf(ReadOnlySpan<byte> journal) =>
        journal.Length == Directories.Length + 16
        && journal.StartsWith(Directories)
        && !journal[Directories.Length..].ContainsAnyExcept("0123456789abcdef"u8)
            ? Keys.Number(
                ulong.Parse(journal[Directories.Length..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
            )
            : null;

    private static byte[] Head(string index) => [(byte)'I', .. SystemKeys.Bytes(index), NameEnd];
}
