using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Gateway;

// Requests to create, remove, rename, write, read and list files and directories.
public static partial class GatewayProtocol
{
    /// <summary>The max size of a file whose data can be sent inline with an open, in bytes.</summary>
    internal const int SmallBytes = 64 << 10;

    /// <summary>
    /// Requests the creation of a directory. If <paramref name="Mode"/> is null, the parent's mode is used. If
    /// <paramref name="Parents"/> is true, missing parents are created too, and an existing directory is not an error.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record MakeDirectory(Head Head, string Path, bool Parents, uint? Mode) : IPathRequest
    {
        /// <summary>Whether missing parents get this mode too, instead of their own parent's mode.</summary>
        internal bool IsModeForParents { get; init; }

        /// <summary>Whether to use POSIX permissions regardless of the parent. Requires format 5.</summary>
        internal bool IsPosix { get; init; }

        /// <summary>Whether the mode is that of a copy's source which was not made private on purpose.</summary>
        internal bool IsModeInherited { get; init; }

        string IRequest.Command => "Mkdir";
    }

    /// <summary>Requests the removal of a file. Its name is removed immediately and its contents soon after.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RemoveFile(Head Head, string Path) : IPathRequest
    {
        /// <summary>Whether to bypass the recycle bin. Root only.</summary>
        public bool IsForced { get; init; }

        /// <summary>The expected file id (else ESTALE), or null for any file. Not checked for a link.</summary>
        public FileId? Only { get; init; }

        /// <summary>Whether to suppress workflow events. Sudoers only.</summary>
        internal bool SkipsWorkflows { get; init; }

        /// <summary>Whether a mount created the file under this name, one of <see cref="TemporaryNames"/>.</summary>
        internal bool IsTemporary { get; init; }

        string IRequest.Command => "Rm";
    }

    /// <summary>Removes one empty directory.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RemoveDirectory(Head Head, string Path) : IPathRequest
    {
        /// <summary>Whether the recycle bin records the directory, for a tree removed entry by entry.</summary>
        internal bool IsRecycled { get; init; }

        string IRequest.Command => "RmDir";
    }

    /// <summary>
    /// Requests that a file or directory be renamed, within its directory or into another. The request fails with
    /// EEXIST if the name is taken.
    /// </summary>
    /// <param name="Overwrite">
    /// Whether to act like `mv`: a file is replaced, a directory replaces an empty one, and the source is moved into an
    /// existing directory.
    /// </param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Rename(Head Head, string From, string To, bool Overwrite) : IRequest
    {
        /// <summary>Whether the target is always the new name, as in rename(2), and never a new parent.</summary>
        internal bool IsExact { get; init; }

        /// <summary>Whether to only check that the entry could be moved if the new name were free.</summary>
        internal bool IsTrial { get; init; }

        /// <summary>Whether to swap two existing entries. Requires format 5.</summary>
        internal bool IsExchange { get; init; }

        string IRequest.Command => "Rename";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", From), ("target", To)];
    }

