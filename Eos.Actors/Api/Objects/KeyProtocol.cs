using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>What a gateway is asked about keys of S3. Symbolic links below a bucket are not followed.</summary>
internal static class KeyProtocol
{
    public interface IKeyRequest : IRequest
    {
        KeyAddress At { get; }

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", $"{At.Bucket}/{At.Key}")];
    }

    /// <summary>Answered <see cref="KeyFound"/>. It takes the right to read.</summary>
    /// <param name="Version">Empty: the latest, which may be a delete marker.</param>
    public sealed record FindKey(Head Head, KeyAddress At, string Version) : IKeyRequest, ILook
    {
        /// <summary>The answer has <see cref="KeyFound.Bucket"/>.</summary>
        public bool WantsBucket { get; init; }

        /// <summary>The answer has <see cref="KeyFound.Opened"/>.</summary>
        public bool Opens { get; init; }

        string IRequest.Command => Opens ? "OpenRead" : "Stat";
    }

    /// <summary>
    /// Makes the directories above a key, or that for the parts of an upload of it. Answered <see cref="KeyFound"/>
    /// with the directory's path.
    /// </summary>
    public sealed record PrepareKey(Head Head, KeyAddress At) : IKeyRequest
    {
        string IRequest.Command => "Mkdir";
    }

    /// <summary>Answered <see cref="KeyFound"/> with the removed or rewritten version, or the new marker.</summary>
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
    /// Keys that begin with that of <paramref name="At"/>, in the order of their bytes. Answered
    /// <see cref="KeyListing"/>.
    /// </summary>
    /// <param name="Delimiter">Keys that have it after the prefix are one row. Empty: none.</param>
    public sealed record ListKeys(Head Head, KeyAddress At, string Delimiter, KeyRange Range) : IKeyRequest, ILook
    {
        string IRequest.Command => "Ls";
    }

    /// <summary>The unfinished uploads of a bucket, after an id. Answered <see cref="UploadListing"/>.</summary>
    public sealed record ListUploads(Head Head, KeyAddress At, string After) : IKeyRequest, ILook
    {
        string IRequest.Command => "Ls";
    }

    /// <summary>
    /// Answered <see cref="Done"/> if the caller owns the bucket, or has its owner's permissions on loan.
    /// </summary>
    public sealed record CheckOwner(Head Head, KeyAddress At) : IKeyRequest, ILook
    {
        string IRequest.Command => "Stat";
    }

    /// <summary>Removes the parts of an upload for good. ENOENT: there is no such upload.</summary>
    public sealed record DropUpload(Head Head, KeyAddress At) : IKeyRequest
    {
        string IRequest.Command => "Rm";
    }

    /// <param name="File">Null: there is none.</param>
    public sealed record KeyFound(OpId Op, string Path, FileRecord? File) : IFinal
    {
        /// <summary>The bucket's directory as it is now; null: it was not asked for, or is gone.</summary>
        public DirectoryRecord? Bucket { get; init; }

        /// <summary>Where the path is read; null: it was not asked for, or an open of its own says why not.</summary>
        public Redirect? Opened { get; init; }

        /// <summary>An upload may bring its version id, which takes format 5.</summary>
        public bool TakesVersionIds { get; init; }
    }

    /// <param name="Next">What is left, also where there are fewer rows than were asked for; null: nothing.</param>
    public sealed record KeyListing(OpId Op, ImmutableArray<KeyRow> Rows, KeyRange? Next) : IFinal;

    public sealed record UploadListing(OpId Op, ImmutableArray<UploadRow> Rows, bool More) : IFinal;
}

/// <summary>Where a key is.</summary>
/// <param name="Bucket">The path of a directory.</param>
/// <param name="BucketId">The directory that the path must lead to, else ESTALE.</param>
internal sealed record KeyAddress(string Bucket, DirectoryId BucketId, string Key)
{
    /// <summary>The key is that of a part of this upload. Empty: of an object.</summary>
    public string Upload { get; init; } = "";

    /// <summary>The file name by which the directory of the parts is called. Empty: it is an upload of S3.</summary>
    public string UploadOf { get; init; } = "";

    /// <summary>The name of the directory of the parts.</summary>
    public string PartsName => UploadOf.Length > 0 ? HiddenNames.PartsOf(UploadOf, Upload) : ObjectNames.Parts + Upload;
}

/// <summary>Which rows of a listing are wanted.</summary>
/// <param name="From">The least key.</param>
/// <param name="AfterVersion">That key begins after this version. See <see cref="MarkerOf"/>.</param>
internal sealed record KeyRange(string From, string AfterVersion, int Limit, bool WithVersions)
{
    public const char BeforeNext = '.';

    /// <summary>
    /// The version after which a listing goes on, and the next one in case that is removed meanwhile.
    /// </summary>
    /// <param name="next">Null: the key has no further version.</param>
    public static string MarkerOf(FileRecord last, FileRecord? next) =>
        $"{last.VersionId()}{BeforeNext}{next?.VersionId()}";

    /// <summary>The least text after a key.</summary>
    public static string After(string key) => key + '\0';

    /// <summary>A text after the keys that begin so.</summary>
    public static string Past(string prefix) => prefix + "\U0010FFFF\U0010FFFF";
}

/// <param name="File">Null: the key is a prefix of others.</param>
internal sealed record KeyRow(string Key, FileRecord? File, bool IsLatest)
{
    /// <summary>In the answer of a directory: the sub-directory that has those others.</summary>
    public DirectoryId Folder { get; init; }
}

internal sealed record UploadRow(string Id, string Key, Owner Owner, Instant Began);

/// <summary>Append only.</summary>
internal enum KeyAction
{
    /// <summary>An unpublished upload becomes the latest version, with the attributes.</summary>
    Publish = 1,

    /// <summary>An unpublished upload is removed.</summary>
    Discard = 2,

    /// <summary>Removes a version. If none is named and the bucket keeps them, a delete marker is made.</summary>
    Remove = 3,

    /// <summary>A version gets the attributes; an empty value removes one.</summary>
    Describe = 4,

    /// <summary>A staged copy takes the place of the current version in the history, which gets a new id.</summary>
    Preserve = 5,

    /// <summary>A staged copy of its file replaces a hard link.</summary>
    Unshare = 6,

    /// <summary>
    /// The current version becomes what a copy onto itself with these attributes would be, and keeps its bytes.
    /// ENOTSUP: that takes a new file. Nodes accept it from format 5 on.
    /// </summary>
    ReplaceMetadata = 7,
}

/// <summary>What becomes of a key, in one step.</summary>
internal sealed record KeyChange(KeyAction Action, BucketVersioning Versioning)
{
    /// <summary>The name of the unpublished upload, in the key's directory.</summary>
    public string Source { get; init; } = "";

    /// <summary>Empty: the latest.</summary>
    public string Version { get; init; } = "";

    /// <summary>
    /// The open whose bytes the key or version must have, else ESTALE. Its default: it must have none. Null: any.
    /// </summary>
    public OpenId? Expects { get; init; }

    public ImmutableSortedDictionary<string, string> Attributes { get; init; } = NoOptions;

    /// <summary>Counts for root and for the owner of the bucket.</summary>
    public bool BypassesGovernance { get; init; }
}
