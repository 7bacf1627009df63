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
    [Message("dir.change-mode")]
    public sealed partial record ChangeMode(DirectoryId Directory, Call Call, string Name, [Field(4)] uint Mode)
        : IOwnershipCommand
    {
        /// <inheritdoc cref="Api.SetIds"/>
        [Field(40)]
        internal uint SetIds { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChangeMode(directory, this, facts);
    }

    /// <summary>Changes an entry's owner. A null uid or gid is left unchanged.</summary>
    [Message("dir.change-owner")]
    public sealed partial record ChangeOwner(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] uint? Uid,
        [Field(5)] uint? Gid
    ) : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChangeOwner(directory, this, facts);
    }

    /// <summary>
    /// Edits one rule of the current <c>sys.acl</c> or <c>user.acl</c>, so that concurrent edits are not lost.
    /// </summary>
    /// <param name="Edit">The edit in the syntax of <see cref="Identity.AclEdit"/>, with numeric ids.</param>
    /// <param name="Position">The rule's 1-based position, or null to keep it or append a new rule.</param>
    [Message("dir.edit-acl")]
    public sealed partial record EditAcl(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] bool OfUser,
        [Field(5)] string Edit,
        [Field(6)] uint? Position
    ) : IOwnershipCommand
    {
        /// <summary>Whether no ACL was named, so the owner's ACL is edited if <c>user.acl</c> is off.</summary>
        [Field(7)]
        internal bool MayShare { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            AttributeRules.EditAcl(directory, this, facts);
    }

    /// <summary>Changes extended attributes.</summary>
    /// <param name="Removed">The keys to remove. A missing key fails with ENODATA.</param>
    /// <param name="OnlyNew">Whether to fail with EEXIST if one of the keys exists.</param>
    [Message("dir.set-attributes")]
    public sealed partial record SetAttributes(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] ImmutableSortedDictionary<string, string> Set,
        [Field(5, As = nameof(CallerWire.NameShape))] ImmutableArray<string> Removed,
        [Field(6)] bool OnlyNew
    ) : IOwnershipCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            AttributeRules.SetAttributes(directory, this, facts);
    }

    /// <summary>
    /// Notifies the parent that a sub-directory's owner or mode has changed. If the message is lost, the parent's copy
    /// is stale until the next change.
    /// </summary>
    [Message("dir.child-is")]
    public sealed partial record ChildIs(
        DirectoryId Directory,
        Call Call,
        [Field(3)] DirectoryId Child,
        [Field(4)] Owner Owner,
        [Field(5)] uint Mode
    ) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            OwnershipRules.ChildIs(directory, this, facts);
    }

    /// <summary>
    /// Asks the sender to retry with the attributes of the linked directory in <see cref="Caller.Links"/>. Nothing was
    /// changed.
    /// </summary>
    [Message("dir.link-wanted")]
    public sealed partial record LinkWanted(DirectoryId Directory, OpId Op, [Field(3)] string Link) : IReply;

    /// <param name="Name">The file's name, or empty for the directory itself, as in the events below.</param>
    [Message("dir.e.mode")]
    public sealed partial record ModeChanged(Stamp Stamp, [Field(2)] string Name, [Field(3)] uint Mode) : IDoneEvent
    {
        /// <inheritdoc cref="Api.SetIds"/>
        [Field(40)]
        internal uint SetIds { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithMode(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.FileOrSelf(Name);
    }

    [Message("dir.e.owner")]
    public sealed partial record OwnerChanged(Stamp Stamp, [Field(2)] string Name, [Field(3)] Owner Owner) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOwner(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.FileOrSelf(Name);
    }

    [Message("dir.e.child-learnt")]
    public sealed partial record ChildLearnt(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] DirectoryId Child,
        [Field(4)] Owner Owner,
        [Field(5)] uint Mode
    ) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithChild(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    [Message("dir.e.attributes")]
    public sealed partial record AttributesChanged(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] ImmutableSortedDictionary<string, string> Set,
        [Field(4, As = nameof(CallerWire.NameShape))] ImmutableArray<string> Removed
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAttributes(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.FileOrSelf(Name);
    }
}

/// <summary>Lists the ownership commands and events.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            ChangeMode.Manifest,
            ChangeOwner.Manifest,
            EditAcl.Manifest,
            SetAttributes.Manifest,
            LinkWanted.Manifest,
            ChildIs.Manifest,
            ModeChanged.Manifest,
            OwnerChanged.Manifest,
            ChildLearnt.Manifest,
            AttributesChanged.Manifest,
        ];
}
