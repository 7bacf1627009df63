using System.Buffers.Binary;
using System.Numerics;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The rows of a <see cref="PackIndex"/>. From format 5 on, each ends with a crc32c of its key and value, and a row
/// that fails it is a <see cref="DiskFault.IsDamage"/>. Not thread-safe.
/// </summary>
/// <remarks>
/// A file has its id as key, and a pack its negative number. The key of the summary says whether the index has
/// checksums. Rows of files from before that keep their shorter form until <see cref="PackScrub"/> rewrites them.
/// </remarks>
internal sealed class PackIndexFile(IVolume volume, string path) : IDisposable
{
    public const int RowsAtOnce = 1000;

    private const long PlainSummaryKey = 0;
    private const long CheckedSummaryKey = long.MinValue;

    private IRowFile? _rows;
    private bool _exists;

    /// <summary>No row has a greater key. New files have, so their lookups need no query. Null: not known.</summary>
    private long? _lastKey;

    public bool HasChecksums { get; private set; }

    public static uint ChecksumOf(long key, ReadOnlySpan<byte> value) =>
        ~Castagnoli.Update(BitOperations.Crc32C(Castagnoli.Start, unchecked((ulong)key)), value);

    /// <summary>Returns the summary; null: nothing is stored yet.</summary>
    public byte[]? Open()
    {
        _exists = volume.Exists(path);
        _lastKey = null;
        var summary = Use(rows => rows.Find(CheckedSummaryKey));
        HasChecksums = summary is not null;
        if (summary is not null)
            return Verified(CheckedSummaryKey, summary);

        summary = Use(rows => rows.Find(PlainSummaryKey));
        return summary is null && Read(long.MinValue, long.MaxValue).Count > 0
            ? throw IRowFile.Damage("the index of packs has lost its summary")
            : summary;
    }

    public byte[]? Find(long key)
    {
        if (key > _lastKey)
            return null;
        if (Use(rows => rows.Find(key)) is { } value)
            return Verified(key, value);
        if (HasChecksums)
            VerifyGap(key);
        return null;
    }

    /// <summary>The first rows between two keys, in order.</summary>
    public List<(long Key, byte[] Value)> Read(long after, long before) =>
        (Use(rows => rows.Read(after, before, RowsAtOnce)) ?? []).ConvertAll(row =>
            row.Key > after ? (row.Key, Verified(row.Key, row.Value)) : throw OutOfOrder()
        );

    /// <summary>Changes all rows or none. A value of null removes its row.</summary>
    /// <param name="withChecksums">The first time, the rows of all packs must be among the changes.</param>
    public void Write(byte[] summary, IEnumerable<(long Key, byte[]? Value)> changes, bool withChecksums)
    {
        List<(long Key, byte[]? Value)> rows = withChecksums
            ?
            [
                (PlainSummaryKey, null),
                (CheckedSummaryKey, WithChecksum(CheckedSummaryKey, summary)),
                .. changes.Select(row => (row.Key, WithChecksum(row.Key, row.Value))),
            ]
            : [(PlainSummaryKey, summary), .. changes];
        _lastKey = null;
        _rows ??= volume.OpenRows(path, creates: !_exists);
        _exists = true;
        Use(file =>
        {
            file.Write(rows);
            return rows;
        });
        HasChecksums = withChecksums;
    }

    /// <summary>The next use opens the file again, and reads from the disk.</summary>
    public void Dispose()
    {
        _rows?.Dispose();
        _rows = null;
        _lastKey = null;
    }

    private static DiskFault OutOfOrder() => IRowFile.Damage("the rows of the index of packs are out of order");

    private static byte[]? WithChecksum(long key, byte[]? value)
    {
        if (value is null)
            return null;
        var row = new byte[value.Length + sizeof(uint)];
        value.CopyTo(row, 0);
        BinaryPrimitives.WriteUInt32LittleEndian(row.AsSpan(value.Length), ChecksumOf(key, value));
        return row;
    }

    private byte[] Verified(long key, byte[] row)
    {
        if (key > 0 ? row.Length == ItemPlace.Bytes : !HasChecksums)
            return row;

        var length = row.Length - sizeof(uint);
        return
            length >= 0
            && BinaryPrimitives.ReadUInt32LittleEndian(row.AsSpan(length)) == ChecksumOf(key, row.AsSpan(0, length))
            ? row[..length]
            : throw IRowFile.Damage("a row of the index of packs fails its checksum");
    }

    /// <summary>A search that misses a row because of a damaged key ends next to that key.</summary>
    private void VerifyGap(long key)
    {
        var neighbours = Use(rows => rows.ReadNeighbours(key))!;
        foreach (var (near, value) in neighbours)
            Verified(near, value);
        if (neighbours is [var (below, _)] && below < key)
            _lastKey = below;
    }

    /// <summary>Null: there is no file yet. After a failure it is opened again.</summary>
    private T? Use<T>(Func<IRowFile, T?> use)
        where T : class
    {
        try
        {
            return _exists ? use(_rows ??= volume.OpenRows(path, creates: false)) : null;
        }
        catch
        {
            Dispose();
            throw;
        }
    }
}
