using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Gateway;

// Requests to open files for writing and reading.
public static partial class GatewayProtocol
{
    /// <summary>Requests the upload of a whole file. The response is a <see cref="Redirect"/>.</summary>
    /// <param name="Size">The size in bytes, if known. It guides placement, and the client must honor it.</param>
    /// <param name="Overwrite">Whether to replace an existing file. If false, an existing name causes EEXIST.</param>
    /// <param name="Checksum">The algorithm, or null for the directory's or the instance's default (adler32).</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.open-write")]
    public sealed partial record OpenWrite(
        Head Head,
        string Path,
        [Field(3)] ulong? Size,
        [Field(4)] bool Overwrite,
        [Field(5)] ChecksumType? Checksum
    ) : IPathRequest
    {
        /// <summary>The filesystems to avoid because the client has just failed to reach them.</summary>
        [Field(6)]
        public ImmutableArray<FsId> Excluded { get; init; } = [];

        /// <summary>The file to replace, or null for no check. ESTALE on a mismatch at open or at commit.</summary>
        [Field(8)]
        public FileId? Replaces { get; init; }

        /// <summary>EOS query parameters, such as <c>eos.space</c>. See docs/reference/storage.md.</summary>
        [Field(7)]
        public ImmutableSortedDictionary<string, string> Options { get; init; } = NoOptions;

        [Field(9, 10, 21, 20, 190, After = 8)]
        internal UploadIntent Intent { get; init; } = new();

        [Field(30, 22, 34, After = 20)]
        internal UploadMetadata Metadata { get; init; } = new();

        [Field(31, 80)]
        internal UploadSource Source { get; init; } = new();

        [Field(35, 36, 140)]
        internal EarlierUploads Earlier { get; init; } = new();

        [Field(32, 33, 37, 120, 170)]
        internal Publication Publication { get; init; } = new();

        internal static Refusal ResentError { get; } =
            new(Errno.Exists, "an earlier attempt has stored the file") { Reason = ErrorReason.AlreadyStored };

        string IRequest.Command => "OpenWrite";

        internal OpenWrite AsTrial() => this with { Intent = Intent with { IsTrial = true } };

        internal OpenWrite AsQuotaCheck(ulong finalSize) =>
            this with
            {
                Intent = Intent with { IsTrial = true, FinalSize = finalSize },
            };

        /// <summary>Returns a request that first ends the unfinished upload with the given capability.</summary>
        internal OpenWrite Abandoning(string capability)
        {
            var earlier = Earlier with { Abandons = capability };
            return this with { Earlier = earlier };
        }
    }

    /// <summary>Says how and where an upload is opened.</summary>
    internal sealed record UploadIntent
    {
        /// <summary>The permission bits to create the file with, or null for the default.</summary>
        public uint? Mode { get; init; }

        public Opening Opening { get; init; }

        /// <summary>The filesystems that have the data already, and are preferred.</summary>
        public ImmutableArray<FsId> Beside { get; init; } = [];

        /// <summary>Whether to only check permissions and return <see cref="Done"/> without opening.</summary>
        public bool IsTrial { get; init; }

        /// <summary>The final size of a running upload, for which a trial reserves quota; otherwise 0.</summary>
        public ulong FinalSize { get; init; }
    }

    /// <summary>Says where an upload's file gets its metadata from, instead of the defaults.</summary>
    internal sealed record UploadMetadata
    {
        /// <summary>Whether the new file keeps the owner, mode, attributes and inode of the replaced one.</summary>
        public bool Continues { get; init; }

        /// <summary>
        /// The attributes of an S3 object that is published at commit, or empty for a plain file. After EEXIST,
        /// ESTALE or ENOTSUP at open or at commit, the object must be published in a separate step.
        /// </summary>
        public ImmutableSortedDictionary<string, string> OfNewKey { get; init; } = NoOptions;

        /// <inheritdoc cref="FileImport"/>
        public FileImport? Import { get; init; }
    }

    /// <summary>Says where the data of an upload is.</summary>
    internal sealed record UploadSource
    {
        /// <summary>
        /// The inline contents of a small file, or empty. If the gateway stores them, the response is
        /// <see cref="Status"/>, or <see cref="Done"/> if the file was replaced since.
        /// </summary>
        public ReadOnlyMemory<byte> Bytes { get; init; }

