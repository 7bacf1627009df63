using System.Buffers.Binary;
using System.Text;

namespace Eos.Kv;

/// <summary>
/// Builds the row keys of the system key space. The layouts are: `l` lease; `n` client = session; `o` client number =
/// outcome; `x` time client = when to check a session; `j` slot id = end of a journal; `e` slot id number = event; `p`
/// slot id number time = snapshot; `q` slot id number time chunk = snapshot data; `g` slot id key = snapshot page; `i`
/// and `I` = index rows (<see cref="IIndexForm"/>); `f` = rows of <see cref="Feeds"/>; `h` = rows of
/// <see cref="UndoRows"/>; `k` counter; `c` key = configuration; `v` = configuration version; `d` version =
/// the keys that this version changed.
/// Strings are UTF-8 and numbers are big-endian. An id that precedes another component has a length prefix.
/// </summary>
internal static class SystemKeys
{
    public static readonly byte[] Leases = "l"u8.ToArray();
    public static readonly byte[] ExpiryChecks = "x"u8.ToArray();
    public static readonly byte[] Configuration = "c"u8.ToArray();
    public static readonly byte[] ConfigurationChanges = "d"u8.ToArray();
    public static readonly byte[] Journals = "j"u8.ToArray();
    public static readonly byte[] Version = "v"u8.ToArray();

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static string Text(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);

    public static byte[] Lease(ReadOnlySpan<byte> name) => [(byte)'l', .. name];

    public static byte[] Counter(ReadOnlySpan<byte> name) => [(byte)'k', .. name];

    public static byte[] Setting(ReadOnlySpan<byte> key) => [(byte)'c', .. key];

    public static byte[] ConfigurationChange(ulong version) => [(byte)'d', .. Keys.Number(version)];

    public static byte[] Session(Guid client) => Join('n', client);

    public static byte[] Outcomes(Guid client) => Join('o', client);

    public static byte[] Outcome(Guid client, ulong number) => Join('o', client, Keys.Number(number));

    public static byte[] ExpiryCheck(TimeSpan at, Guid client) =>
        [(byte)'x', .. Time(at), .. client.ToByteArray(bigEndian: true)];

    /// <summary>Builds the key of a journal's header row: <c>j</c>, the slot and the id.</summary>
    public static byte[] Journal(ReadOnlySpan<byte> id)
    {
        var key = new byte[3 + id.Length];
        key[0] = (byte)'j';
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(1), Slots.ComputeSlot(id));
        id.CopyTo(key.AsSpan(3));
        return key;
    }

    /// <summary>Builds the key prefix for one kind of an id's rows, with <c>room</c> spare bytes at the end.</summary>
    public static byte[] IdPrefix(char kind, ReadOnlySpan<byte> id, int room = 0)
    {
        var key = new byte[7 + id.Length + room];
        key[0] = (byte)kind;
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(1), Slots.ComputeSlot(id));
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(3), id.Length);
        id.CopyTo(key.AsSpan(7));
        return key;
    }

    public static byte[] Events(ReadOnlySpan<byte> id) => IdPrefix('e', id);

    public static byte[] Event(ReadOnlySpan<byte> id, long number)
    {
        var key = IdPrefix('e', id, 8);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(7 + id.Length), number);
        return key;
    }

    public static byte[] Snapshots(ReadOnlySpan<byte> id) => IdPrefix('p', id);

    public static byte[] Snapshot(ReadOnlySpan<byte> id, ReadOnlySpan<byte> version) =>
        [.. IdPrefix('p', id), .. version];

    public static byte[] Chunk(ReadOnlySpan<byte> id, ReadOnlySpan<byte> version, int chunk)
    {
        var key = IdPrefix('q', id, version.Length + 4);
        version.CopyTo(key.AsSpan(7 + id.Length));
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(key.Length - 4), chunk);
        return key;
    }

    public static byte[] Pages(ReadOnlySpan<byte> id) => IdPrefix('g', id);

    public static byte[] Page(ReadOnlySpan<byte> id, ulong key)
    {
        var row = IdPrefix('g', id, 8);
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(7 + id.Length), key);
        return row;
    }

    /// <summary>Encodes a signed time so that byte order matches numeric order.</summary>
    public static byte[] Time(long value) => Keys.Number((ulong)value ^ 1UL << 63);

    public static byte[] Time(TimeSpan value) => Time(value.Ticks);

    public static long Time(ReadOnlySpan<byte> bytes) => (long)(Keys.Number(bytes) ^ 1UL << 63);

    private static byte[] Join(char kind, Guid client, ReadOnlySpan<byte> rest = default)
    {
        var key = new byte[17 + rest.Length];
        key[0] = (byte)kind;
        client.TryWriteBytes(key.AsSpan(1), bigEndian: true, out _);
        rest.CopyTo(key.AsSpan(17));
        return key;
    }
}
