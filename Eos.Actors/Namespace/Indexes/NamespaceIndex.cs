using System.Buffers.Binary;
using System.ComponentModel;
using System.Text;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Namespace;

/// <summary>
/// Defines the names, keys and values of the namespace indexes. These formats are persisted and never change. Numbers
/// are big-endian, so that rows sort numerically.
/// <code>
///   index     key                value              says
///   files     file               directory, name    where a file is; name empty: it is in the outbox, or detached
///   dirs      directory          parent, name       where a sub-directory is
///   fs        filesystem, file   directory          a replica of a file
///   unlinked  filesystem, file   directory          a replica that waits to be deleted
///   stripes   file               directory          stripes, or replicas of its upload, are missing
///   degraded  spare, file        directory          more or fewer places than the layout has; nearest to loss first
///   crowded   file               directory          too many copies on one node; see <see cref="CrowdedIndex"/>
///   homes     hidden name, /     directory, name    a file with hard links in other directories
///   inodes    first id           file               a file that got a new id when a mount rewrote it
///   uploads   bucket, id, folder its description    a multipart upload; see <see cref="UploadIndex"/>
///   uploads   0, directory, name nothing            any other entry of an unfinished upload
///   lifecycle directory          nothing            a directory with S3 lifecycle rules
///   grantees  grantee, directory nothing            its policy or S3 ACL names them; see <see cref="GranteeIndex"/>
///   due       directory          nothing            the parent may not know its totals, or its outbox is not empty
///   quota     directory          nothing            a quota node
/// </code>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NamespaceIndex
{
    public const string Files = "files";
    public const string Directories = "dirs";
    public const string Replicas = "fs";
    public const string Unlinked = "unlinked";
    public const string Incomplete = "stripes";
    internal const string Degraded = "degraded";
    internal const string Crowded = "crowded";
    internal const string Homes = "homes";
    internal const string Inodes = "inodes";
    internal const string Shares = "shares";
    internal const string Lifecycle = "lifecycle";
    public const string Due = "due";
    public const string QuotaNodes = "quota";

    /// <summary>The position of an entry: its directory and name.</summary>
    public readonly record struct Spot(DirectoryId Directory, string Name);

    public static byte[] Key(FileId file) => Keys.Number(file.Value);

    public static byte[] Key(DirectoryId directory) => Keys.Number(directory.Value);

    /// <summary>Returns a replica's key or, without a file, the prefix of all keys of the filesystem.</summary>
    public static byte[] Key(FsId fs, FileId? file = null)
    {
        var key = new byte[file is null ? 4 : 12];
        BinaryPrimitives.WriteUInt32BigEndian(key, fs.Value);
        if (file is { } id)
            BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(4), id.Value);
        return key;
    }

    /// <summary>
    /// Returns the key in <see cref="Degraded"/>: the number of spare locations plus one, then the file id.
    /// </summary>
    internal static byte[] DegradedKey(FileRecord file)
    {
        var redundancy = file.Content.Layout.Redundancy(file.Content.Locations.Length);
        return [(byte)Math.Min(redundancy, byte.MaxValue), .. Key(file.Id)];
    }

    /// <summary>The prefix of the <see cref="DegradedKey"/> of a file with too few locations to be read.</summary>
    internal static byte[] UnreadablePrefix => [0];

    /// <summary>Returns the spare locations in a <see cref="DegradedKey"/>, or -1 for an unreadable file.</summary>
    internal static int SpareLocationsOf(ReadOnlySpan<byte> degradedKey) => degradedKey[0] - 1;

    /// <summary>Returns the key of a hidden name. The slash keeps one key from being a prefix of another.</summary>
    internal static byte[] HomeKey(string hidden) => Encoding.UTF8.GetBytes($"{hidden}/");

    public static byte[] Value(Spot spot)
    {
        var value = new byte[8 + Encoding.UTF8.GetByteCount(spot.Name)];
        BinaryPrimitives.WriteUInt64BigEndian(value, spot.Directory.Value);
        Encoding.UTF8.GetBytes(spot.Name, value.AsSpan(8));
        return value;
    }

    public static Spot SpotOf(ReadOnlySpan<byte> value) => new(DirectoryOf(value), Encoding.UTF8.GetString(value[8..]));

    public static DirectoryId DirectoryOf(ReadOnlySpan<byte> value) => new(BinaryPrimitives.ReadUInt64BigEndian(value));

    /// <summary>Returns the file id in a key of <see cref="Replicas"/> or <see cref="Unlinked"/>.</summary>
    public static FileId FileOf(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadUInt64BigEndian(key[4..]));

    /// <summary>Returns the fsid in a key of <see cref="Replicas"/> or <see cref="Unlinked"/>.</summary>
    public static FsId FsOf(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadUInt32BigEndian(key));

    /// <summary>Formats a row of the file, directory, stripe or replica index for display.</summary>
    public static string Describe(string index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        index switch
        {
            Files => $"file {new FileId(BinaryPrimitives.ReadUInt64BigEndian(key))} as '{SpotOf(value).Name}' in "
                + $"{DirectoryOf(value)}",
            Directories => $"directory {DirectoryOf(key)} as '{SpotOf(value).Name}' in {DirectoryOf(value)}",
            Incomplete => $"file {new FileId(BinaryPrimitives.ReadUInt64BigEndian(key))} with too few stripes in "
                + $"{DirectoryOf(value)}",
            _ => $"replica of file {FileOf(key)} on filesystem {FsOf(key)} in {DirectoryOf(value)}",
        };
}
