using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Gateway;

// Files and directories: making, removing, renaming, writing, reading and listing them.
public static partial class GatewayProtocol
{
    /// <summary>Files up to this size can travel with their open.</summary>
    internal const int SmallBytes = 64 << 10;

    // commands

    /// <summary>
    /// Requests the creation of a directory. If <paramref name="Mode"/> is null, the parent's mode is used. If
    /// <paramref name="Parents"/> is true, missing parents are created too, and an existing directory is not an error.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record MakeDirectory(Head Head, string Path, bool Parents, uint? Mode) : IPathRequest
    {
        /// <summary>Missing parents get the mode too, and not that of the directory above them.</summary>
        internal bool IsModeForParents { get; init; }

        /// <summary>It gets POSIX permissions, whatever its parent has. Nodes accept it from format 5 on.</summary>
        internal bool IsPosix { get; init; }

        string IRequest.Command => "Mkdir";
    }

    /// <summary>Requests the removal of a file. Its name is removed immediately and its contents soon after.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RemoveFile(Head Head, string Path) : IPathRequest
    {
        /// <summary>Root's wish to pass by the recycle bin.</summary>
        public bool IsForced { get; init; }

        /// <summary>The file that must have the name, unless it is a link, else ESTALE; null: any.</summary>
        public FileId? Only { get; init; }

        /// <summary>A sudoer's wish that no event of a workflow comes of it.</summary>
        internal bool SkipsWorkflows { get; init; }

        /// <summary>A mount has created it under its name, which is one of <see cref="TemporaryNames"/>.</summary>
        internal bool IsTemporary { get; init; }

        string IRequest.Command => "Rm";
    }

    /// <summary>Removes one empty directory.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RemoveDirectory(Head Head, string Path) : IPathRequest
    {
        /// <summary>
        /// The client removes trees entry by entry, so the recycle bin keeps a record of the directory.
        /// </summary>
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
        /// <summary>As in rename(2): the target is the new name, never a directory to put things into.</summary>
        internal bool IsExact { get; init; }

        /// <summary>Only asks whether the entry could move if the new name were free. Nothing is changed.</summary>
        internal bool IsTrial { get; init; }

        /// <summary>Both names exist, and change places. Nodes accept it from format 5 on.</summary>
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
        /// <summary>Filesystems not to use: the client has just found that they can't be reached.</summary>
        public ImmutableArray<FsId> Excluded { get; init; } = [];

        /// <summary>
        /// The file that is replaced; ESTALE if the name is another's now or at the end. Null: any, or none.
        /// </summary>
        public FileId? Replaces { get; init; }

        /// <summary>
        /// What the client asks for in EOS's query keys (`eos.space`); see docs/reference/storage.md.
        /// </summary>
        public ImmutableSortedDictionary<string, string> Options { get; init; } = NoOptions;

        /// <summary>Permission bits of the file; null: the default ones.</summary>
        internal uint? Mode { get; init; }

        internal Opening Opening { get; init; }

        /// <summary>Only asks whether the caller may: answered <see cref="Done"/>, and nothing is opened.</summary>
        internal bool IsTrial { get; init; }

        /// <summary>Of a staged upload: the name of the file that it will replace, whose quota it may use.</summary>
        internal string Supersedes { get; init; } = "";

        /// <summary>The directory with the parts of the file, whose quota it may use. Empty: there is none.</summary>
        internal string Parts { get; init; } = "";

        /// <summary>Filesystems to prefer. A join takes no others: EXDEV.</summary>
        internal ImmutableArray<FsId> Beside { get; init; } = [];

        /// <summary>The file that it <see cref="Replaces"/> passes on its owner, mode, attributes and inode.</summary>
        internal bool Continues { get; init; }

        /// <summary>
        /// The attributes of a small S3 object that takes its key with its commit; empty: it is a plain file. EEXIST,
        /// ESTALE or ENOTSUP, now or at the end: it must be published by a step of its own.
        /// </summary>
        internal ImmutableSortedDictionary<string, string> OfNewKey { get; init; } = NoOptions;

        /// <inheritdoc cref="FileImport"/>
        internal FileImport? Import { get; init; }

        /// <summary>
        /// All bytes of a small file; empty: they are sent apart. A file that begins on the gateway's node is stored at
        /// once, and the answer is its <see cref="Status"/>, or <see cref="Done"/> if it has been replaced again.
        /// </summary>
        internal ReadOnlyMemory<byte> Bytes { get; init; }

        string IRequest.Command => "OpenWrite";
    }

