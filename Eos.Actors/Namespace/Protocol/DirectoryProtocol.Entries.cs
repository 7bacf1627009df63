using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

// Entries that are created without an upload (symbolic links and empty files), access times, and administrative changes
// to a file's locations and layout.
public static partial class DirectoryProtocol
{
    // Commands.

    /// <summary>Creates a symbolic link. If <c>Replace</c> is set, it replaces a file or link of that name.</summary>
    /// <param name="Target">A relative or absolute path, which need not exist.</param>
    [Message("dir.make-link")]
    public sealed partial record MakeLink(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] FileId File,
        [Field(5)] string Target,
        [Field(6)] bool Replace
    ) : IFileCommand
    {
        /// <inheritdoc cref="OpenPlan.Bucket"/>
        [Field(7)]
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
    [Message("dir.touch")]
    public sealed partial record TouchFile(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] FileId File,
        [Field(5)] LayoutId Layout,
        [Field(6)] bool Truncate
    ) : IFileCommand
    {
        /// <summary>The attributes of a new file. They are not validated, because only gateways set them.</summary>
        [Field(7)]
        internal ImmutableSortedDictionary<string, string> Attributes { get; init; } =
            Gateway.GatewayProtocol.NoOptions;

        /// <inheritdoc cref="Gateway.GatewayProtocol.TouchFile.NewMode"/>
        [Field(30)]
        internal uint? NewMode { get; init; }

        [Field(31, 32)]
        internal SpecialFile Special { get; init; }

        /// <inheritdoc cref="OpenPlan.Bucket"/>
        [Field(42)]
        internal BucketRules? Bucket { get; init; }

        /// <inheritdoc cref="OpenFile.MustExist"/>
        [Field(41)]
        internal bool MustExist { get; init; }

        /// <inheritdoc cref="Api.SetIds"/>
        [Field(40)]
        internal uint SetIds { get; init; }

        /// <summary>Whether the caller's mount gets a delegation for a new file.</summary>
        [Field(43)]
        internal bool Delegates { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.TouchFile(directory, this, facts);
    }

    /// <summary>Registers or unregisters a location of a file without moving data. Root only.</summary>
    [Message("dir.tag-place")]
    public sealed partial record TagPlace(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] FsId Fs,
        [Field(5)] PlaceTag Tag
    ) : IFileCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.TagPlace(directory, this, facts);
    }

    /// <summary>Changes a file's layout without moving data; <c>file adjustreplica</c> does that. Root only.</summary>
    /// <param name="File">The id of the file that the caller looked up.</param>
    [Message("dir.set-layout")]
    public sealed partial record SetLayout(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] FileId File,
        [Field(5)] LayoutId Layout
    ) : INamedCommand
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
    [Message("dir.note-access")]
    public sealed partial record NoteAccess(
        DirectoryId Directory,
        [Field(2)] OpId Op,
        [Field(3)] string Name,
        [Field(4)] FileId File,
        [Field(5)] TimeSpan Resolution
    ) : IForDirectory;

    // Replies.

    /// <summary>Indicates that the name is a link. Nothing changed, and the sender must follow the link.</summary>
    [Message("dir.link-met")]
    public sealed partial record LinkMet(DirectoryId Directory, OpId Op, [Field(3)] string Target) : IReply
    {
        [Field(4)]
        internal bool IsHard { get; init; }

        internal static LinkMet Of(ICommand c, FileRecord link) =>
            new(c.Directory, c.Call.Op, link.Link) { IsHard = link.IsHardLink };
    }

    // Events.

    /// <summary>Records that a file record, such as a link or an empty file, was stored under a name.</summary>
    [Message("dir.e.file-made")]
    public sealed partial record FileMade(Stamp Stamp, [Field(2)] string Name, [Field(3)] FileRecord File) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithFile(Name, File).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    [Message("dir.e.file-touched")]
    public sealed partial record FileTouched(Stamp Stamp, [Field(2)] string Name, [Field(3)] bool Truncated)
        : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithTouched(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    [Message("dir.e.place-tagged")]
    public sealed partial record PlaceTagged(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] FileId File,
        [Field(4)] FsId Fs,
        [Field(5)] PlaceTag Tag
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithLocationTag(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    /// <summary>Records that a file's size and checksum were set to those of a replica.</summary>
    [Message("dir.e.content-corrected")]
    public sealed partial record ContentCorrected(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] FileId File,
        [Field(4)] ulong Size,
        [Field(5)] Checksum Checksum
    ) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithContent(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    [Message("dir.e.layout-changed")]
    public sealed partial record LayoutChanged(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] FileId File,
        [Field(4)] LayoutId Layout
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithLayout(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    [Message("dir.e.file-accessed")]
    public sealed partial record FileAccessed(Stamp Stamp, [Field(2)] string Name, [Field(3)] FileId File)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAccess(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }
}

/// <summary>Lists the messages and events for links, empty files, access times and layouts.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntryWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            MakeLink.Manifest,
            TouchFile.Manifest,
            TagPlace.Manifest,
            SetLayout.Manifest,
            NoteAccess.Manifest,
            LinkMet.Manifest,
            FileMade.Manifest,
            FileTouched.Manifest,
            FileAccessed.Manifest,
            LayoutChanged.Manifest,
            ContentCorrected.Manifest,
            PlaceTagged.Manifest,
        ];
}
