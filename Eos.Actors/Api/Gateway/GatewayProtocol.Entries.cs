using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

// Symbolic links, empty files, and what is said of a file's places.
public static partial class GatewayProtocol
{
    /// <summary>
    /// Makes a symbolic link. <paramref name="Replace"/>: in place of a file or link of that name, else EEXIST.
    /// </summary>
    /// <param name="Target">A path, absolute or relative to the link, that need not be there; or the number of a
    ///     file or directory that is there.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record MakeLink(Head Head, string Path, string Target, bool Replace) : IRequest
    {
        /// <summary>The target is stored as it is, even if it looks like a number.</summary>
        internal bool IsLiteral { get; init; }

        string IRequest.Command => "Symlink";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", Path), ("target", Target)];
    }

    /// <summary>Gives a file the present time; one that is not there is made, empty and without replicas.</summary>
    /// <param name="Placed">A new file has the layout that the directory's files have; else a plain one.</param>
    /// <param name="Truncate">Its bytes go.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record TouchFile(Head Head, string Path, bool Placed, bool Truncate) : IPathRequest
    {
        /// <summary>The file must be new (EEXIST), and gets these permission bits; null: it may be there.</summary>
        internal uint? NewMode { get; init; }

        internal SpecialFile Special { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }

        /// <summary>The new file is answered as <see cref="Status"/>; EEXIST if another has its name by then.</summary>
        internal bool WantsStatus { get; init; }

        /// <summary>
        /// A mount opens the new file with these rights, and is answered <see cref="HoldProtocol.FileHeld"/> instead.
        /// </summary>
        internal MountProtocol.Rights Opens { get; init; }

        string IRequest.Command => "Touch";
    }

    /// <summary>
    /// Moves a file into another directory, under its name, and leaves a symbolic link to it. EINVAL: it is in that
    /// directory.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RenameWithLink(Head Head, string Path, string Target) : IRequest
    {
        string IRequest.Command => "RenameWithSymlink";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("path", Path), ("target", Target)];
    }

    /// <summary>Says that a filesystem has a file or does not; no byte is moved. Root only.</summary>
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
        /// <summary>Where a symbolic link points; empty for all else.</summary>
        public string Target { get; init; } = "";

        /// <summary>Of an erasure-coded file; 0 for all else.</summary>
        public LayoutId Layout { get; init; }

        /// <summary>A tape has a copy of the file.</summary>
        public bool IsOnTape { get; init; }

        /// <inheritdoc cref="FileRecord.Origin"/>
        internal FileId Origin { get; init; }

        /// <summary>Of a file: its names beside this one. Of a directory: its sub-directories.</summary>
        internal ulong OtherLinks { get; init; }

        /// <summary>It has names in several directories, so it may change while this one does not.</summary>
        internal bool IsSpread { get; init; }

        /// <summary>For a mount: cached bytes may not be read without an open of the file.</summary>
        internal bool NeedsOpen { get; init; }

        /// <inheritdoc cref="Api.Holes"/>
        internal string Holes { get; init; } = "";

        /// <inheritdoc cref="FileRecord.Accessed"/>
        internal Instant Accessed { get; init; }

        internal SpecialFile Special { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }
    }

    /// <param name="Mode">Permission bits (07777).</param>
    /// <param name="Extended">It has extended attributes.</param>
    public readonly record struct EntryAttributes(uint Mode, Owner Owner, Times Times, bool Extended);
}

/// <summary>The bytes of requests for links, empty files and places.</summary>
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