    /// <summary>
    /// Wants to change bytes of a file that is there, which stays the same file. Answered <see cref="Redirect"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record OpenUpdate(Head Head, string Path) : IPathRequest
    {
        internal Opening Opening { get; init; }

        /// <summary>The modification time that the file gets; null: that of the transfer.</summary>
        internal Instant? Modified { get; init; }

        /// <summary>It only appends, and leaves its mark among the <see cref="AppendMarks"/>.</summary>
        internal bool IsAppend { get; init; }

        string IRequest.Command => "OpenUpdate";
    }

    /// <summary>What an open for writing is for. Append only.</summary>
    internal enum Opening
    {
        /// <summary>One transfer and its commit.</summary>
        Transfer = 0,

        /// <summary>A file that stays open: what was answered is kept also when its client is gone.</summary>
        Handle = 1,

        /// <summary>The same, but only what the client itself syncs or closes is kept.</summary>
        HandleAllOrNothing = 2,

        /// <summary>One transfer that names files, whose bytes the data servers put together.</summary>
        Join = 3,
    }

    // queries

    /// <summary>Wants to read a file. Answered <see cref="Redirect"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record OpenRead(Head Head, string Path) : ILook, IPathRequest
    {
        /// <summary>Replicas not to be sent to, ENETUNREACH if no other is there: EOS's `eos.excludefsid`.</summary>
        public ImmutableArray<FsId> Excluded { get; init; } = [];

        /// <summary>As of <see cref="OpenWrite"/>.</summary>
        public ImmutableSortedDictionary<string, string> Options { get; init; } = NoOptions;

        /// <summary>The answer has <see cref="Redirect.Entry"/>, and perhaps <see cref="Redirect.Bytes"/>.</summary>
        internal bool TakesBytes { get; init; }

        string IRequest.Command => "OpenRead";
    }

    /// <summary>
    /// One page of names after <paramref name="After"/> (empty: from the first), in ordinal UTF-8 order. Of a file:
    /// itself.
    /// </summary>
    /// <param name="Long">Fill in what sub-directories know of themselves; else only what the directory itself
    ///     knows.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record List(Head Head, string Path, string After, bool Long) : ILook, IPathRequest
    {
        string IRequest.Command => "Ls";
    }

    /// <summary>Answered <see cref="Status"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Stat(Head Head, string Path) : ILook, IPathRequest
    {
        /// <summary>The length is that of what readers get, without what was answered to open writers.</summary>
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

    // replies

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
        /// <summary>The filesystems of the transfer; the first is the one at the other end.</summary>
        public ImmutableArray<FsId> Locations { get; init; } = [];

        /// <summary>
        /// What of the file's layout can't be kept with the filesystems that there are; empty: all is.
        /// </summary>
        public string Warning { get; init; } = "";

        /// <summary>The keys of which the data port shows one by TLS. None: it is reached in the clear.</summary>
        internal KeyPins ServerKeys { get; init; } = new("");

        /// <summary>For an append: the file's <see cref="AppendMarks"/>.</summary>
        internal string Appends { get; init; } = "";

        /// <summary>
        /// A place of an upload has stopped taking files while the directory was asked. Another open gets other places.
        /// </summary>
        internal bool IsOutdated { get; init; }

        /// <summary>The file to read, if that was asked for.</summary>
        internal Entry? Entry { get; init; }

        /// <summary>All of a small file that lies on the gateway's node, if that was asked for; else empty.</summary>
        internal ReadOnlyMemory<byte> Bytes { get; init; }

        /// <summary>The stored content type of the file to read; empty: it has none.</summary>
        internal string ContentType { get; init; } = "";

        /// <summary>The stored content encoding of the file to read; empty: it has none.</summary>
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
    /// Entries in name order. <paramref name="More"/>: ask again with the last name. An empty page without more is the
    /// end.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Listing(OpId Op, ImmutableArray<Entry> Entries, bool More) : IFinal;

    /// <summary>Carries the entry that was found at a path.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Status(OpId Op, string Path, Entry Entry) : IFinal
    {
        /// <summary>The path without links, if the stored state was asked for; else empty.</summary>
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
        /// <summary>Filesystems that were told to delete the file and have not said that they have.</summary>
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        /// <summary>Places whose copies were found missing or broken, and are not repaired yet.</summary>
        public ImmutableArray<FsId> Damaged { get; init; } = [];

        /// <summary>Places that do not serve now.</summary>
        public ImmutableArray<FsId> Absent { get; init; } = [];

        /// <summary>Places that an administrator has given up.</summary>
        public ImmutableArray<FsId> Dead { get; init; } = [];

        /// <summary>The number of places that have a copy to read.</summary>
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
        /// <summary>Of the whole tree below; late by some seconds.</summary>
        public TreeCounts Tree { get; init; }
    }

    // values

    /// <summary>Specifies the type of a directory entry. New values may only be appended.</summary>
    public enum EntryKind
    {
        File = 1,
        Directory = 2,

        /// <summary>A symbolic link.</summary>
        Link = 3,
    }
}
