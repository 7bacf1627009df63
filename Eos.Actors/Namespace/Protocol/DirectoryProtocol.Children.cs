using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

// The life of a directory, and its sub-directories. Removing a sub-directory takes three steps with one operation id:
// Seal to the child (empty, takes nothing new), RemoveChild to the parent (the moment it happens), Bury to the child. A
// child left sealed asks its parent (AskRemoved), whose answer is final: a removal it has not seen is RemovalAborted
// there and never happens.
public static partial class DirectoryProtocol
{
    // commands

    /// <summary>Begins the life of a directory with these attributes; nothing happens if it has begun.</summary>
    public sealed record Begin(DirectoryId Directory, Call Call, DirectoryRecord Seed) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => ChildRules.Begin(directory, this, facts);
    }

    /// <summary>
    /// Makes a sub-directory. <paramref name="Mode"/> null: this directory's. Answered <see cref="ChildMade"/>.
    /// </summary>
    public sealed record MakeChild(DirectoryId Directory, Call Call, string Name, DirectoryId Child, uint? Mode)
        : INamedCommand
    {
        /// <summary>The directory whose owner, mode, times and attributes root wants it to have. Null: none.</summary>
        internal DirectoryRecord? Template { get; init; }

        /// <summary>It gets POSIX permissions, if the caller may change its mode.</summary>
        internal bool IsPosix { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => ChildRules.MakeChild(directory, this, facts);
    }

    /// <summary>Takes away the name of a sealed child.</summary>
    public sealed record RemoveChild(DirectoryId Directory, Call Call, string Name, DirectoryId Child) : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            RemovalRules.RemoveChild(directory, this, facts);
    }

    /// <summary>An empty directory takes nothing new until it is buried or its parent says it stays.</summary>
    public sealed record Seal(DirectoryId Directory, Call Call) : ICommand
    {
        /// <summary>A directory is not empty while an entry is on its way to it.</summary>
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => directory.Prepared.Keys;

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => RemovalRules.Seal(directory, this, facts);
    }

    /// <summary>The parent has taken away the name: the end.</summary>
    public sealed record Bury(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => RemovalRules.Bury(directory, this, facts);
    }

    /// <summary>
    /// A child asks what became of the removal that sealed it. Answered <see cref="RemovalDecided"/>.
    /// </summary>
    public sealed record AskRemoved(DirectoryId Directory, Call Call, DirectoryId Child, OpId Removal) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            RemovalRules.AskRemoved(directory, this, facts);
    }

    // replies

    /// <param name="Seed">What the child is to begin with.</param>
    public sealed record ChildMade(DirectoryId Directory, OpId Op, DirectoryRecord Seed) : IRememberedReply;

    /// <param name="Removed">True: the child's name is gone. False: the removal will never happen.</param>
    public sealed record RemovalDecided(DirectoryId Directory, OpId Op, OpId Removal, bool Removed) : IReply;

    // events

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

    public sealed record Buried(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory with { Life = Life.Gone, Removal = null };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Self;
    }

    /// <summary>A removal that sealed a child was given up before it happened.</summary>
    public sealed record RemovalAborted(Stamp Stamp, DirectoryId Child, OpId Removal) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAbortedRemoval(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }
}
