using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Defines the commands and events for hard links. See <see cref="HardLinkRules"/>.</summary>
internal static partial class HardLinkProtocol
{
    /// <summary>The file ids allocated for a new hard link.</summary>
    /// <param name="Link">The id of the new link.</param>
    /// <param name="First">The id of the link that takes over the file's name if it had only one.</param>
    public readonly record struct NewLinks(FileId Link, FileId First);

    /// <summary>Creates a hard link to a file in the same directory.</summary>
    [Message("dir.add-name")]
    public sealed partial record AddName(
        DirectoryId Directory,
        Call Call,
        [Field(3)] string From,
        [Field(4)] string To,
        [Field(5, 6)] NewLinks Numbers
    ) : ICommand
    {
        /// <inheritdoc cref="Api.MountProtocol.MakeHardLink.Creator"/>
        [Field(8)]
        internal string Creator { get; init; } = "";

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [From, To];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => HardLinkRules.Link(directory, this, facts);
    }

    /// <summary>Like <see cref="CommitMove"/>, but the file stays and a new link goes to the target.</summary>
    [Message("dir.commit-link")]
    public sealed partial record CommitLink(
        DirectoryId Directory,
        Call Call,
        [Field(3)] string Name,
        [Field(7)] DirectoryId Target,
        [Field(4)] string NewName,
        [Field(5, 6)] NewLinks Numbers
    ) : IMove
    {
        /// <inheritdoc cref="Api.MountProtocol.MakeHardLink.Creator"/>
        [Field(8)]
        internal string Creator { get; init; } = "";

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            HardLinkRules.CommitLink(directory, this, facts);
    }

    /// <summary>Registers a link by name once its target has moved into this directory, else ENOENT.</summary>
    [Message("dir.claim-name")]
    public sealed partial record ClaimName(DirectoryId Directory, Call Call, string Name) : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => LinkCounts.Claim(directory, this, facts);
    }

    /// <summary>Reports a remote link's removal. Gets <see cref="Unknown"/> if the target is missing.</summary>
    [Message("dir.forget-link")]
    public sealed partial record ForgetLink(DirectoryId Directory, Call Call, string Name, [Field(4)] FileId Link)
        : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => LinkCounts.Forget(directory, this, facts);
    }

    /// <summary>Reports that the target of a link here has changed. See <see cref="LinkNotices"/>.</summary>
    [Message("dir.note-link-change")]
    public sealed partial record NoteLinkChange(DirectoryId Directory, Call Call) : ICommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            Decision.Accept(new LinkChangeNoted(this.StampAt(facts)), this.Done());
    }

    /// <summary>Counts the change of a link's target as a change of this directory.</summary>
    [Message("dir.e.link-change-noted")]
    public sealed partial record LinkChangeNoted(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => ChangeCountRules.Increment(directory);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Records the change of a file that has links elsewhere. The notice waits in the outbox.</summary>
    [Message("dir.e.link-notice-queued")]
    public sealed partial record LinkNoticeQueued(Stamp Stamp, [Field(2)] Handover Notice) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => LinkNotices.Apply(directory, Notice);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Records that a file got a hidden name and a link took its old one, invisibly to clients.</summary>
    [Message("dir.e.file-hidden")]
    public sealed partial record FileHidden(Stamp Stamp, [Field(2)] string Name, [Field(3)] FileRecord Link)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithRenamed(new EntryRenamed(Stamp, Name, Link.Link)).WithFile(Name, Link);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name, Link.Link);
    }

    /// <summary>Records that a new link is moving to the directory that has reserved its name.</summary>
    [Message("dir.e.link-sent")]
    public sealed partial record LinkSent(
        Stamp Stamp,
        [Field(2)] DirectoryId Target,
        [Field(3)] string NewName,
        [Field(4)] FileRecord Link
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithMove(
                new MoveOutcome(Stamp.Op, new FileEntry(NewName, Link), Target, NewName, HasRows: true, Errno.None, "")
            );

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Moves = [Stamp.Op] };
    }

    /// <summary>Records the removal of a link to a file elsewhere. The notice waits in the outbox.</summary>
    [Message("dir.e.link-lost")]
    public sealed partial record LinkLost(Stamp Stamp, [Field(2)] Handover Notice) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOutboxEntry(Notice);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Records a hidden file's links. It replaces a sole local link, or is removed if none remain.</summary>
    [Message("dir.e.names-counted")]
    public sealed partial record NamesCounted(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3, As = nameof(CallerWire.NameShape))] ImmutableArray<string> Here,
        [Field(4)] ImmutableArray<FileId> Away
    ) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => LinkCounts.Apply(directory, this);

        Touched IEvent.TouchedIn(DirectoryState before) =>
            this is { Here: [var last], Away: [] } ? Touched.Entries(Name, last) : Touched.Entries(Name);
    }
}
