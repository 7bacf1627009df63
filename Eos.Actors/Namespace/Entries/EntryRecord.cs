using System.Text;

namespace Eos.Namespace;

/// <summary>
/// Encodes entries as the records that pages hold in memory and in the store. The name comes first, so that it can be
/// read without decoding the rest.
/// </summary>
internal static class EntryRecord
{
    private const byte NameTag = 1 << 3 | 2;

    public static byte[] Encode(DirectoryEntry entry) => EntryShapes.Entry.Encode(entry);

    public static DirectoryEntry Read(byte[] record) => EntryShapes.Entry.Decode(record);

    /// <summary>Returns the record's name in UTF-8.</summary>
    public static ReadOnlySpan<byte> Name(ReadOnlySpan<byte> record)
    {
        if (record.IsEmpty || record[0] != NameTag)
            return default;
        // The length is a varint of at most two bytes, because names are short.
        var length = record[1] & 0x7f;
        var at = 2;
        if (record[1] >= 0x80)
            length |= record[at++] << 7;
        return record.Slice(at, length);
    }

    public static string NameOf(byte[] record) => Encoding.UTF8.GetString(Name(record));

    public static int NameBytes(string name) => Encoding.UTF8.GetByteCount(name);
}
