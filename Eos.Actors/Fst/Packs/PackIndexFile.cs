using System.Buffers.Binary;
using System.Numerics;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Stores the rows of a <see cref="PackIndex"/>. From format 5 on, each row ends with a CRC32C of its key and value,
/// and a mismatch throws a fault with <see cref="DiskFault.IsDamage"/> set. Not thread-safe.
/// </summary>
/// <remarks>
/// A file's key is its id, and a pack's key is its negated number. The summary's key shows whether the index has
/// checksums. Older file rows have no checksum until <see cref="PackScrub"/> rewrites them.
/// </remarks>
internal sealed class PackIndexFile(IVolume volume, string path) : IDisposable
{
    public const int RowsPerPage = 1000;

    private const long PlainSummaryKey = 0;
    private const long CheckedSummaryKey = long.MinValue;

    private IRowFile? _rows;
    private bool _exists;

    /// <summary>The highest key, or null if unknown. New files have higher ids, and so need no query.</summary>
    private long? _lastKey;

    public bool HasChecksums { get; private set; }

    public static uint ChecksumOf(long key, ReadOnlySpan<byte> value) =>
        ~Castagnoli.Update(BitOperations.Crc32C(Castagnoli.Start, unchecked((ulong)key)), value);

    /// <summary>Opens the index file. Returns its summary, or null if nothing is stored yet.</summary>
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
            ? throw IRowFile.Damage("the pack index has no summary row")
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

    /// <summary>Returns the first page of rows between two keys, in order.</summary>
    public List<(long Key, byte[] Value)> Read(long after, long before) =>
        (Use(rows => rows.Read(after, before, RowsPerPage)) ?? []).ConvertAll(row =>
            row.Key > after ? (row.Key, Verified(row.Key, row.Value)) : throw OutOfOrder()
        );

    /// <summary>Writes the changes atomically. A null value removes its row.</summary>
    /// <remarks>If the file has no checksums yet, the changes must include the rows of all packs.</remarks>
    public void Write(byte[] summary, IEnumerable<(long Key, byte[]? Value)> changes)
    {
        List<(long Key, byte[]? Value)> rows =
        [
            (PlainSummaryKey, null),
            (CheckedSummaryKey, WithChecksum(CheckedSummaryKey, summary)),
            .. changes.Select(row => (row.Key, WithChecksum(row.Key, row.Value))),
        ];
        _lastKey = null;
        _rows ??= volume.OpenRows(path, creates: !_exists);
        _exists = true;
        Use(file =>
        {
            file.Write(rows);
            return rows;
        });
        HasChecksums = true;
    }

    /// <summary>Closes the file. The next use reopens it and reads from the disk.</summary>
    public void Dispose()
    {
        _rows?.Dispose();
        _rows = null;
        _lastKey = null;
    }

    private static DiskFault OutOfOrder() => IRowFile.Damage("the rows of the pack index are out of order");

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
            : throw IRowFile.Damage("checksum mismatch in a row of the pack index");
    }

    /// <summary>Verifies the rows around a missing key: a search misled by a corrupt key ends beside it.</summary>
    private void VerifyGap(long key)
    {
        var neighbours = Use(rows => rows.ReadNeighbours(key))!;
        foreach (var (near, value) in neighbours)
            Verified(near, value);
        if (neighbours is [var (below, _)] && below < key)
            _lastKey = below;
    }

    /// <summary>Runs an operation on the file, or returns null if there is none. A failure closes the file.</summary>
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
