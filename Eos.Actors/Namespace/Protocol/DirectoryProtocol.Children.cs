using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

// The directory lifecycle. Removing a sub-directory takes three steps with one operation id: Seal to the empty child,
// RemoveChild to the parent (the commit point), and Bury to the child. A child that stays sealed sends AskRemoved to
// its parent, whose reply is final: an unknown removal is recorded as RemovalAborted and never happens.
public static partial class DirectoryProtocol
{
    // Commands.

    /// <summary>Initializes a directory from a seed record. Does nothing if it is already initialized.</summary>
    public sealed record Begin(DirectoryId Directory, Call Call, DirectoryRecord Seed) : IWholeCommand
    {
        /// <summary>Whether the event may wait for the first change. The target of a handover must not.</summary>
        internal bool MayDefer { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => ChildRules.Begin(directory, this, facts);
    }

    /// <summary>
    /// Creates a sub-directory, with this directory's mode if <c>Mode</c> is null. The reply is
    /// <see cref="ChildMade"/>.
    /// </summary>
    public sealed record MakeChild(DirectoryId Directory, Call Call, string Name, DirectoryId Child, uint? Mode)
        : INamedCommand
    {
        /// <summary>The directory whose owner, mode, times and attributes root wants copied, or null.</summary>
        internal DirectoryRecord? Template { get; init; }

        /// <summary>Whether to enable POSIX permissions, if the caller may change the new directory's mode.</summary>
        internal bool IsPosix { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.MakeDirectory.IsModeInherited"/>
        internal bool IsModeInherited { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => ChildRules.MakeChild(directory, this, facts);
    }

    /// <summary>Removes the entry of a sealed sub-directory.</summary>
    public sealed record RemoveChild(DirectoryId Directory, Call Call, string Name, DirectoryId Child) : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            RemovalRules.RemoveChild(directory, this, facts);
    }

    /// <summary>Closes an empty directory to new entries until its removal is completed or aborted.</summary>
    public sealed record Seal(DirectoryId Directory, Call Call) : ICommand
    {
        /// <summary>Returns all reserved names, because a directory with an incoming entry is not empty.</summary>
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => directory.Prepared.Keys;

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => RemovalRules.Seal(directory, this, facts);
    }

    /// <summary>Marks a directory as removed after its parent has removed its entry.</summary>
    public sealed record Bury(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => RemovalRules.Bury(directory, this, facts);
    }

    /// <summary>Asks the parent for the outcome of a removal. The reply is <see cref="RemovalDecided"/>.</summary>
    public sealed record AskRemoved(DirectoryId Directory, Call Call, DirectoryId Child, OpId Removal) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            RemovalRules.AskRemoved(directory, this, facts);
    }

    // Replies.

    /// <param name="Seed">The record with which to initialize the sub-directory.</param>
    public sealed record ChildMade(DirectoryId Directory, OpId Op, DirectoryRecord Seed) : IRememberedReply;

    /// <param name="Removed">True if the entry was removed, false if the removal is aborted for good.</param>
    public sealed record RemovalDecided(DirectoryId Directory, OpId Op, OpId Removal, bool Removed) : IReply;

    // Events.

    public sealed record Begun(Stamp Stamp, DirectoryRecord Self) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory with { Life = Life.Live, Self = Self };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record ChildAdded(Stamp Stamp, string Name, DirectoryRecord Seed) : IEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithEntry(new ChildEntry(Name, Seed)).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);

        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => new ChildMade(directory, Stamp.Op, Seed);
    }

    public sealed record ChildRemoved(Stamp Stamp, string Name, DirectoryId Child) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithoutEntry(Name).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    public sealed record Sealed(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Life = Life.Sealed,
                Removal = (Stamp.Op, Stamp.At),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record Unsealed(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory with { Life = Life.Live, Removal = null };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Ends a directory. A second one shrinks it to a tombstone.</summary>
    public sealed record Buried(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.Life == Life.Gone
                ? TombstoneRules.Shrink(directory)
                : directory with
                {
                    Life = Life.Gone,
                    Removal = null,
                };

        Touched IEvent.TouchedIn(DirectoryState before) => before.Life == Life.Gone ? Touched.Nothing : Touched.Self;
    }

    /// <summary>Records that the removal of a sealed sub-directory was aborted.</summary>
    public sealed record RemovalAborted(Stamp Stamp, DirectoryId Child, OpId Removal) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAbortedRemoval(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }
}
