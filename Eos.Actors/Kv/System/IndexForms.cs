using System.Buffers.Binary;
using System.Globalization;

namespace Eos.Kv;

/// <summary>One journal's value for one index key.</summary>
/// <param name="IsNumber">Whether the value is a number that readers add to those of other journals.</param>
/// <param name="Entry">The index of the log entry that wrote the row.</param>
internal readonly record struct IndexRow(byte[] Key, bool IsNumber, ulong Entry, ReadOnlyMemory<byte> Value);

/// <summary>A storage encoding of index rows. An existing encoding must never change.</summary>
internal interface IIndexForm
{
    byte[] KeyOf(string index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> journal);

    byte[] ValueOf(IndexRow row, ReadOnlySpan<byte> journal);

    /// <summary>Decodes a row that was encoded by <see cref="KeyOf"/> and <see cref="ValueOf"/>.</summary>
    IndexRow Parse(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value);

    /// <summary>Lazily reads the rows whose keys have the prefix, in key order, starting at <c>from</c>.</summary>
    IEnumerable<IndexRow> Read(KeySpace rows, string index, byte[] prefix, byte[] from);
}

/// <summary>
/// The index encoding up to format 3. Key: <c>i</c>, the length-prefixed index name, the key as a hint, and the
/// journal's slot and id. Value: kind, log index, value.
/// </summary>
internal sealed class LongIndexForm : IIndexForm
{
    public static readonly byte[] Mark = "i"u8.ToArray();

    public byte[] KeyOf(string index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> journal)
    {
        var slot = Slots.ComputeSlot(journal);
        return [.. KeyPrefix(index), .. Keys.EncodeHintAndField(key, [(byte)(slot >> 8), (byte)slot, .. journal])];
    }

    public byte[] ValueOf(IndexRow row, ReadOnlySpan<byte> journal) =>
        [row.IsNumber ? (byte)1 : (byte)0, .. Keys.Number(row.Entry), .. row.Value.Span];

    public IEnumerable<IndexRow> Read(KeySpace rows, string index, byte[] prefix, byte[] from)
    {
        var common = Escaped(prefix);
        byte[] under = [.. KeyPrefix(index), .. common];
        return rows.Under(under, Escaped(from).AsMemory(common.Length))
            .Select(row => Parse([.. under, .. row.Key.Span], row.Value));
    }

    public IndexRow Parse(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value) =>
        new(
            Keys.DecodeHintAndField(key[(5 + BinaryPrimitives.ReadInt32BigEndian(key[1..]))..]).Hint,
            value.Span[0] == 1,
            Keys.Number(value.Span[1..]),
            value[9..]
        );

    private static byte[] KeyPrefix(string index)
    {
        var name = SystemKeys.Bytes(index);
        var key = new byte[5 + name.Length];
        key[0] = Mark[0];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(1), name.Length);
        name.CopyTo(key, 5);
        return key;
    }

    private static byte[] Escaped(ReadOnlySpan<byte> key) => Keys.EncodeHintAndField(key, default)[..^2];
}

/// <summary>
/// The index encoding since format 4, which omits the leading zeros of numbers. Key: <c>I</c>, the terminated index
/// name, the key encoded by <see cref="ZeroRuns"/>, and the journal (for a directory, only its id). Value: flags and
/// the length of the log index, the log index, and the value without a leading copy of the directory id.
/// </summary>
internal sealed class ShortIndexForm : IIndexForm
{
    /// <summary>Terminates the index name. This byte never occurs in UTF-8.</summary>
    private const byte NameEnd = 0xff;

    private const byte OtherJournal = 0xff;
    private const int EntryLengthMask = 0x0f;
    private const int IsNumberFlag = 0x10;
    private const int DirectoryOmittedFlag = 0x20;

    private static ReadOnlySpan<byte> DirectoryPrefix => "dir-"u8;

    public byte[] KeyOf(string index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> journal)
    {
        if (DirectoryOf(journal) is not { } directory)
            return [.. KeyPrefix(index), .. ZeroRuns.Encode(key), OtherJournal, .. journal];
        var number = directory.AsSpan().TrimStart((byte)0);
        return [.. KeyPrefix(index), .. ZeroRuns.Encode(key), (byte)number.Length, .. number];
    }

    public byte[] ValueOf(IndexRow row, ReadOnlySpan<byte> journal)
    {
        var entry = Keys.Number(row.Entry).AsSpan().TrimStart((byte)0);
        var flags = entry.Length | (row.IsNumber ? IsNumberFlag : 0);
        var value = row.Value.Span;
        return DirectoryOf(journal) is { } directory && value.StartsWith(directory)
            ? [(byte)(flags | DirectoryOmittedFlag), .. entry, .. value[directory.Length..]]
            : [(byte)flags, .. entry, .. value];
    }

    public IEnumerable<IndexRow> Read(KeySpace rows, string index, byte[] prefix, byte[] from)
    {
        // Trailing zeros of the prefix may be part of a longer run.
        var common = ZeroRuns.Encode(prefix.AsSpan().TrimEnd((byte)0))[..^ZeroRuns.EndLength];
        byte[] under = [.. KeyPrefix(index), .. common];
        return rows.Under(under, ZeroRuns.Encode(from).AsMemory(common.Length))
            .Select(row => Parse([.. under, .. row.Key.Span], row.Value))
            .TakeWhile(row => row.Key.AsSpan().StartsWith(prefix));
    }

    public IndexRow Parse(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        var stored = key[(key.IndexOf(NameEnd) + 1)..];
        var decoded = ZeroRuns.Decode(stored, out var length);
        var flags = value.Span[0];
        var entry = value.Span.Slice(1, flags & EntryLengthMask);
        var rest = value[(1 + entry.Length)..];
        if ((flags & DirectoryOmittedFlag) != 0)
            rest = (byte[])[.. Padded(stored[(length + 1)..]), .. rest.Span];
        return new IndexRow(decoded, (flags & IsNumberFlag) != 0, Keys.Number(Padded(entry)), rest);
    }

    private static byte[] Padded(ReadOnlySpan<byte> number)
    {
        var whole = new byte[8];
        number.CopyTo(whole.AsSpan(8 - number.Length));
        return whole;
    }

    /// <summary>Returns the 8-byte id in a name of "dir-" and 16 lowercase hex digits, or else null.</summary>
    private static byte[]? DirectoryOf(ReadOnlySpan<byte> journal) =>
        journal.Length == DirectoryPrefix.Length + 16
        && journal.StartsWith(DirectoryPrefix)
        && !journal[DirectoryPrefix.Length..].ContainsAnyExcept("0123456789abcdef"u8)
            ? Keys.Number(
                ulong.Parse(
                    journal[DirectoryPrefix.Length..],
                    NumberStyles.AllowHexSpecifier,
                    CultureInfo.InvariantCulture
                )
            )
            : null;

    private static byte[] KeyPrefix(string index) => [(byte)'I', .. SystemKeys.Bytes(index), NameEnd];
}
