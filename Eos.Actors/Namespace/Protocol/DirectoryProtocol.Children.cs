using Eos.Api;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Namespace;

// The directory lifecycle. Removing a sub-directory takes three steps with one operation id: Seal to the empty child,
// RemoveChild to the parent (the commit point), and Bury to the child. A child that stays sealed sends AskRemoved to
// its parent, whose reply is final: an unknown removal is recorded as RemovalAborted and never happens.
public static partial class DirectoryProtocol
{
    // Commands.

    /// <summary>Initializes a directory from a seed record. Does nothing if it is already initialized.</summary>
    [Message("dir.begin")]
    public sealed partial record Begin(DirectoryId Directory, Call Call, [Field(3)] DirectoryRecord Seed)
        : IWholeCommand
    {
        /// <summary>Whether the event may wait for the first change. The target of a handover must not.</summary>
        [Field(4)]
        internal bool MayDefer { get; init; }

        /// <inheritdoc cref="ChildAdded.IsAwaited"/>
        [Field(5)]
        internal bool IsAwaited { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => ChildRules.Begin(directory, this, facts);
    }

    /// <summary>
    /// Creates a sub-directory, with this directory's mode if <c>Mode</c> is null. The reply is
    /// <see cref="ChildMade"/>.
    /// </summary>
    [Message("dir.make-child")]
    public sealed partial record MakeChild(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] DirectoryId Child,
        [Field(5)] uint? Mode
    ) : INamedCommand
    {
        /// <summary>The directory whose owner, mode, times and attributes root wants copied, or null.</summary>
        [Field(6)]
        internal DirectoryRecord? Template { get; init; }

        /// <summary>Whether to enable POSIX permissions, if the caller may change the new directory's mode.</summary>
        [Field(7)]
        internal bool IsPosix { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.MakeDirectory.IsModeInherited"/>
        [Field(8)]
        internal bool IsModeInherited { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => ChildRules.MakeChild(directory, this, facts);
    }

    /// <summary>Removes the entry of a sealed sub-directory.</summary>
    [Message("dir.remove-child")]
    public sealed partial record RemoveChild(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] DirectoryId Child
    ) : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            RemovalRules.RemoveChild(directory, this, facts);
    }

    /// <summary>Closes an empty directory to new entries until its removal is completed or aborted.</summary>
    [Message("dir.seal")]
    public sealed partial record Seal(DirectoryId Directory, Call Call) : ICommand
    {
        /// <summary>Returns all reserved names, because a directory with an incoming entry is not empty.</summary>
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => directory.Prepared.Keys;

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => RemovalRules.Seal(directory, this, facts);
    }

    /// <summary>Marks a directory as removed after its parent has removed its entry.</summary>
    [Message("dir.bury")]
    public sealed partial record Bury(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => RemovalRules.Bury(directory, this, facts);
    }

    /// <summary>Makes a directory that this operation has sealed send <see cref="AskRemoved"/> at once.</summary>
    [Message("dir.resolve-seal")]
    internal sealed partial record ResolveSeal(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => RemovalRules.ResolveSeal(directory, this);
    }

    /// <summary>Asks the parent for the outcome of a removal. The reply is <see cref="RemovalDecided"/>.</summary>
    [Message("dir.ask-removed")]
    public sealed partial record AskRemoved(
        DirectoryId Directory,
        Call Call,
        [Field(3)] DirectoryId Child,
        [Field(4)] OpId Removal
    ) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            RemovalRules.AskRemoved(directory, this, facts);
    }

    // Replies.

    /// <param name="Seed">The record with which to initialize the sub-directory.</param>
    [Message("dir.child-made")]
    public sealed partial record ChildMade(DirectoryId Directory, OpId Op, [Field(3)] DirectoryRecord Seed)
        : IRememberedReply,
            IReportingReply
    {
        [NotEncoded("remembered")]
        [Field(40)]
        internal TurnReport? Report { get; init; }

        TurnReport? IReportingReply.Report => Report;

        IReply IReportingReply.With(TurnReport report) => this with { Report = report };

        /// <summary>The lease on the new name. Null on a retry.</summary>
        [NotEncoded("remembered")]
        [Field(13)]
        internal NameGrant? Grant { get; init; }
    }

    /// <param name="Removed">True if the entry was removed, false if the removal is aborted for good.</param>
    [Message("dir.removal-decided")]
    public sealed partial record RemovalDecided(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] OpId Removal,
        [Field(4)] bool Removed
    ) : IReply;

    // Events.

    [Message("dir.e.begun")]
    public sealed partial record Begun(Stamp Stamp, [Field(2)] DirectoryRecord Self) : IRepeatableEvent
    {
        /// <summary>Whether the directory counts its changes; see <see cref="ChangeCountRules"/>.</summary>
        [Field(300)]
        internal bool CountsChanges { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            (CountsChanges ? ChangeCountRules.Increment(directory) : directory) with
            {
                Life = Life.Live,
                Self = Self,
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    [Message("dir.e.child-added")]
    public sealed partial record ChildAdded(Stamp Stamp, [Field(2)] string Name, [Field(3)] DirectoryRecord Seed)
        : IEvent
    {
        /// <summary>Whether the parent stays due until the child reports; see <see cref="FirstReportRules"/>.</summary>
        [Field(4)]
        internal bool IsAwaited { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory)
        {
            var next = directory.WithEntry(new ChildEntry(Name, Seed)).ModifiedAt(Stamp.At);
            return IsAwaited ? next with { Totals = next.Totals.WithAwaited(Seed.Id) } : next;
        }

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);

        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => new ChildMade(directory, Stamp.Op, Seed);
    }

    [Message("dir.e.child-removed")]
    public sealed partial record ChildRemoved(Stamp Stamp, [Field(2)] string Name, [Field(3)] DirectoryId Child)
        : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithoutEntry(Name).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    [Message("dir.e.sealed")]
    public sealed partial record Sealed(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Life = Life.Sealed,
                Removal = (Stamp.Op, Stamp.At),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    [Message("dir.e.unsealed")]
    public sealed partial record Unsealed(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory with { Life = Life.Live, Removal = null };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Ends a directory. A second one shrinks it to a tombstone.</summary>
    [Message("dir.e.buried")]
    public sealed partial record Buried(Stamp Stamp) : IRepeatableEvent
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
    [Message("dir.e.removal-aborted")]
    public sealed partial record RemovalAborted(Stamp Stamp, [Field(2)] DirectoryId Child, [Field(3)] OpId Removal)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAbortedRemoval(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }
}
