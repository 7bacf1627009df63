using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

// Entries that are created without an upload (symbolic links and empty files), access times, and administrative changes
// to a file's locations and layout.
public static partial class DirectoryProtocol
{
    // Commands.

    /// <summary>Creates a symbolic link. If <c>Replace</c> is set, it replaces a file or link of that name.</summary>
    /// <param name="Target">A relative or absolute path, which need not exist.</param>
    public sealed record MakeLink(
        DirectoryId Directory,
        Call Call,
        string Name,
        FileId File,
        string Target,
        bool Replace
    ) : IFileCommand
    {
        /// <inheritdoc cref="OpenPlan.Bucket"/>
        internal BucketRules? Bucket { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.MakeLink(directory, this, facts);
    }

    /// <summary>
    /// Sets a file's time to now, or creates an empty file. The reply is <see cref="LinkMet"/> for a symbolic link.
    /// </summary>
    /// <param name="File">The id for a new file.</param>
    /// <param name="Layout">The layout for a new file.</param>
    /// <param name="Truncate">Whether to discard the file's contents.</param>
    public sealed record TouchFile(
        DirectoryId Directory,
        Call Call,
        string Name,
        FileId File,
        LayoutId Layout,
        bool Truncate
    ) : IFileCommand
    {
        /// <summary>The attributes of a new file. They are not validated, because only gateways set them.</summary>
        internal ImmutableSortedDictionary<string, string> Attributes { get; init; } =
            Gateway.GatewayProtocol.NoOptions;

        /// <inheritdoc cref="Gateway.GatewayProtocol.TouchFile.NewMode"/>
        internal uint? NewMode { get; init; }

        internal SpecialFile Special { get; init; }

        /// <inheritdoc cref="OpenPlan.Bucket"/>
        internal BucketRules? Bucket { get; init; }

        /// <inheritdoc cref="OpenFile.MustExist"/>
        internal bool MustExist { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }

        /// <summary>Whether the caller's mount gets a delegation for a new file.</summary>
        internal bool Delegates { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.TouchFile(directory, this, facts);
    }

    /// <summary>Registers or unregisters a location of a file without moving data. Root only.</summary>
    public sealed record TagPlace(DirectoryId Directory, Call Call, string Name, FsId Fs, PlaceTag Tag) : IFileCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.TagPlace(directory, this, facts);
    }

    /// <summary>Changes a file's layout without moving data; <c>file adjustreplica</c> does that. Root only.</summary>
    /// <param name="File">The id of the file that the caller looked up.</param>
    public sealed record SetLayout(DirectoryId Directory, Call Call, string Name, FileId File, LayoutId Layout)
        : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            ReplicaRules.SetLayout(directory, this, facts);
    }

    /// <summary>
    /// Reports a read, so that a stale access time is updated. The message has no reply, may be lost, and is ignored if
    /// the file was renamed.
    /// </summary>
    /// <param name="Resolution">The min age at which the access time is updated.</param>
    public sealed record NoteAccess(DirectoryId Directory, OpId Op, string Name, FileId File, TimeSpan Resolution)
        : IForDirectory;

    // Replies.

    /// <summary>Indicates that the name is a link. Nothing changed, and the sender must follow the link.</summary>
    public sealed record LinkMet(DirectoryId Directory, OpId Op, string Target) : IReply
    {
        internal bool IsHard { get; init; }

        internal static LinkMet Of(ICommand c, FileRecord link) =>
            new(c.Directory, c.Call.Op, link.Link) { IsHard = link.IsHardLink };
    }

    // Events.

