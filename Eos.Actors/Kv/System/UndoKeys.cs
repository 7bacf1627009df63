using System.Text;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Builds the keys of <see cref="UndoRows"/>. Each starts with the tree's mark, and numbers are big-endian.
/// <code>
///   key                                           value
///   mark, u, n, directory, name, 0, epoch         the entry at that epoch, or that the name did not exist
///   mark, u, r, directory, 0, epoch               the directory's record
///   mark, u, s, directory, 0, epoch               its times and counts, which change more often
///   mark, u, e, f or d, id, target, mover, epoch  the last such departure of a file (by inode) or directory
///   mark, u, d, directory, name, 0, digest, ...   the same, of a file with these permissions from this name
///   mark, c, shard, file, generation, row         nothing: the row shows these contents
///   mark, p, hidden name or /directory, 0, row    nothing: the row shows this hard link target or directory
///   mark, p, //inode, 0, row                      nothing: the row shows this file
///   mark, g, the rest of a p key                  nothing: the row has purged what it showed
///   mark, m, operation                            the epoch at which a pending move was committed
///   mark, x, epoch, the rest of the row           nothing: the row has this epoch
///   mark, q, shard, name                          the log index at which this file or its references last changed
/// </code>
/// In a reference, "row" is the key of the undo row without the mark.
/// </summary>
internal static class UndoKeys
{
    public const int MarkLength = sizeof(ulong);

    public const byte RowKind = (byte)'u',
        LocationKind = (byte)'p',
        MoveKind = (byte)'m',
        EpochIndexKind = (byte)'x',
        QueueKind = (byte)'q';

    private const int EpochLength = sizeof(ulong),
        NameStart = MarkLength + 2 + sizeof(ulong);

    public static byte[] Tree(DirectoryId mark) => Keys.Number(mark.Value);

    public static byte[] Rows(DirectoryId mark) => [.. Tree(mark), RowKind];

    public static byte[] Entries(DirectoryId mark, DirectoryId directory) => Rows(mark, 'n', directory);

    public static byte[] Entry(DirectoryId mark, DirectoryId directory, string name) =>
        [.. Entries(mark, directory), .. Encoding.UTF8.GetBytes(name), 0];

    public static byte[] Record(DirectoryId mark, DirectoryId directory) => [.. Rows(mark, 'r', directory), 0];

    public static byte[] Summary(DirectoryId mark, DirectoryId directory) => [.. Rows(mark, 's', directory), 0];

    public static byte[] At(ReadOnlySpan<byte> item, ulong epoch) => [.. item, .. Keys.Number(epoch)];

    public static byte[] Shard(DirectoryId mark, byte shard) => [.. Tree(mark), (byte)'c', shard];

    public static byte[] Contents(DirectoryId mark, PreservedName name) =>
        [.. Shard(mark, name.Shard), .. Keys.Number(name.File.Value), .. Keys.Number(name.Generation)];

    public static byte[] Location(DirectoryId mark, string hiddenName) =>
        [.. Tree(mark), LocationKind, .. Encoding.UTF8.GetBytes(hiddenName), 0];

    public static byte[] Location(DirectoryId mark, DirectoryId directory) => Location(mark, $"/{directory}");

    public static byte[] InodeLocation(DirectoryId mark, ulong inode) => Location(mark, $"//{new FileId(inode)}");

    /// <summary>Returns the key prefix that a location's rows get when its entry is purged.</summary>
    public static byte[] Purged(ReadOnlySpan<byte> location) =>
        [.. location[..MarkLength], (byte)'g', .. location[(MarkLength + 1)..]];

    /// <summary>Returns the prefix of the references to all contents of a file.</summary>
    public static byte[] Generations(DirectoryId mark, FileId file) =>
        [.. Shard(mark, TreeSnapshotIds.ShardOf(file)), .. Keys.Number(file.Value)];

    public static byte[] FileDepartures(DirectoryId mark, ulong inode) =>
        [.. Rows(mark), .. "ef"u8, .. Keys.Number(inode)];

    public static byte[] DirectoryDepartures(DirectoryId mark, DirectoryId directory) =>
        [.. Rows(mark), .. "ed"u8, .. Keys.Number(directory.Value)];

    public static byte[] NameDepartures(DirectoryId mark, TreeName name) =>
        [.. Rows(mark, 'd', name.Directory), .. Encoding.UTF8.GetBytes(name.Name), 0];

    public static bool IsDeparture(ReadOnlySpan<byte> key) =>
        key[MarkLength..] is [RowKind, (byte)'d' or (byte)'e', ..];

    public static byte[] Move(DirectoryId mark, OpId op) =>
        [.. Tree(mark), MoveKind, .. op.Client.ToByteArray(bigEndian: true), .. Keys.Number(op.Number)];

    public static byte[] EpochIndex(DirectoryId mark) => [.. Tree(mark), EpochIndexKind];

    /// <summary>Returns the key under which the index by epoch lists a row.</summary>
    public static byte[] IndexKeyOf(ReadOnlySpan<byte> row) =>
        [.. row[..MarkLength], EpochIndexKind, .. row[^EpochLength..], .. row[MarkLength..^EpochLength]];

    /// <summary>The inverse of <see cref="IndexKeyOf"/>.</summary>
    public static byte[] RowKeyOf(ReadOnlySpan<byte> key) =>
        [.. key[..MarkLength], .. key[(MarkLength + 1 + EpochLength)..], .. key.Slice(MarkLength + 1, EpochLength)];

    /// <summary>Returns the prefix of the queue of preserved files that the tree's worker must check.</summary>
    public static byte[] Queue(DirectoryId mark) => [.. Tree(mark), QueueKind];

    public static byte[] Queued(DirectoryId mark, int shard, string name) =>
        [.. Queue(mark), (byte)shard, .. Encoding.UTF8.GetBytes(name)];

    /// <summary>Returns the key in the queue for a reference to contents, or null for another reference.</summary>
    public static byte[]? QueuedFor(ReadOnlySpan<byte> reference)
    {
        if (reference[MarkLength..] is not [(byte)'c', var shard, .. var rest])
            return null;

        var name = new PreservedName(new(Keys.Number(rest[..sizeof(ulong)])), (uint)Keys.Number(rest[sizeof(ulong)..]));
        return Queued(new(Keys.Number(reference[..MarkLength])), shard, $"{name}");
    }

    public static (int Shard, string Name) ParseQueued(ReadOnlySpan<byte> key) =>
        (key[MarkLength + 1], Encoding.UTF8.GetString(key[(MarkLength + 2)..]));

    public static ulong EpochOf(ReadOnlySpan<byte> key) => Keys.Number(key[^EpochLength..]);

    /// <summary>Returns a row's key without its epoch.</summary>
    public static ReadOnlySpan<byte> ItemOf(ReadOnlySpan<byte> key) => key[..^EpochLength];

    /// <summary>Returns the directory and name of an entry's row, or of the row that a reference belongs to.</summary>
    /// <param name="prefixLength">The length of what precedes the row's key without the mark.</param>
    public static TreeName NameOf(ReadOnlySpan<byte> key, int prefixLength = MarkLength)
    {
        var row = key[(prefixLength - MarkLength)..];
        return new(
            new(Keys.Number(row[(NameStart - sizeof(ulong))..NameStart])),
            Encoding.UTF8.GetString(row[NameStart..^(EpochLength + 1)])
        );
    }

    private static byte[] Rows(DirectoryId mark, char kind, DirectoryId directory) =>
        [.. Rows(mark), (byte)kind, .. Keys.Number(directory.Value)];
}