    /// <summary>Requests the upload of a whole file. The response is a <see cref="Redirect"/>.</summary>
    /// <param name="Size">The size in bytes, if known. It guides placement, and the client must honor it.</param>
    /// <param name="Overwrite">Whether to replace an existing file. If false, an existing name causes EEXIST.</param>
    /// <param name="Checksum">The algorithm, or null for the directory's or the instance's default (adler32).</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record OpenWrite(Head Head, string Path, ulong? Size, bool Overwrite, ChecksumType? Checksum)
        : IPathRequest
    {
        /// <summary>The filesystems to avoid because the client has just failed to reach them.</summary>
        public ImmutableArray<FsId> Excluded { get; init; } = [];

        /// <summary>The file to replace, or null for no check. ESTALE on a mismatch at open or at commit.</summary>
        public FileId? Replaces { get; init; }

        /// <summary>EOS query parameters, such as <c>eos.space</c>. See docs/reference/storage.md.</summary>
        public ImmutableSortedDictionary<string, string> Options { get; init; } = NoOptions;

        /// <summary>The permission bits of the file, or null for the default.</summary>
        internal uint? Mode { get; init; }

        internal Opening Opening { get; init; }

        /// <summary>Whether to only check permissions and return <see cref="Done"/> without opening.</summary>
        internal bool IsTrial { get; init; }

        /// <summary>
        /// Whether earlier uploads of the name may still commit until this one does. Otherwise the open ends them,
        /// which is how mounts and data servers settle an attempt whose outcome they do not know.
        /// </summary>
        internal bool IsConcurrent { get; init; }

        /// <summary>The capability of an unfinished upload to end first, also in a trial; empty if none.</summary>
        internal string Abandons { get; init; } = "";

        /// <summary>The name of the file that a staged upload will replace and whose quota it may use.</summary>
        internal string Supersedes { get; init; } = "";

        /// <summary>The directory with the file's parts, whose quota the upload may use; empty if none.</summary>
        internal string Parts { get; init; } = "";

        /// <summary>The preferred filesystems. A join fails with EXDEV if it would need any others.</summary>
        internal ImmutableArray<FsId> Beside { get; init; } = [];

        /// <summary>Whether the new file keeps the owner, mode, attributes and inode of the replaced one.</summary>
        internal bool Continues { get; init; }

        /// <summary>
        /// The attributes of an S3 object that is published at commit, or empty for a plain file. After EEXIST,
        /// ESTALE or ENOTSUP at open or at commit, the object must be published in a separate step.
        /// </summary>
        internal ImmutableSortedDictionary<string, string> OfNewKey { get; init; } = NoOptions;

        /// <inheritdoc cref="FileImport"/>
        internal FileImport? Import { get; init; }

        /// <summary>
        /// The inline contents of a small file, or empty. If the gateway stores them, the response is
        /// <see cref="Status"/>, or <see cref="Done"/> if the file was replaced since.
        /// </summary>
        internal ReadOnlyMemory<byte> Bytes { get; init; }

        /// <inheritdoc cref="CachedBucket"/>
        internal CachedBucket? Bucket { get; init; }

        internal UploadSender Sender { get; init; }

        string IRequest.Command => "OpenWrite";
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
    public sealed record OpenUpdate(Head Head, string Path) : IPathRequest
    {
        internal Opening Opening { get; init; }

        /// <summary>The modification time to set, or null for the time of the transfer.</summary>
        internal Instant? Modified { get; init; }

        /// <summary>Whether the update only appends. It is then recorded in <see cref="AppendMarks"/>.</summary>
        internal bool IsAppend { get; init; }

        /// <summary>The offset below which nothing is written or cut. An append needs no copy for snapshots.</summary>
        internal ulong FirstOffset { get; init; }

        /// <summary>Whether the client of a transfer can commit repeatedly, as over <c>root://</c>.</summary>
        internal bool MaySync { get; init; }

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
    public sealed record OpenRead(Head Head, string Path) : ILook, IPathRequest
    {
        /// <summary>The replicas to avoid, like EOS's <c>eos.excludefsid</c>. ENETUNREACH if none is left.</summary>
        public ImmutableArray<FsId> Excluded { get; init; } = [];

        /// <summary>EOS query parameters, as for <see cref="OpenWrite"/>.</summary>
        public ImmutableSortedDictionary<string, string> Options { get; init; } = NoOptions;

        /// <summary>Whether to return <see cref="Redirect.Entry"/> and, if possible, the inline data.</summary>
        internal bool TakesBytes { get; init; }

        string IRequest.Command => "OpenRead";
    }

    /// <summary>
    /// Lists one page of the names after <paramref name="After"/> (empty for the first page), in ordinal UTF-8 order.
    /// For a file, lists the file itself.
    /// </summary>
    /// <param name="Long">Whether to query each subdirectory for details that the parent does not store.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record List(Head Head, string Path, string After, bool Long) : ILook, IPathRequest
    {
        /// <summary>Whether sizes include the writes that mounts have buffered. Mounts do not set it.</summary>
        internal bool FlushesMounts { get; init; }

        string IRequest.Command => "Ls";
    }

    /// <summary>Requests the basic metadata of an entry. The response is <see cref="Status"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Stat(Head Head, string Path) : ILook, IPathRequest
    {
        /// <summary>Whether to report the size that readers get, without open writers' uncommitted data.</summary>
        internal bool IsOfStored { get; init; }

        string IRequest.Command => "Stat";
    }

    /// <summary>
    /// Requests the metadata of an entry without following a symbolic link. The response is a
    /// <see cref="FileInformation"/> or a <see cref="DirectoryInformation"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Inform(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "FileInfo";
    }

    /// <summary>
    /// Directs the client to transfer the file at `http://host:port` followed by the path, with the capability in the
    /// query parameter `cap`.
    /// </summary>
    /// <param name="Path">The normalized, unescaped path.</param>
    /// <param name="Size">The size of the file to read, or 0 for a write.</param>
    public sealed record Redirect(
        OpId Op,
        string Host,
        int Port,
        string Path,
        string Capability,
        FileId File,
        OpenId Open,
        ulong Size
    ) : IFinal
    {
        /// <summary>The filesystems of the transfer. The client connects to the first one.</summary>
        public ImmutableArray<FsId> Locations { get; init; } = [];

        /// <summary>A warning if the available filesystems cannot satisfy the layout; otherwise empty.</summary>
        public string Warning { get; init; } = "";

        /// <summary>The accepted TLS keys of the data port, or empty if the port does not use TLS.</summary>
        internal KeyPins ServerKeys { get; init; } = new("");

        /// <summary>The file's <see cref="AppendMarks"/>, if the open is for an append.</summary>
        internal string Appends { get; init; } = "";

        /// <summary>Whether a location became unwritable during the open. A new open gets other locations.</summary>
        internal bool IsOutdated { get; init; }

        /// <summary>The entry of the file to read, if requested.</summary>
        internal Entry? Entry { get; init; }

        /// <summary>The contents of a small file on the gateway's node, if requested; otherwise empty.</summary>
        internal ReadOnlyMemory<byte> Bytes { get; init; }

        /// <summary>The stored content type of the file to read, or empty if there is none.</summary>
        internal string ContentType { get; init; } = "";

        /// <summary>The stored content encoding of the file to read, or empty if there is none.</summary>
        internal string ContentEncoding { get; init; } = "";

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

    /// <summary>
    /// Carries one page of entries in name order. If <paramref name="More"/> is true, request the next page with the
    /// last name. Otherwise the listing is complete.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Listing(OpId Op, ImmutableArray<Entry> Entries, bool More) : IFinal;

    /// <summary>Carries the entry that was found at a path.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Status(OpId Op, string Path, Entry Entry) : IFinal
    {
        /// <summary>The path with links resolved if the stored state was requested; otherwise empty.</summary>
        internal string RealPath { get; init; } = "";
    }

    /// <summary>Carries the metadata of a file and the state of the filesystems that store it.</summary>
    /// <param name="Path">The path of the file, or the last name of a detached file.</param>
    /// <param name="Parent">
    /// The parent directory, or 0 if the file is detached: removed and awaiting the deletion of its replicas.
    /// </param>
    /// <param name="Replicas">One element for each location that is known to the view.</param>
    public sealed record FileInformation(
        OpId Op,
        string Path,
        DirectoryId Parent,
        FileRecord File,
        ImmutableArray<FsView> Replicas
    ) : IFinal
    {
        /// <summary>The filesystems that were ordered to delete the file and have not confirmed it yet.</summary>
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        /// <summary>The locations whose copies were found missing or damaged and are not repaired yet.</summary>
        public ImmutableArray<FsId> Damaged { get; init; } = [];

        /// <summary>The locations that are currently unavailable.</summary>
        public ImmutableArray<FsId> Absent { get; init; } = [];

        /// <summary>The locations that an administrator has declared lost.</summary>
        public ImmutableArray<FsId> Dead { get; init; } = [];

        /// <summary>The number of locations that have a readable copy.</summary>
        public int GoodCopies => File.Content.Locations.Length - Damaged.Length - Absent.Length - Dead.Length;

        public bool IsDetached => Parent == default;
    }

    /// <summary>Carries the metadata of a directory and the totals of its direct entries.</summary>
    /// <param name="Files">The number of files directly in the directory.</param>
    /// <param name="Directories">The number of direct subdirectories.</param>
    /// <param name="Bytes">The total size of the files directly in the directory.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record DirectoryInformation(
        OpId Op,
        string Path,
        DirectoryRecord Directory,
        ulong Files,
        ulong Directories,
        ulong Bytes
    ) : IFinal
    {
        /// <summary>The totals of the whole tree below the directory, which lag by a few seconds.</summary>
        public TreeCounts Tree { get; init; }
    }

    /// <summary>Specifies the type of a directory entry. New values may only be appended.</summary>
    public enum EntryKind
    {
        File = 1,
        Directory = 2,

        Link = 3,
    }
}
