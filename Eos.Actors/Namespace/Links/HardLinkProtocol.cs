using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>Defines the commands and events for hard links. See <see cref="HardLinkRules"/>.</summary>
internal static class HardLinkProtocol
{
    /// <summary>The file ids allocated for a new hard link.</summary>
    /// <param name="Link">The id of the new link.</param>
    /// <param name="First">The id of the link that takes over the file's name if it had only one.</param>
    public readonly record struct NewLinks(FileId Link, FileId First);

    /// <summary>Creates a hard link to a file in the same directory.</summary>
    public sealed record AddName(DirectoryId Directory, Call Call, string From, string To, NewLinks Numbers) : ICommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [From, To];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => HardLinkRules.Link(directory, this, facts);
    }

    /// <summary>Like <see cref="CommitMove"/>, but the file stays and a new link goes to the target.</summary>
    public sealed record CommitLink(
        DirectoryId Directory,
        Call Call,
        string Name,
        DirectoryId Target,
        string NewName,
        NewLinks Numbers
    ) : IMove
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            HardLinkRules.CommitLink(directory, this, facts);
    }

    /// <summary>Registers a link by name once its target has moved into this directory, else ENOENT.</summary>
    public sealed record ClaimName(DirectoryId Directory, Call Call, string Name) : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => LinkCounts.Claim(directory, this, facts);
    }

    /// <summary>Reports a remote link's removal. Gets <see cref="Unknown"/> if the target is missing.</summary>
    public sealed record ForgetLink(DirectoryId Directory, Call Call, string Name, FileId Link) : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => LinkCounts.Forget(directory, this, facts);
    }

    /// <summary>Records that a file got a hidden name and a link took its old one, invisibly to clients.</summary>
    public sealed record FileHidden(Stamp Stamp, string Name, FileRecord Link) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithRenamed(new EntryRenamed(Stamp, Name, Link.Link)).WithFile(Name, Link);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name, Link.Link);
    }

    /// <summary>Records that a new link is moving to the directory that has reserved its name.</summary>
    public sealed record LinkSent(Stamp Stamp, DirectoryId Target, string NewName, FileRecord Link) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithMove(
                new MoveOutcome(Stamp.Op, new FileEntry(NewName, Link), Target, NewName, HasRows: true, Errno.None, "")
            );

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Moves = [Stamp.Op] };
    }

    /// <summary>Records the removal of a link to a file elsewhere. The notice waits in the outbox.</summary>
    public sealed record LinkLost(Stamp Stamp, Handover Notice) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOutboxEntry(Notice);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Records a hidden file's links. It replaces a sole local link, or is removed if none remain.</summary>
    public sealed record NamesCounted(
        Stamp Stamp,
        string Name,
        ImmutableArray<string> Here,
        ImmutableArray<FileId> Away
    ) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => LinkCounts.Apply(directory, this);

        Touched IEvent.TouchedIn(DirectoryState before) =>
            this is { Here: [var last], Away: [] } ? Touched.Entries(Name, last) : Touched.Entries(Name);
    }

    public static IEnumerable<Manifest> Manifests =>
        [
            Command<AddName>(
                "dir.add-name",
                (m, w) =>
                {
                    w.Text(3, m.From);
                    w.Text(4, m.To);
                    Write(w, m.Numbers);
                },
                r => new AddName(To(r), CallOf(r), r.Text(3), r.Text(4), ReadNewLinks(r))
            ),
            Command<CommitLink>(
                "dir.commit-link",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Text(4, m.NewName);
                    Write(w, m.Numbers);
                    w.UInt(7, m.Target.Value);
                },
                r => new CommitLink(To(r), CallOf(r), r.Text(3), new DirectoryId(r.UInt(7)), r.Text(4), ReadNewLinks(r))
            ),
            Command<ClaimName>(
                "dir.claim-name",
                (m, w) => w.Text(3, m.Name),
                r => new ClaimName(To(r), CallOf(r), r.Text(3))
            ),
            Command<ForgetLink>(
                "dir.forget-link",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.Link.Value);
                },
                r => new ForgetLink(To(r), CallOf(r), r.Text(3), new FileId(r.UInt(4)))
            ),
            Event<FileHidden>(
                "dir.e.file-hidden",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.Part(3, RecordShapes.File, m.Link);
                },
                r => new FileHidden(At(r), r.Text(2), r.Part(3, RecordShapes.File))
            ),
            Event<LinkSent>(
                "dir.e.link-sent",
                (m, w) =>
                {
                    w.UInt(2, m.Target.Value);
                    w.Text(3, m.NewName);
                    w.Part(4, RecordShapes.File, m.Link);
                },
                r => new LinkSent(At(r), new DirectoryId(r.UInt(2)), r.Text(3), r.Part(4, RecordShapes.File))
            ),
            Event<LinkLost>(
                "dir.e.link-lost",
                (m, w) => w.Part(2, HandoverWire.Shape, m.Notice),
                r => new LinkLost(At(r), r.Part(2, HandoverWire.Shape))
            ),
            Event<NamesCounted>(
                "dir.e.names-counted",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.Parts(3, CallerWire.NameShape, m.Here);
                    w.Files(4, m.Away);
                },
                r => new NamesCounted(At(r), r.Text(2), r.Parts(3, CallerWire.NameShape), r.Files(4))
            ),
        ];

    private static void Write(FieldWriter w, NewLinks numbers)
    {
        w.UInt(5, numbers.Link.Value);
        w.UInt(6, numbers.First.Value);
    }

    private static NewLinks ReadNewLinks(FieldReader r) => new(new FileId(r.UInt(5)), new FileId(r.UInt(6)));
}
