using System.Text;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Namespace;

/// <summary>
/// Defines the index of unfinished uploads, whose entries are in many directories. The record of a multipart upload is
/// listed under its bucket, and all other entries, such as parts and temporary files, under bucket 0.
/// </summary>
internal static class UploadIndex
{
    public const string Name = "uploads";

    /// <summary>Returns the prefix of the keys of an upload or, with an empty id, of the whole bucket.</summary>
    public static byte[] Prefix(DirectoryId bucket, string upload) =>
        [.. NamespaceIndex.Key(bucket), .. Encoding.UTF8.GetBytes(upload)];

    /// <summary>Includes the directory, because a client can reuse an id in another one.</summary>
    public static byte[] Key(DirectoryId bucket, string upload, DirectoryId directory) =>
        [.. Prefix(bucket, upload), .. NamespaceIndex.Key(directory)];

    /// <summary>Returns the bucket and the row of an upload's record, or null for any other file.</summary>
    public static (DirectoryId Bucket, UploadRow Row)? RowOf(DirectoryId directory, FileEntry entry) =>
        UploadNames.IdOfRecord(entry.Name) is { } id
        && UploadAttributes.BucketOf(entry.File) is { } bucket
        && UploadAttributes.KeyOf(entry.File) is { } key
            ? (bucket, new(id, key, entry.File.Owner, entry.File.Times.Born) { Directory = directory })
            : null;

    /// <summary>Returns the key and value of an entry, or null if it is not part of an unfinished upload.</summary>
    public static (byte[] Key, byte[] Value)? Encode(DirectoryId directory, DirectoryEntry entry)
    {
        if (!EntryRoles.OfName(entry.Name).IsUnfinished())
            return null;
        if (entry is FileEntry file && RowOf(directory, file) is var (bucket, upload))
            return (Key(bucket, upload.Id, directory), UploadRow.Codec.Encode(upload));
        return ([.. Prefix(default, ""), .. NamespaceIndex.Value(new(directory, entry.Name))], []);
    }

    /// <summary>Returns the directory and name of a row's entry.</summary>
    public static NamespaceIndex.Spot LocationOf(KvRow row)
    {
        if (row.Value.IsEmpty)
            return NamespaceIndex.SpotOf(row.Key.Span[sizeof(ulong)..]);

        var upload = UploadRow.Codec.Decode(row.Value);
        return new(upload.Directory, UploadNames.RecordOf(upload.Id));
    }
}
