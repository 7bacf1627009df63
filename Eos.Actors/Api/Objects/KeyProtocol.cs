using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Defines the gateway requests for S3 keys. Symbolic links inside a bucket are not followed.</summary>
internal static class KeyProtocol
{
    public interface IKeyRequest : IRequest
    {
        KeyAddress At { get; }

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", $"{At.Bucket}/{At.Key}")];
    }

    /// <summary>Looks up a key, which requires read permission. The response is <see cref="KeyFound"/>.</summary>
    /// <param name="Version">The version id, or empty for the latest, which may be a delete marker.</param>
    public sealed record FindKey(Head Head, KeyAddress At, string Version) : IKeyRequest, ILook
    {
        /// <summary>Whether the response includes <see cref="KeyFound.Bucket"/>.</summary>
        public bool WantsBucket { get; init; }

        /// <summary>Whether the response includes <see cref="KeyFound.Opened"/>.</summary>
        public bool Opens { get; init; }

        /// <inheritdoc cref="OpenRead.TakesBytes"/>
        public bool TakesBytes { get; init; }

        string IRequest.Command => Opens ? "OpenRead" : "Stat";
    }

    /// <summary>
    /// Creates the parent directories of a key, or the parts directory of its upload. The response is
    /// <see cref="KeyFound"/> with the directory's path.
    /// </summary>
    public sealed record PrepareKey(Head Head, KeyAddress At) : IKeyRequest
    {
        /// <summary>The bucket to verify first, or null.</summary>
        internal CachedBucket? Bucket { get; init; }

        string IRequest.Command => "Mkdir";
    }

    /// <summary>Returns <see cref="KeyFound"/> with the removed or rewritten version, or the new marker.</summary>
    public sealed record ChangeKey(Head Head, KeyAddress At, KeyChange Change) : IKeyRequest
    {
        string IRequest.Command =>
            Change.Action switch
            {
                KeyAction.Publish => "Rename",
                KeyAction.Describe or KeyAction.ReplaceMetadata => "AttrSet",
                _ => "Rm",
            };
    }

    /// <summary>
    /// Lists the keys that start with the key of <paramref name="At"/>, in byte order. The response is
    /// <see cref="KeyListing"/>.
    /// </summary>
    /// <param name="Delimiter">Groups keys that contain it after the prefix into one row. May be empty.</param>
    public sealed record ListKeys(Head Head, KeyAddress At, string Delimiter, KeyRange Range) : IKeyRequest, ILook
    {
        string IRequest.Command => "Ls";
    }

    /// <summary>Lists a bucket's unfinished uploads after an id. Returns <see cref="UploadListing"/>.</summary>
    public sealed record ListUploads(Head Head, KeyAddress At, string After) : IKeyRequest, ILook
    {
        string IRequest.Command => "Ls";
    }

    /// <summary>Returns <see cref="Done"/> if the caller owns the bucket or is granted the owner's rights.</summary>
    public sealed record CheckOwner(Head Head, KeyAddress At) : IKeyRequest, ILook
    {
        string IRequest.Command => "Stat";
    }

    /// <summary>Permanently removes the parts of an upload. Fails with ENOENT if it does not exist.</summary>
    public sealed record DropUpload(Head Head, KeyAddress At) : IKeyRequest
    {
        string IRequest.Command => "Rm";
    }

    /// <param name="File">The record of the version, or null if there is none.</param>
    public sealed record KeyFound(OpId Op, string Path, FileRecord? File) : IFinal
    {
        /// <summary>The current record of the bucket directory, or null if not requested or removed.</summary>
        public DirectoryRecord? Bucket { get; init; }

        /// <summary>The read redirect, or null if not requested or the open failed; reopen to get the error.</summary>
        public Redirect? Opened { get; init; }

        /// <summary>Whether an upload may supply its own version id. Always true; earlier releases read it.</summary>
        public bool TakesVersionIds { get; init; }
    }

    /// <param name="Next">The range left to list, even after a short page, or null at the end.</param>
    public sealed record KeyListing(OpId Op, ImmutableArray<KeyRow> Rows, KeyRange? Next) : IFinal;

