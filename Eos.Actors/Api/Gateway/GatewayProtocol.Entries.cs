using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

// Requests for symbolic links, empty files and the recorded locations of a file.
public static partial class GatewayProtocol
{
    /// <summary>Creates a symbolic link. EEXIST if the name is taken and <c>Replace</c> is not set.</summary>
    /// <param name="Target">
    /// An absolute path or a path relative to the link, which need not exist, or the id of an existing file or
    /// directory.
    /// </param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.link")]
    public sealed partial record MakeLink(
        Head Head,
        [Field(2)] string Path,
        [Field(3)] string Target,
        [Field(4)] bool Replace
    ) : IRequest
    {
        /// <summary>Whether the target is stored verbatim even if it has the form of an id.</summary>
        [Field(5)]
        internal bool IsLiteral { get; init; }

        string IRequest.Command => "Symlink";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", Path), ("target", Target)];
    }

    /// <summary>Sets a file's time to now, or creates the file, empty and without replicas.</summary>
    /// <param name="Placed">Whether a new file gets the directory's layout instead of a plain one.</param>
    /// <param name="Truncate">Whether to discard the contents of an existing file.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.touch")]
    public sealed partial record TouchFile(Head Head, string Path, [Field(3)] bool Placed, [Field(4)] bool Truncate)
        : IPathRequest
    {
        /// <summary>The mode of a file that must be new (else EEXIST), or null if the file may exist.</summary>
        [Field(30)]
        internal uint? NewMode { get; init; }

        [Field(31, 32)]
        internal SpecialFile Special { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        [Field(40)]
        internal uint SetIds { get; init; }

        /// <summary>Whether to return the new file's <see cref="Status"/>, or EEXIST if it was replaced.</summary>
        [Field(41)]
        internal bool WantsStatus { get; init; }

        /// <summary>The rights to open the new file with. Returns <see cref="HoldProtocol.FileHeld"/>.</summary>
        [Field(42)]
        internal MountProtocol.Rights Opens { get; init; }

        string IRequest.Command => "Touch";
    }

    /// <summary>
    /// Moves a file to another directory under the same name and leaves a symbolic link to it. Fails with EINVAL if the
    /// file is already in that directory.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.rename-with-link")]
    public sealed partial record RenameWithLink(Head Head, [Field(2)] string Path, [Field(3)] string Target) : IRequest
    {
        string IRequest.Command => "RenameWithSymlink";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", Path), ("target", Target)];
    }

    /// <summary>Records whether a filesystem holds a file, without moving any data. Root only.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.tag")]
    public sealed partial record TagPlace(Head Head, string Path, [Field(3)] FsId Fs, [Field(4)] PlaceTag Tag)
        : IPathRequest
    {
        string IRequest.Command => "Tag";
    }

    /// <summary>Describes a directory entry with the details that `ls -l` shows.</summary>
    /// <param name="Id">The file id or directory id, depending on <paramref name="Kind"/>.</param>
    /// <param name="Size">The size of a file, or the total size of all files below a directory, in bytes.</param>
    /// <param name="Replicas">The number of locations of a file, or 1 for a directory.</param>
    [Wire("listed")]
    public sealed partial record Entry(
        [Field(1)] string Name,
        [Field(2)] EntryKind Kind,
        [Field(3)] ulong Id,
        [Field(4, 5, 6, 7)] EntryAttributes Attributes,
        [Field(8)] ulong Size,
        [Field(9)] uint Replicas,
        [Field(10)] Checksum Checksum
    )
    {
        /// <summary>The target of a symbolic link, or empty for other entries.</summary>
        [Field(11)]
        public string Target { get; init; } = "";

        /// <summary>The layout of an erasure-coded file, or 0 for other entries.</summary>
        [Field(12)]
        public LayoutId Layout { get; init; }

        /// <summary>Whether the file has a copy on tape.</summary>
        [Field(13)]
        public bool IsOnTape { get; init; }

        /// <inheritdoc cref="FileRecord.Origin"/>
        [Field(30)]
        internal FileId Origin { get; init; }

        /// <summary>The number of other hard links of a file, or of subdirectories of a directory.</summary>
        [Field(31)]
        internal ulong OtherLinks { get; init; }

        /// <summary>Whether the file has links in other directories and can change without this directory.</summary>
        [Field(41)]
        internal bool IsSpread { get; init; }

        /// <summary>The id of the directory that stores a file with <see cref="IsSpread"/>, or 0 if unknown.</summary>
        [Field(47)]
        internal ulong Home { get; init; }

        /// <summary>The directories that decide on access to such a file or to a share, if that was checked.</summary>
        [Field(48)]
        internal ImmutableArray<ulong> AccessPath { get; init; } = [];

        /// <summary>
        /// The epoch of the snapshot that shows the entry, or 0 if there is none or it is unknown. Later snapshots
        /// reuse the virtual ids of removed ones, but never an epoch.
        /// </summary>
        [Field(49)]
        internal ulong SnapshotEpoch { get; init; }

        /// <summary>Whether a mount must open the file before it serves cached data.</summary>
        [Field(43)]
        internal bool NeedsOpen { get; init; }

        /// <summary>Whether a mount may have buffered writes, which the size and checksum do not include.</summary>
        [Field(44)]
        internal bool IsDelegated { get; init; }

        /// <summary>Whether the entry has the mark of <see cref="PrivateEntries.InheritedKey"/>.</summary>
        [Field(45)]
        internal bool IsModeInherited { get; init; }

        /// <summary>The mode that listings show. An inherited one must not look private.</summary>
        internal uint ShownMode => IsModeInherited ? PrivateEntries.Shown(Attributes.Mode) : Attributes.Mode;

        /// <summary>Whether the entry is private, although the mask of its POSIX ACL hides that.</summary>
        [Field(71)]
        internal bool HasPrivateAcl { get; init; }

        /// <summary>Whether this is a directory of a team.</summary>
        [Field(46)]
        internal bool IsOfTeam { get; init; }

        /// <summary>Whether endpoints serve the storage resource report instead of this file.</summary>
        [Field(70)]
        internal bool IsReport { get; init; }

        /// <summary>Null unless a sync client has requested the entry.</summary>
        [Field(300)]
        internal SyncState? Sync { get; init; }

        /// <inheritdoc cref="Api.Holes"/>
        [Field(42)]
        internal string Holes { get; init; } = "";

        /// <inheritdoc cref="FileRecord.Accessed"/>
        [Field(32)]
        internal Instant Accessed { get; init; }

        [Field(33, 34)]
        internal SpecialFile Special { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        [Field(40)]
        internal uint SetIds { get; init; }
    }

    /// <param name="Mode">The permission bits (07777).</param>
    /// <param name="Extended">Whether the entry has extended attributes.</param>
    public readonly record struct EntryAttributes(uint Mode, Owner Owner, Times Times, bool Extended);
}

/// <summary>Lists the requests for links, empty files and file locations.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GatewayEntryWire
{
    public static IEnumerable<Manifest> Manifests =>
        [MakeLink.Manifest, TouchFile.Manifest, RenameWithLink.Manifest, TagPlace.Manifest];
}