        public UploadSender Sender { get; init; }
    }

    /// <summary>Says what an open does about the earlier uploads of its name.</summary>
    internal sealed record EarlierUploads
    {
        /// <summary>
        /// Whether earlier uploads of the name may still commit until this one does. Otherwise the open ends them,
        /// which is how mounts and data servers settle an attempt whose outcome they do not know.
        /// </summary>
        public bool IsConcurrent { get; init; }

        /// <summary>The capability of an unfinished upload to end first, also in a trial; empty if none.</summary>
        public string Abandons { get; init; } = "";

        /// <summary>
        /// The file of an earlier attempt whose outcome is unknown, or 0. The open fails with
        /// <see cref="OpenWrite.ResentError"/> if the directory knows that it was stored, whatever has become of it.
        /// Otherwise the open ends that attempt.
        /// </summary>
        public FileId Resends { get; init; }
    }

    /// <summary>Says how an upload becomes an S3 object, or takes the place of other files after its commit.</summary>
    internal sealed record Publication
    {
        /// <summary>The name of the file that a staged upload will replace and whose quota it may use.</summary>
        public string Supersedes { get; init; } = "";

        /// <summary>The directory with the file's parts, whose quota the upload may use; empty if none.</summary>
        public string Parts { get; init; } = "";

        /// <inheritdoc cref="CachedBucket"/>
        public CachedBucket? Bucket { get; init; }

        /// <summary>The key in that bucket whose folders are created if they are missing; empty for none.</summary>
        public string Key { get; init; } = "";

        /// <summary>
        /// The <see cref="ContentTags">tag</see> that the replaced file must have, or empty for no check. ESTALE on a
        /// mismatch. The commit needs no check, because an update ends the open.
        /// </summary>
        public string ReplacedTag { get; init; } = "";
    }

    /// <summary>The kind of process that has the data of an upload. New values may only be appended.</summary>
    internal enum UploadSender
    {
        Client = 0,

        /// <summary>An endpoint on a node with a data server.</summary>
        Server = 1,

        /// <summary>Such an endpoint that publishes the upload afterwards, and can commit it in that request.</summary>
        Publisher = 2,
    }

    /// <summary>Opens an existing file for an in-place update. The response is <see cref="Redirect"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.open-update")]
    public sealed partial record OpenUpdate(Head Head, string Path) : IPathRequest
    {
        /// <summary>The end of the error message for too many <see cref="Avoided"/>.</summary>
        internal const string NoTakeover = "no other disk can take over";

        internal static Refusal WithoutTakeover(Refusal error) =>
            error with
            {
                Text = $"{error.Text}; {NoTakeover}",
                Reason = ErrorReason.NoTakeover,
            };

        [Field(3)]
        internal Opening Opening { get; init; }

        /// <summary>The modification time to set, or null for the time of the transfer.</summary>
        [Field(30)]
        internal Instant? Modified { get; init; }

        /// <summary>Whether the update only appends. It is then recorded in <see cref="AppendMarks"/>.</summary>
        [Field(40)]
        internal bool IsAppend { get; init; }

        /// <summary>The offset below which nothing is written or cut. An append needs no copy for snapshots.</summary>
        [Field(70)]
        internal ulong FirstOffset { get; init; }

        /// <summary>Whether the client of a transfer can commit repeatedly, as over <c>root://</c>.</summary>
        [Field(41)]
        internal bool MaySync { get; init; }

        /// <summary>
        /// The filesystems whose own disk or server failed an earlier attempt of this update. The update goes on
        /// without them if other disks can take over.
        /// </summary>
        [Field(110)]
        internal ImmutableArray<FsId> Avoided { get; init; } = [];

        string IRequest.Command => "OpenUpdate";
    }

    /// <summary>The purpose of an open for writing. New values may only be appended.</summary>
    internal enum Opening
    {
        /// <summary>A single transfer, followed by its commit.</summary>
        Transfer = 0,

        /// <summary>A file handle. Acknowledged writes are kept even if the client disconnects.</summary>
        Handle = 1,

        /// <summary>A file handle. Writes are kept only if the client itself syncs or closes the file.</summary>
        HandleAllOrNothing = 2,