    public sealed record UploadListing(OpId Op, ImmutableArray<UploadRow> Rows, bool More) : IFinal;
}

/// <summary>Identifies an S3 key in a bucket.</summary>
/// <param name="Bucket">The path of the bucket directory.</param>
/// <param name="BucketId">The id that the bucket path must resolve to, or the request fails with ESTALE.</param>
internal sealed record KeyAddress(string Bucket, DirectoryId BucketId, string Key)
{
    /// <summary>The id of the upload if the key names one of its parts, or empty for an object.</summary>
    public string Upload { get; init; } = "";

    /// <summary>The file name that the parts directory is named after, or empty for an S3 upload.</summary>
    public string UploadOf { get; init; } = "";

    /// <summary>The name of the directory that holds the upload's parts.</summary>
    public string PartsName => UploadOf.Length > 0 ? HiddenNames.PartsOf(UploadOf, Upload) : ObjectNames.Parts + Upload;
}

/// <summary>Selects the rows of a key listing.</summary>
/// <param name="From">The first key to list, inclusive.</param>
/// <param name="AfterVersion">The version of the first key to resume after. See <see cref="MarkerOf"/>.</param>
internal sealed record KeyRange(string From, string AfterVersion, int Limit, bool WithVersions)
{
    public const char MarkerSeparator = '.';

    /// <summary>Builds a resume marker from the last version and, in case that is removed, the next one.</summary>
    /// <param name="next">The next version, or null if the key has no more versions.</param>
    public static string MarkerOf(FileRecord last, FileRecord? next) =>
        $"{last.VersionId()}{MarkerSeparator}{next?.VersionId()}";

    /// <summary>Returns the smallest string that sorts after the key.</summary>
    public static string After(string key) => key + '\0';

    /// <summary>Returns a string that sorts after all keys with the prefix.</summary>
    public static string AfterPrefix(string prefix) => prefix + "\U0010FFFF\U0010FFFF";
}

/// <param name="File">The record of the version, or null if the row is a common prefix.</param>
internal sealed record KeyRow(string Key, FileRecord? File, bool IsLatest)
{
    /// <summary>The subdirectory that holds the keys of a common prefix. Set in a directory's response.</summary>
    public DirectoryId Folder { get; init; }
}

internal sealed record UploadRow(string Id, string Key, Owner Owner, Instant Began);

/// <summary>A change to an S3 key. New values may only be appended.</summary>
internal enum KeyAction
{
    /// <summary>Makes an unpublished upload the latest version, with the specified attributes.</summary>
    Publish = 1,

    /// <summary>Removes an unpublished upload.</summary>
    Discard = 2,

    /// <summary>Removes a version. If none is specified and the bucket is versioned, adds a delete marker.</summary>
    Remove = 3,

    /// <summary>Sets attributes of a version. An empty value removes the attribute.</summary>
    Describe = 4,

    /// <summary>Saves a staged copy as the current version's history entry, and gives that version a new id.</summary>
    Preserve = 5,

    /// <summary>Replaces a hard link with a staged copy of its file.</summary>
    Unshare = 6,

    /// <summary>
    /// Replaces the current version's metadata like a copy onto itself, but keeps its data. Fails with ENOTSUP if a new
    /// file is needed.
    /// </summary>
    ReplaceMetadata = 7,
}

/// <summary>Describes an atomic change to an S3 key.</summary>
internal sealed record KeyChange(KeyAction Action, BucketVersioning Versioning)
{
    /// <summary>The name of the unpublished upload in the key's directory.</summary>
    public string Source { get; init; } = "";

    /// <summary>A data server's signed statement that the upload is stored, or empty if it is committed.</summary>
    public string Voucher { get; init; } = "";

    /// <summary>The version id, or empty for the latest version.</summary>
    public string Version { get; init; } = "";

    /// <summary>
    /// The open that must have written the key or version (else ESTALE). The default id requires that none exists, and
    /// null skips the check.
    /// </summary>
    public OpenId? Expects { get; init; }

    public ImmutableSortedDictionary<string, string> Attributes { get; init; } = NoOptions;

    /// <summary>Whether to bypass governance retention. Effective only for root and the bucket owner.</summary>
    public bool BypassesGovernance { get; init; }
}
