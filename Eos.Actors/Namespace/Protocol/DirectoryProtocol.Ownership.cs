using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

// Mode, owner, rules and attributes, of the directory itself (name empty) and of its files.
public static partial class DirectoryProtocol
{
    /// <summary>About a file of the directory, or about the directory itself (name empty).</summary>
    public interface IOwnershipCommand : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;
    }

    /// <summary>
    /// Gives permission bits, masked by `sys.mask`; a directory inherits unless
    /// <see cref="OwnershipRules.NoInheritance"/> is among them.
    /// </summary>
    public sealed record ChangeMode(DirectoryId Directory, Call Call, string Name, uint Mode) : IOwnershipCommand
    {
        /// <inheritdoc cref="Api.SetIds"/>
        internal uint SetIds { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChangeMode(directory, this, facts);
    }

    /// <summary>Null: stays.</summary>
    public sealed record ChangeOwner(DirectoryId Directory, Call Call, string Name, uint? Uid, uint? Gid)
        : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChangeOwner(directory, this, facts);
    }

    /// <summary>
    /// Changes one rule of `sys.acl` or `user.acl`, of those that are there when it comes: edits at the same time lose
    /// nothing.
    /// </summary>
    /// <param name="Edit">As <see cref="Identity.AclEdit"/> reads it, with numeric ids.</param>
    /// <param name="Position">Where the rule is to be, from 1; null: where it is, a new one at the end.</param>
    public sealed record EditAcl(
        DirectoryId Directory,
        Call Call,
        string Name,
        bool OfUser,
        string Edit,
        uint? Position
    ) : IOwnershipCommand
    {
        /// <summary>No list was named: where `user.acl` does not count, the owner's own one is meant.</summary>
        internal bool MayShare { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            AttributeRules.EditAcl(directory, this, facts);
    }

    /// <summary>Changes extended attributes.</summary>
    /// <param name="Removed">Keys to take away, ENODATA if one is not there.</param>
    /// <param name="OnlyNew">EEXIST if one of the keys is there.</param>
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
    /// From a sub-directory: its owner or mode has changed. May be lost: then what the parent says of it is old until
    /// the next change.
    /// </summary>
    public sealed record ChildIs(DirectoryId Directory, Call Call, DirectoryId Child, Owner Owner, uint Mode)
        : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChildIs(directory, this, facts);
    }

    /// <summary>
    /// Nothing happened: the directory is linked to another one, whose attributes are to come with the caller (
    /// <see cref="Caller.Links"/>).
    /// </summary>
    public sealed record LinkWanted(DirectoryId Directory, OpId Op, string Link) : IReply;

    /// <param name="Name">Empty: of the directory itself, here and in the events below.</param>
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
/// The bytes of the records above. Commands: 1 directory,
/// 2 call, 3 name. Events: 1 stamp, 2 name.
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