        /// <summary>A single transfer that lists files for the data servers to concatenate.</summary>
        Join = 3,
    }

    /// <summary>Opens a file for reading. The response is <see cref="Redirect"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.open-read")]
    public sealed partial record OpenRead(Head Head, string Path) : ILook, IPathRequest
    {
        /// <summary>The replicas to avoid, like EOS's <c>eos.excludefsid</c>. ENETUNREACH if none is left.</summary>
        [Field(3)]
        public ImmutableArray<FsId> Excluded { get; init; } = [];

        /// <summary>EOS query parameters, as for <see cref="OpenWrite"/>.</summary>
        [Field(4)]
        public ImmutableSortedDictionary<string, string> Options { get; init; } = NoOptions;

        /// <summary>Whether to return <see cref="Redirect.Entry"/> and, if possible, the inline data.</summary>
        [Field(5)]
        internal bool TakesBytes { get; init; }

        /// <summary>Whether a node reads the data for its client, and so can try the next location itself.</summary>
        [Field(6)]
        internal bool IsRelayed { get; init; }

        string IRequest.Command => "OpenRead";
    }

    /// <summary>
    /// Directs the client to transfer the file at `http://host:port` followed by the path, with the capability in the
    /// query parameter `cap`.
    /// </summary>
    /// <param name="Path">The normalized, unescaped path.</param>
    /// <param name="Size">The size of the file to read, or 0 for a write.</param>
    [Message("gw.r.redirect")]
    [Wire("redirect")]
    public sealed partial record Redirect(
        OpId Op,
        [Field(2)] string Host,
        [Field(3)] int Port,
        [Field(4)] string Path,
        [Field(5)] string Capability,
        [Field(6)] FileId File,
        [Field(7)] OpenId Open,
        [Field(8)] ulong Size
    ) : IFinal
    {
        /// <summary>The filesystems of the transfer. The client connects to the first one.</summary>
        [Field(9)]
        public ImmutableArray<FsId> Locations { get; init; } = [];

        /// <summary>A warning if the available filesystems cannot satisfy the layout; otherwise empty.</summary>
        [Field(10)]
        public string Warning { get; init; } = "";

        /// <summary>The accepted TLS keys of the data port, or empty if the port does not use TLS.</summary>
        [Field(11)]
        internal KeyPins ServerKeys { get; init; } = new("");

        /// <summary>The file's <see cref="AppendMarks"/>, if the open is for an append or marks its mount.</summary>
        [Field(40)]
        internal string Appends { get; init; } = "";

        /// <summary>Whether the commit adds the mount's mark to <see cref="Appends"/>, append or not.</summary>
        [Field(100)]
        internal bool MarksMount { get; init; }

        /// <summary>Whether a location became unwritable during the open. A new open gets other locations.</summary>
        [Field(43)]
        internal bool IsOutdated { get; init; }

        /// <summary>The entry of the file to read, if requested.</summary>
        [Field(41)]
        internal Entry? Entry { get; init; }

        /// <summary>The contents of a small file on the gateway's node, if requested; otherwise empty.</summary>
        [Field(42)]
        internal ReadOnlyMemory<byte> Bytes { get; init; }

        /// <summary>The stored content type of the file to read, or empty if there is none.</summary>
        [Field(60)]
        internal string ContentType { get; init; } = "";

        /// <summary>The stored content encoding of the file to read, or empty if there is none.</summary>
        [Field(61)]
        internal string ContentEncoding { get; init; } = "";

        /// <summary>Whether endpoints serve the storage resource report instead of the file to read.</summary>
        [Field(70)]
        internal bool IsReport { get; init; }

        /// <summary>The max size that the quota allows an upload of unknown size at its open; otherwise null.</summary>
        [Field(190)]
        internal ulong? QuotaLeft { get; init; }

        /// <summary>The URL to PUT to or GET from.</summary>
        public Uri Url
        {
            get
            {
                var query = $"{FstProtocol.CapabilityQuery}={Uri.EscapeDataString(Capability)}";
                var url = HttpUrl.Build(Host, Port, Path, query);
                return ServerKeys.IsEmpty ? url : HttpUrl.Secure(url);
            }
        }
    }
}