    /// <summary>Records that a file record, such as a link or an empty file, was stored under a name.</summary>
    public sealed record FileMade(Stamp Stamp, string Name, FileRecord File) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithFile(Name, File).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    public sealed record FileTouched(Stamp Stamp, string Name, bool Truncated) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithTouched(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    public sealed record PlaceTagged(Stamp Stamp, string Name, FileId File, FsId Fs, PlaceTag Tag) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithLocationTag(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    /// <summary>Records that a file's size and checksum were set to those of a replica.</summary>
    public sealed record ContentCorrected(Stamp Stamp, string Name, FileId File, ulong Size, Checksum Checksum)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithContent(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    public sealed record LayoutChanged(Stamp Stamp, string Name, FileId File, LayoutId Layout) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithLayout(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    public sealed record FileAccessed(Stamp Stamp, string Name, FileId File) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAccess(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }
}

/// <summary>Serializes the messages and events for links, empty files, access times and layouts.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntryWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            Command<MakeLink>(
                "dir.make-link",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.File.Value);
                    w.Text(5, m.Target);
                    w.Flag(6, m.Replace);
                    w.Part(7, BucketRules.Codec, m.Bucket);
                },
                r => new MakeLink(To(r), CallOf(r), r.Text(3), new FileId(r.UInt(4)), r.Text(5), r.Flag(6))
                {
                    Bucket = r.OptionalPart(7, BucketRules.Codec),
                }
            ),
            Command<TouchFile>(
                "dir.touch",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.File.Value);
                    w.UInt(5, m.Layout.Value);
                    w.Flag(6, m.Truncate);
                    w.Map(7, m.Attributes);
                    w.Optional(30, m.NewMode);
                    w.UInt(31, m.Special.Type);
                    w.UInt(32, m.Special.Device);
                    w.UInt(40, m.SetIds);
                    w.Flag(41, m.MustExist);
                    w.Part(42, BucketRules.Codec, m.Bucket);
                    w.Flag(43, m.Delegates);
                },
                r => new TouchFile(
                    To(r),
                    CallOf(r),
                    r.Text(3),
                    new FileId(r.UInt(4)),
                    new LayoutId(r.UInt32(5)),
                    r.Flag(6)
                )
                {
                    Attributes = r.Map(7),
                    NewMode = (uint?)r.Optional(30),
                    Special = new SpecialFile(r.UInt32(31), r.UInt32(32)),
                    SetIds = r.UInt32(40),
                    MustExist = r.Flag(41),
                    Bucket = r.OptionalPart(42, BucketRules.Codec),
                    Delegates = r.Flag(43),
                }
            ),
            Command<TagPlace>(
                "dir.tag-place",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.Fs.Value);
                    w.UInt(5, (ulong)m.Tag);
                },
                r => new TagPlace(To(r), CallOf(r), r.Text(3), new FsId(r.UInt32(4)), (PlaceTag)r.UInt(5))
            ),
            Command<SetLayout>(
                "dir.set-layout",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.File.Value);
                    w.UInt(5, m.Layout.Value);
                },
                r => new SetLayout(To(r), CallOf(r), r.Text(3), new FileId(r.UInt(4)), new LayoutId(r.UInt32(5)))
            ),
            Manifest.Create<NoteAccess>(
                "dir.note-access",
                (m, w) =>
                {
                    w.UInt(1, m.Directory.Value);
                    w.Value(2, KernelShapes.Op, m.Op);
                    w.Text(3, m.Name);
                    w.UInt(4, m.File.Value);
                    w.Span(5, m.Resolution);
                },
                r => new NoteAccess(To(r), OpOf(r), r.Text(3), new FileId(r.UInt(4)), r.Span(5))
            ),
            Reply<LinkMet>(
                "dir.link-met",
                (m, w) =>
                {
                    w.Text(3, m.Target);
                    w.Flag(4, m.IsHard);
                },
                r => new LinkMet(To(r), OpOf(r), r.Text(3)) { IsHard = r.Flag(4) }
            ),
            Event<FileMade>(
                "dir.e.file-made",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.Part(3, RecordShapes.File, m.File);
                },
                r => new FileMade(At(r), r.Text(2), r.Part(3, RecordShapes.File))
            ),
            Event<FileTouched>(
                "dir.e.file-touched",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.Flag(3, m.Truncated);
                },
                r => new FileTouched(At(r), r.Text(2), r.Flag(3))
            ),
            Event<FileAccessed>(
                "dir.e.file-accessed",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.UInt(3, m.File.Value);
                },
                r => new FileAccessed(At(r), r.Text(2), new FileId(r.UInt(3)))
            ),
            Event<LayoutChanged>(
                "dir.e.layout-changed",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.UInt(3, m.File.Value);
                    w.UInt(4, m.Layout.Value);
                },
                r => new LayoutChanged(At(r), r.Text(2), new FileId(r.UInt(3)), new LayoutId(r.UInt32(4)))
            ),
            Event<ContentCorrected>(
                "dir.e.content-corrected",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.UInt(3, m.File.Value);
                    w.UInt(4, m.Size);
                    w.Part(5, KernelShapes.Sum, m.Checksum);
                },
                r => new ContentCorrected(
                    At(r),
                    r.Text(2),
                    new FileId(r.UInt(3)),
                    r.UInt(4),
                    r.Part(5, KernelShapes.Sum)
                )
            ),
            Event<PlaceTagged>(
                "dir.e.place-tagged",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.UInt(3, m.File.Value);
                    w.UInt(4, m.Fs.Value);
                    w.UInt(5, (ulong)m.Tag);
                },
                r => new PlaceTagged(
                    At(r),
                    r.Text(2),
                    new FileId(r.UInt(3)),
                    new FsId(r.UInt32(4)),
                    (PlaceTag)r.UInt(5)
                )
            ),
        ];
}
