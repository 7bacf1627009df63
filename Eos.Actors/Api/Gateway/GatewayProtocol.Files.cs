using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Gateway;

// Requests to create, remove, rename and list files and directories.
public static partial class GatewayProtocol
{
    /// <summary>The max size of a file whose data can be sent inline with an open, in bytes.</summary>
    internal const int SmallBytes = 64 << 10;

    /// <summary>
    /// Requests the creation of a directory. If <paramref name="Mode"/> is null, the parent's mode is used. If
    /// <paramref name="Parents"/> is true, missing parents are created too, and an existing directory is not an error.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.mkdir")]
    public sealed partial record MakeDirectory(Head Head, string Path, [Field(3)] bool Parents, [Field(4)] uint? Mode)
        : IPathRequest
    {
        /// <summary>Whether missing parents get this mode too, instead of their own parent's mode.</summary>
        [Field(5)]
        internal bool IsModeForParents { get; init; }

        /// <summary>Whether to use POSIX permissions regardless of the parent.</summary>
        [Field(6)]
        internal bool IsPosix { get; init; }

        /// <summary>Whether the mode is that of a copy's source which was not made private on purpose.</summary>
        [Field(7)]
        internal bool IsModeInherited { get; init; }

        string IRequest.Command => "Mkdir";
    }

    /// <summary>Requests the removal of a file. Its name is removed immediately and its contents soon after.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.rm")]
    public sealed partial record RemoveFile(Head Head, string Path) : IPathRequest
    {
        /// <summary>Whether to bypass the recycle bin. Root only.</summary>
        [Field(12)]
        public bool IsForced { get; init; }

        /// <summary>The expected file id (else ESTALE), or null for any file. Not checked for a link.</summary>
        [Field(13, After = 15)]
        public FileId? Only { get; init; }

        /// <summary>Whether to suppress workflow events. Sudoers only.</summary>
        [Field(14)]
        internal bool SkipsWorkflows { get; init; }

        /// <summary>Whether the file is the journal of a transaction that a program on a mount is ending.</summary>
        [Field(15)]
        internal bool IsTemporary { get; init; }

        /// <summary>The <see cref="ContentTags">tag</see> that the file must have (else ESTALE), if any.</summary>
        [Field(170)]
        internal string OnlyTag { get; init; } = "";

        string IRequest.Command => "Rm";
    }

    /// <summary>Removes one empty directory.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.rmdir")]
    public sealed partial record RemoveDirectory(Head Head, string Path) : IPathRequest
    {
        /// <summary>Whether the recycle bin records the directory, for a tree removed entry by entry.</summary>
        [Field(3)]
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
    [Message("gw.rename")]
    public sealed partial record Rename(
        Head Head,
        [Field(2)] string From,
        [Field(3)] string To,
        [Field(4)] bool Overwrite
    ) : IRequest
    {
        /// <summary>Whether the target is always the new name, as in rename(2), and never a new parent.</summary>
        [Field(5)]
        internal bool IsExact { get; init; }

        /// <summary>Whether to only check that the entry could be moved if the new name were free.</summary>
        [Field(6)]
        internal bool IsTrial { get; init; }

        /// <summary>Whether to swap two existing entries.</summary>
        [Field(7)]
        internal bool IsExchange { get; init; }

        /// <summary>What to do if the move gives the entry new readers.</summary>
        [Field(8)]
        internal NewReaderPolicy NewReaders { get; init; }

        string IRequest.Command => "Rename";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", From), ("target", To)];
    }

    /// <summary>
    /// Lists one page of the names after <paramref name="After"/> (empty for the first page), in ordinal UTF-8 order.
    /// For a file, lists the file itself.
    /// </summary>
    /// <param name="Long">Whether to query each subdirectory for details that the parent does not store.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.list")]
    public sealed partial record List(Head Head, string Path, [Field(3)] string After, [Field(4)] bool Long)
        : ILook,
            IPathRequest
    {
        /// <summary>Whether sizes include the writes that mounts have buffered. Mounts do not set it.</summary>
        [Field(5)]
        internal bool FlushesMounts { get; init; }

        string IRequest.Command => "Ls";
    }

