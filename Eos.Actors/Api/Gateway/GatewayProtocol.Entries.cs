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
    public sealed record MakeLink(Head Head, string Path, string Target, bool Replace) : IRequest
    {
        /// <summary>Whether the target is stored verbatim even if it has the form of an id.</summary>
        internal bool IsLiteral { get; init; }

        string IRequest.Command => "Symlink";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", Path), ("target", Target)];
    }

    /// <summary>Sets a file's time to now, or creates the file, empty and without replicas.</summary>
    /// <param name="Placed">Whether a new file gets the directory's layout instead of a plain one.</param>
    /// <param name="Truncate">Whether to discard the contents of an existing file.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record TouchFile(Head Head, string Path, bool Placed, bool Truncate) : IPathRequest
    {
        /// <summary>The mode of a file that must be new (else EEXIST), or null if the file may exist.</summary>
        internal uint? NewMode { get; init; }

        internal SpecialFile Special { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }

        /// <summary>Whether to return the new file's <see cref="Status"/>, or EEXIST if it was replaced.</summary>
        internal bool WantsStatus { get; init; }

        /// <summary>The rights to open the new file with. Returns <see cref="HoldProtocol.FileHeld"/>.</summary>
        internal MountProtocol.Rights Opens { get; init; }

        string IRequest.Command => "Touch";
    }

    /// <summary>
    /// Moves a file to another directory under the same name and leaves a symbolic link to it. Fails with EINVAL if the
    /// file is already in that directory.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RenameWithLink(Head Head, string Path, string Target) : IRequest
    {
        string IRequest.Command => "RenameWithSymlink";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", Path), ("target", Target)];
    }

    /// <summary>Records whether a filesystem holds a file, without moving any data. Root only.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record TagPlace(Head Head, string Path, FsId Fs, PlaceTag Tag) : IPathRequest
    {
        string IRequest.Command => "Tag";
    }

    /// <summary>Describes a directory entry with the details that `ls -l` shows.</summary>
    /// <param name="Id">The file id or directory id, depending on <paramref name="Kind"/>.</param>
    /// <param name="Size">The size of a file, or the total size of all files below a directory, in bytes.</param>
    /// <param name="Replicas">The number of locations of a file, or 1 for a directory.</param>
    public sealed record Entry(
        string Name,
        EntryKind Kind,
        ulong Id,
        EntryAttributes Attributes,
        ulong Size,
        uint Replicas,
        Checksum Checksum
    )
    {
        /// <summary>The target of a symbolic link, or empty for other entries.</summary>
        public string Target { get; init; } = "";

        /// <summary>The layout of an erasure-coded file, or 0 for other entries.</summary>
        public LayoutId Layout { get; init; }

        /// <summary>Whether the file has a copy on tape.</summary>
        public bool IsOnTape { get; init; }

        /// <inheritdoc cref="FileRecord.Origin"/>
        internal FileId Origin { get; init; }

        /// <summary>The number of other hard links of a file, or of subdirectories of a directory.</summary>
        internal ulong OtherLinks { get; init; }

        /// <summary>Whether the file has links in other directories and can change without this directory.</summary>
        internal bool IsSpread { get; init; }

        /// <summary>The id of the directory that stores a file with <see cref="IsSpread"/>, or 0 if unknown.</summary>
        internal ulong Home { get; init; }

        /// <summary>The directories that decide on access to such a file or to a share, if that was checked.</summary>
        internal ImmutableArray<ulong> AccessPath { get; init; } = [];

        /// <summary>Whether a mount must open the file before it serves cached data.</summary>
        internal bool NeedsOpen { get; init; }

        /// <summary>Whether a mount may have buffered writes, which the size and checksum do not include.</summary>
        internal bool IsDelegated { get; init; }

        /// <summary>Whether the entry has the mark of <see cref="PrivateEntries.InheritedKey"/>.</summary>
        internal bool IsModeInherited { get; init; }

        /// <summary>Whether this is a directory of a team.</summary>
        internal bool IsOfTeam { get; init; }

        /// <inheritdoc cref="Api.Holes"/>
        internal string Holes { get; init; } = "";

        /// <inheritdoc cref="FileRecord.Accessed"/>
        internal Instant Accessed { get; init; }

        internal SpecialFile Special { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }
    }

    /// <param name="Mode">The permission bits (07777).</param>
    /// <param name="Extended">Whether the entry has extended attributes.</param>
    public readonly record struct EntryAttributes(uint Mode, Owner Owner, Times Times, bool Extended);
}

/// <summary>Serializes the requests for links, empty files and file locations.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GatewayEntryWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<MakeLink>(
                "gw.link",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.Target);
                    w.Flag(4, m.Replace);
                    w.Flag(5, m.IsLiteral);
                },
                r => new MakeLink(GatewayWire.HeadOf(r), r.Text(2), r.Text(3), r.Flag(4)) { IsLiteral = r.Flag(5) }
            ),
            GatewayWire.Request<TouchFile>(
                "gw.touch",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Flag(3, m.Placed);
                    w.Flag(4, m.Truncate);
                    w.Optional(30, m.NewMode);
                    w.UInt(31, m.Special.Type);
                    w.UInt(32, m.Special.Device);
                    w.UInt(40, m.SetIds);
                    w.Flag(41, m.WantsStatus);
                    w.UInt(42, (ulong)m.Opens);
                },
                r => new TouchFile(GatewayWire.HeadOf(r), r.Text(2), r.Flag(3), r.Flag(4))
                {
                    NewMode = (uint?)r.Optional(30),
                    Special = new SpecialFile(r.UInt32(31), r.UInt32(32)),
                    SetIds = r.UInt32(40),
                    WantsStatus = r.Flag(41),
                    Opens = (MountProtocol.Rights)r.UInt(42),
                }
            ),
            GatewayWire.Request<RenameWithLink>(
                "gw.rename-with-link",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.Target);
                },
                r => new RenameWithLink(GatewayWire.HeadOf(r), r.Text(2), r.Text(3))
            ),
            GatewayWire.Request<TagPlace>(
                "gw.tag",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Fs.Value);
                    w.UInt(4, (ulong)m.Tag);
                },
                r => new TagPlace(GatewayWire.HeadOf(r), r.Text(2), new FsId(r.UInt32(3)), (PlaceTag)r.UInt(4))
            ),
        ];
}
