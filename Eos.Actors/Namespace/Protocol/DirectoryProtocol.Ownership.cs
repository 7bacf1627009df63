using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

// Messages that change the mode, owner, ACLs and attributes of a file, or of the directory if the name is empty.
public static partial class DirectoryProtocol
{
    /// <summary>A command that applies to a file, or to the directory itself if the name is empty.</summary>
    public interface IOwnershipCommand : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;
    }

    /// <summary>
    /// Sets the permission bits, masked by <c>sys.mask</c>. A directory passes on its attributes unless the mode
    /// includes <see cref="OwnershipRules.NoInheritance"/>.
    /// </summary>
    public sealed record ChangeMode(DirectoryId Directory, Call Call, string Name, uint Mode) : IOwnershipCommand
    {
        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChangeMode(directory, this, facts);
    }

    /// <summary>Changes an entry's owner. A null uid or gid is left unchanged.</summary>
    public sealed record ChangeOwner(DirectoryId Directory, Call Call, string Name, uint? Uid, uint? Gid)
        : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChangeOwner(directory, this, facts);
    }

    /// <summary>
    /// Edits one rule of the current <c>sys.acl</c> or <c>user.acl</c>, so that concurrent edits are not lost.
    /// </summary>
    /// <param name="Edit">The edit in the syntax of <see cref="Identity.AclEdit"/>, with numeric ids.</param>
    /// <param name="Position">The rule's 1-based position, or null to keep it or append a new rule.</param>
    public sealed record EditAcl(
        DirectoryId Directory,
        Call Call,
        string Name,
        bool OfUser,
        string Edit,
        uint? Position
    ) : IOwnershipCommand
    {
        /// <summary>Whether no ACL was named, so the owner's ACL is edited if <c>user.acl</c> is off.</summary>
        internal bool MayShare { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            AttributeRules.EditAcl(directory, this, facts);
    }

    /// <summary>Changes extended attributes.</summary>
    /// <param name="Removed">The keys to remove. A missing key fails with ENODATA.</param>
    /// <param name="OnlyNew">Whether to fail with EEXIST if one of the keys exists.</param>
    public sealed record SetAttributes(
        DirectoryId Directory,
        Call Call,
        string Name,
        ImmutableSortedDictionary<string, string> Set,
        ImmutableArray<string> Removed,
        bool OnlyNew
    ) : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            AttributeRules.SetAttributes(directory, this, facts);
    }

    /// <summary>
    /// Notifies the parent that a sub-directory's owner or mode has changed. If the message is lost, the parent's copy
    /// is stale until the next change.
    /// </summary>
    public sealed record ChildIs(DirectoryId Directory, Call Call, DirectoryId Child, Owner Owner, uint Mode)
        : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChildIs(directory, this, facts);
    }

    /// <summary>
    /// Asks the sender to retry with the attributes of the linked directory in <see cref="Caller.Links"/>. Nothing was
    /// changed.
    /// </summary>
    public sealed record LinkWanted(DirectoryId Directory, OpId Op, string Link) : IReply;

    /// <param name="Name">The file's name, or empty for the directory itself, as in the events below.</param>
    public sealed record ModeChanged(Stamp Stamp, string Name, uint Mode) : IDoneEvent
    {
        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithMode(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.FileOrSelf(Name);
    }

    public sealed record OwnerChanged(Stamp Stamp, string Name, Owner Owner) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOwner(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.FileOrSelf(Name);
    }

    public sealed record ChildLearnt(Stamp Stamp, string Name, DirectoryId Child, Owner Owner, uint Mode)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithChild(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    public sealed record AttributesChanged(
        Stamp Stamp,
        string Name,
        ImmutableSortedDictionary<string, string> Set,
        ImmutableArray<string> Removed
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAttributes(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.FileOrSelf(Name);
    }
}

/// <summary>
/// Serializes the ownership messages. The common fields are 1 directory, 2 call and 3 name for commands, and 1 stamp
/// and 2 name for events.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            Command<ChangeMode>(
                "dir.change-mode",
                (m, w) =>
                {
                    w.UInt(4, m.Mode);
                    w.UInt(40, m.SetIds);
                },
                (d, c, n, r) => new ChangeMode(d, c, n, r.UInt32(4)) { SetIds = r.UInt32(40) }
            ),
            Command<ChangeOwner>(
                "dir.change-owner",
                (m, w) =>
                {
                    w.Optional(4, m.Uid);
                    w.Optional(5, m.Gid);
                },
                (d, c, n, r) => new ChangeOwner(d, c, n, (uint?)r.Optional(4), (uint?)r.Optional(5))
            ),
            Command<EditAcl>(
                "dir.edit-acl",
                (m, w) =>
                {
                    w.Flag(4, m.OfUser);
                    w.Text(5, m.Edit);
                    w.Optional(6, m.Position);
                    w.Flag(7, m.MayShare);
                },
                (d, c, n, r) =>
                    new EditAcl(d, c, n, r.Flag(4), r.Text(5), (uint?)r.Optional(6)) { MayShare = r.Flag(7) }
            ),
            Command<SetAttributes>(
                "dir.set-attributes",
                (m, w) =>
                {
                    w.Map(4, m.Set);
                    w.Parts(5, CallerWire.NameShape, m.Removed);
                    w.Flag(6, m.OnlyNew);
                },
                (d, c, n, r) => new SetAttributes(d, c, n, r.Map(4), r.Parts(5, CallerWire.NameShape), r.Flag(6))
            ),
            DirectoryWire.Reply<LinkWanted>(
                "dir.link-wanted",
                (m, w) => w.Text(3, m.Link),
                r => new LinkWanted(DirectoryWire.To(r), DirectoryWire.OpOf(r), r.Text(3))
            ),
            DirectoryWire.Command<ChildIs>(
                "dir.child-is",
                (m, w) =>
                {
                    w.UInt(3, m.Child.Value);
                    w.Value(4, RecordShapes.Owner, m.Owner);
                    w.UInt(5, m.Mode);
                },
                r => new ChildIs(
                    DirectoryWire.To(r),
                    DirectoryWire.CallOf(r),
                    new DirectoryId(r.UInt(3)),
                    r.Part(4, RecordShapes.Owner),
                    r.UInt32(5)
                )
            ),
            Event<ModeChanged>(
                "dir.e.mode",
                (m, w) =>
                {
                    w.UInt(3, m.Mode);
                    w.UInt(40, m.SetIds);
                },
                (s, n, r) => new ModeChanged(s, n, r.UInt32(3)) { SetIds = r.UInt32(40) },
                m => m.Name
            ),
            Event<OwnerChanged>(
                "dir.e.owner",
                (m, w) => w.Value(3, RecordShapes.Owner, m.Owner),
                (s, n, r) => new OwnerChanged(s, n, r.Part(3, RecordShapes.Owner)),
                m => m.Name
            ),
            Event<ChildLearnt>(
                "dir.e.child-learnt",
                (m, w) =>
                {
                    w.UInt(3, m.Child.Value);
                    w.Value(4, RecordShapes.Owner, m.Owner);
                    w.UInt(5, m.Mode);
                },
                (s, n, r) =>
                    new ChildLearnt(s, n, new DirectoryId(r.UInt(3)), r.Part(4, RecordShapes.Owner), r.UInt32(5)),
                m => m.Name
            ),
            Event<AttributesChanged>(
                "dir.e.attributes",
                (m, w) =>
                {
                    w.Map(3, m.Set);
                    w.Parts(4, CallerWire.NameShape, m.Removed);
                },
                (s, n, r) => new AttributesChanged(s, n, r.Map(3), r.Parts(4, CallerWire.NameShape)),
                m => m.Name
            ),
        ];

    private static Manifest Command<T>(
        string name,
        Action<T, FieldWriter> write,
        Func<DirectoryId, Call, string, FieldReader, T> read
    )
        where T : class, IOwnershipCommand =>
        DirectoryWire.Command<T>(
            name,
            (m, w) =>
            {
                w.Text(3, m.Name);
                write(m, w);
            },
            r => read(DirectoryWire.To(r), DirectoryWire.CallOf(r), r.Text(3), r)
        );

    private static Manifest Event<T>(
        string name,
        Action<T, FieldWriter> write,
        Func<Stamp, string, FieldReader, T> read,
        Func<T, string> named
    )
        where T : class, IEvent =>
        DirectoryStore.Event<T>(
            name,
            (m, w) =>
            {
                w.Text(2, named(m));
                write(m, w);
            },
            r => read(DirectoryStore.At(r), r.Text(2), r)
        );
}