    /// <summary>Requests the basic metadata of an entry. The response is <see cref="Status"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.stat")]
    public sealed partial record Stat(Head Head, string Path) : ILook, IPathRequest
    {
        /// <summary>Whether to report the size that readers get, without open writers' uncommitted data.</summary>
        [Field(3)]
        internal bool IsOfStored { get; init; }

        /// <summary>Whether to report <see cref="Status.IsProtectedLink"/>. Needs <see cref="IsOfStored"/>.</summary>
        [Field(4)]
        internal bool ChecksLink { get; init; }

        string IRequest.Command => "Stat";
    }

    /// <summary>
    /// Requests the metadata of an entry without following a symbolic link. The response is a
    /// <see cref="FileInformation"/> or a <see cref="DirectoryInformation"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.inform")]
    public sealed partial record Inform(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "FileInfo";
    }

    /// <summary>
    /// Carries one page of entries in name order. If <paramref name="More"/> is true, request the next page with the
    /// last name. Otherwise the listing is complete.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.listing")]
    public sealed partial record Listing(OpId Op, [Field(2)] ImmutableArray<Entry> Entries, [Field(3)] bool More)
        : IFinal;

    /// <summary>Carries the entry that was found at a path.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.status")]
    public sealed partial record Status(OpId Op, [Field(2)] string Path, [Field(3)] Entry Entry) : IFinal
    {
        /// <summary>The path with links resolved if the stored state was requested; otherwise empty.</summary>
        [Field(4)]
        internal string RealPath { get; init; } = "";

        /// <summary>Whether the path is a hard link whose file only the directories of its home keep closed.</summary>
        [Field(5)]
        internal bool IsProtectedLink { get; init; }
    }

    /// <summary>Carries the metadata of a file and the state of the filesystems that store it.</summary>
    /// <param name="Path">The path of the file, or the last name of a detached file.</param>
    /// <param name="Parent">
    /// The parent directory, or 0 if the file is detached: removed and awaiting the deletion of its replicas.
    /// </param>
    /// <param name="Replicas">One element for each location that is known to the view.</param>
    [Message("gw.r.file")]
    public sealed partial record FileInformation(
        OpId Op,
        [Field(2)] string Path,
        [Field(3)] DirectoryId Parent,
        [Field(4)] FileRecord File,
        [Field(5)] ImmutableArray<FsView> Replicas
    ) : IFinal
    {
        /// <summary>The filesystems that were ordered to delete the file and have not confirmed it yet.</summary>
        [Field(6)]
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        /// <summary>The locations whose copies were found missing or damaged and are not repaired yet.</summary>
        [Field(7)]
        public ImmutableArray<FsId> Damaged { get; init; } = [];

        /// <summary>The locations that are currently unavailable.</summary>
        [Field(8)]
        public ImmutableArray<FsId> Absent { get; init; } = [];

        /// <summary>The locations that an administrator has declared lost.</summary>
        [Field(9)]
        public ImmutableArray<FsId> Dead { get; init; } = [];

        /// <summary>Whether a client has the file open for writing, so that its replicas may be ahead of it.</summary>
        [Field(10)]
        internal bool IsBeingWritten { get; init; }

        /// <summary>The number of copies that the file wants and can get, or 0 from an older node.</summary>
        [Field(11)]
        internal int WantedCopies { get; init; }

        /// <summary>The number of locations that have a readable copy.</summary>
        public int GoodCopies => File.Content.Locations.Length - Damaged.Length - Absent.Length - Dead.Length;

        public bool IsDetached => Parent == default;
    }

    /// <summary>Carries the metadata of a directory and the totals of its direct entries.</summary>
    /// <param name="Files">The number of files directly in the directory.</param>
    /// <param name="Directories">The number of direct subdirectories.</param>
    /// <param name="Bytes">The total size of the files directly in the directory.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.directory")]
    public sealed partial record DirectoryInformation(
        OpId Op,
        [Field(2)] string Path,
        [Field(3)] DirectoryRecord Directory,
        [Field(4)] ulong Files,
        [Field(5)] ulong Directories,
        [Field(6)] ulong Bytes
    ) : IFinal
    {
        /// <summary>The totals of the whole tree below the directory, which lag by a few seconds.</summary>
        [Field(7)]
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
