using System.Text;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Defines the index of each bucket's multipart uploads, whose records are in many directories.</summary>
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
}
