using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Defines the gateway requests for S3 keys. Symbolic links inside a bucket are not followed.</summary>
internal static partial class KeyProtocol
{
    public interface IKeyRequest : IRequest
    {
        [Field(2)]
        KeyAddress At { get; }

        /// <summary>Whether the request may address an upload in its key's directory, which is not audited.</summary>
        bool IsForUpload => false;

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", $"{At.Bucket}/{At.Key}")];
    }

    /// <summary>Looks up a key, which requires read permission. The response is <see cref="KeyFound"/>.</summary>
    /// <param name="Version">The version id, or empty for the latest, which may be a delete marker.</param>
    [Message("gw.find-key")]
    public sealed partial record FindKey(Head Head, KeyAddress At, [Field(3)] string Version) : IKeyRequest, ILook
    {
        /// <summary>Whether the response includes <see cref="KeyFound.Bucket"/>.</summary>
        [Field(4)]
        public bool WantsBucket { get; init; }

        /// <summary>Whether the response includes <see cref="KeyFound.Opened"/>.</summary>
        [Field(5)]
        public bool Opens { get; init; }

        /// <inheritdoc cref="OpenRead.TakesBytes"/>
        [Field(6)]
        public bool TakesBytes { get; init; }

        string IRequest.Command => Opens ? "OpenRead" : "Stat";
    }

    /// <summary>
    /// Creates the parent directories of a key, or the parts directory of its upload. The response is
    /// <see cref="KeyFound"/> with the directory's path.
    /// </summary>
    [Message("gw.prepare-key")]
    public sealed partial record PrepareKey(Head Head, KeyAddress At) : IKeyRequest
    {
        /// <summary>The bucket to verify first, or null.</summary>
        [Field(3)]
        internal CachedBucket? Bucket { get; init; }

        /// <summary>The multipart upload to begin, or null.</summary>
        [Field(150)]
        public NewUpload? Begins { get; init; }

        bool IKeyRequest.IsForUpload => Begins is not null;

        string IRequest.Command => "Mkdir";
    }

    /// <summary>Returns <see cref="KeyFound"/> with a removed or rewritten S3 version, or the new marker.</summary>
    [Message("gw.change-key")]
    public sealed partial record ChangeKey(Head Head, KeyAddress At, [Field(3)] KeyChange Change) : IKeyRequest
    {
        bool IKeyRequest.IsForUpload =>
            Change is { Action: KeyAction.Publish or KeyAction.Discard, Ends: "" }
            && At is { Part: > 0 and <= UploadNames.MaxParts, Upload.Length: > 0 }
            && UploadNames.IsPart(Change.Source);

        string IRequest.Command =>
            Change.Action switch
            {
                KeyAction.Publish => "Rename",
                KeyAction.Describe or KeyAction.ReplaceMetadata => "AttrSet",
                _ => "Rm",
            };
    }

    /// <summary>
    /// Removes keys from the unversioned bucket of <paramref name="At"/>, as far as they need only an unlink. The
    /// response is <see cref="KeysRemoved"/>; each other key needs a <see cref="ChangeKey"/>.
    /// </summary>
    [Message("gw.remove-keys")]
    public sealed partial record RemoveKeys(
        Head Head,
        KeyAddress At,
        [Field(3, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Keys
    ) : IKeyRequest
    {
        public const int MaxKeys = 100;

        string IRequest.Command => "Rm";
    }

    /// <param name="Keys">The keys that were removed or did not exist.</param>
    [Message("gw.keys-removed")]
    public sealed partial record KeysRemoved(
        OpId Op,
        [Field(2, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Keys
    ) : IFinal;

    /// <summary>
    /// Lists the keys that start with the key of <paramref name="At"/>, in byte order. The response is
    /// <see cref="KeyListing"/>.
    /// </summary>
    /// <param name="Delimiter">Groups keys that contain it after the prefix into one row. May be empty.</param>
    [Message("gw.list-keys")]
    public sealed partial record ListKeys(
        Head Head,
        KeyAddress At,
        [Field(3)] string Delimiter,
        [Field(4)] KeyRange Range
    ) : IKeyRequest, ILook
    {
        string IRequest.Command => "Ls";
    }

    /// <summary>Lists a bucket's unfinished uploads after an id. Returns <see cref="UploadListing"/>.</summary>
    [Message("gw.list-uploads")]
    public sealed partial record ListUploads(Head Head, KeyAddress At, [Field(3)] string After) : IKeyRequest, ILook
    {
        /// <summary>The prefix of the wanted keys. The response can have other uploads too.</summary>
        [Field(310)]
        public string Prefix { get; init; } = "";

        string IRequest.Command => "Ls";
    }

    /// <summary>Returns <see cref="Done"/> if the caller owns the bucket or is granted the owner's rights.</summary>
    [Message("gw.check-owner")]
    public sealed partial record CheckOwner(Head Head, KeyAddress At) : IKeyRequest, ILook
    {
        string IRequest.Command => "Stat";
    }

    /// <summary>Permanently removes the parts of an upload. Fails with ENOENT if it does not exist.</summary>
    [Message("gw.drop-upload")]
    public sealed partial record DropUpload(Head Head, KeyAddress At) : IKeyRequest
    {
        bool IKeyRequest.IsForUpload => true;

        string IRequest.Command => "Rm";
    }

    /// <param name="File">The record of the version, or null if there is none.</param>
    [Message("gw.key-found")]
    public sealed partial record KeyFound(OpId Op, [Field(2)] string Path, [Field(3)] FileRecord? File) : IFinal
    {
        /// <summary>The current record of the bucket directory, or null if not requested or removed.</summary>
        [Field(4)]
        public DirectoryRecord? Bucket { get; init; }

        /// <summary>The read redirect, or null if not requested or the open failed; reopen to get the error.</summary>
        [Field(5)]
        public Redirect? Opened { get; init; }

        /// <summary>Unused. The field stays so that older messages are encoded again unchanged.</summary>
        [Field(6)]
        public bool TakesVersionIds { get; init; }

        /// <summary>
        /// Whether the record for <see cref="PrepareKey.Begins"/> is stored. Without it, the S3 endpoint of
        /// a 0.7.0 node begins a second upload of format 7.
        /// </summary>
        [Field(150)]
        public bool HasBegunUpload { get; init; }
    }

    /// <param name="Next">The range left to list, even after a short page, or null at the end.</param>
    [Message("gw.key-listing")]
    public sealed partial record KeyListing(OpId Op, [Field(2)] ImmutableArray<KeyRow> Rows, [Field(3)] KeyRange? Next)
        : IFinal;

    [Message("gw.upload-listing")]
    public sealed partial record UploadListing(OpId Op, [Field(2)] ImmutableArray<UploadRow> Rows, [Field(3)] bool More)
        : IFinal;
}

/// <summary>Identifies an S3 key in a bucket.</summary>
/// <param name="Bucket">The path of the bucket directory.</param>
/// <param name="BucketId">The id that the bucket path must resolve to, or the request fails with ESTALE.</param>
[Wire("key-address")]
internal sealed partial record KeyAddress(
    [Field(1)] string Bucket,
    [Field(2)] DirectoryId BucketId,
    [Field(3)] string Key
)
{
    /// <summary>The id of the upload if the address is of that upload or of a part, or empty for an object.</summary>
    [Field(4)]
    public string Upload { get; init; } = "";

    /// <summary>The file name that the parts directory is named after, or empty for an S3 upload.</summary>
    [Field(5)]
    public string UploadOf { get; init; } = "";

    /// <summary>The number of a part in the key's directory, or 0.</summary>
    [Field(150, Is32Bit = true)]
    public int Part { get; init; }

    /// <summary>Whether the upload has a directory of its own, in which the key is the name of a part.</summary>
    public bool HasPartsFolder => Upload.Length > 0 && (UploadOf.Length > 0 || !UploadNames.IsId(Upload));

    /// <summary>The last segment of the key, or the entry name of <see cref="Part"/>.</summary>
    public string Name => Part > 0 ? UploadNames.PartOf(Upload, Part) : Key[(Key.LastIndexOf('/') + 1)..];

    /// <summary>The name of the directory that holds the upload's parts.</summary>
    public string PartsName => UploadOf.Length > 0 ? HiddenNames.PartsOf(UploadOf, Upload) : ObjectNames.Parts + Upload;
}

/// <summary>Selects the rows of a key listing.</summary>
/// <param name="From">The first key to list, inclusive.</param>
/// <param name="AfterVersion">The version of the first key to resume after. See <see cref="MarkerOf"/>.</param>
[Wire("key-range")]
internal sealed partial record KeyRange(
    [Field(1)] string From,
    [Field(2)] string AfterVersion,
    [Field(3, Is32Bit = true)] int Limit,
    [Field(4)] bool WithVersions
)
{
    public const char MarkerSeparator = '.';

    /// <summary>Builds a resume marker from the last version and, in case that is removed, the next one.</summary>
    /// <param name="next">The next version, or null if the key has no more versions.</param>
    public static string MarkerOf(FileRecord last, FileRecord? next) =>
        $"{Escape(last.VersionId())}{MarkerSeparator}{Escape(next?.VersionId() ?? "")}";

    /// <summary>Returns the version ids in a marker.</summary>
    public static string[] ParseMarker(string marker) =>
        Array.ConvertAll(marker.Split(MarkerSeparator), Uri.UnescapeDataString);

    /// <summary>Returns the smallest string that sorts after the key.</summary>
    public static string After(string key) => key + '\0';

    /// <summary>Returns a string that sorts after all keys with the prefix.</summary>
    public static string AfterPrefix(string prefix) => prefix + "\U0010FFFF\U0010FFFF";

    /// <summary>Escapes the separator, which an imported id may contain.</summary>
    private static string Escape(string id) => Uri.EscapeDataString(id).Replace(".", "%2E", StringComparison.Ordinal);
}

/// <param name="File">The record of the version, or null if the row is a common prefix.</param>
[Wire("key-row")]
internal sealed partial record KeyRow([Field(1)] string Key, [Field(2)] FileRecord? File, [Field(3)] bool IsLatest)
{
    /// <summary>The subdirectory that holds the keys of a common prefix. Set in a directory's response.</summary>
    [Field(4)]
    public DirectoryId Folder { get; init; }
}

[Wire("upload-row")]
internal sealed partial record UploadRow(
    [Field(1)] string Id,
    [Field(2)] string Key,
    [Field(3)] Owner Owner,
    [Field(4)] Instant Began
)
{
    /// <summary>The directory with the upload's record.</summary>
    [Field(5)]
    public DirectoryId Directory { get; init; }
}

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
[Wire("key-change")]
internal sealed partial record KeyChange([Field(1)] KeyAction Action, [Field(2)] BucketVersioning Versioning)
{
    /// <summary>The name of the unpublished upload in the key's directory.</summary>
    [Field(3)]
    public string Source { get; init; } = "";

    /// <summary>A data server's signed statement that the upload is stored, or empty if it is committed.</summary>
    [Field(80)]
    public string Voucher { get; init; } = "";

    /// <summary>The version id, or empty for the latest version.</summary>
    [Field(4)]
    public string Version { get; init; } = "";

    /// <summary>
    /// The open that must have written the key or version (else ESTALE). The default id requires that none exists, and
    /// null skips the check.
    /// </summary>
    [Field(5, 6, As = nameof(ExpectsField))]
    public OpenId? Expects { get; init; }

    [Field(7)]
    public ImmutableSortedDictionary<string, string> Attributes { get; init; } = NoOptions;

    /// <summary>Whether to bypass governance retention. Effective only for root and the bucket owner.</summary>
    [Field(8)]
    public bool BypassesGovernance { get; init; }

    /// <summary>
    /// The id of the multipart upload that a publish completes or a discard aborts, or empty. The change fails with
    /// ENOENT if that upload has ended.
    /// </summary>
    [Field(150)]
    public string Ends { get; init; } = "";

    /// <summary>The open that must have written the source, if that is a part that becomes the object.</summary>
    [Field(151)]
    public OpenId? SourceOpen { get; init; }

    /// <summary>The modification time of an imported delete marker, or the default for the current time.</summary>
    [Field(170)]
    public Instant Modified { get; init; }

    private static void ExpectsField(FieldWriter w, int flag, int field, OpenId? value)
    {
        w.Flag(flag, value is not null);
        w.Value(field, OpenId.Codec, value.GetValueOrDefault());
    }

    private static OpenId? ExpectsField(FieldReader r, int flag, int field) =>
        (r.Flag(flag), r.Part(field, OpenId.Codec)) is (true, var open) ? open : null;
}
