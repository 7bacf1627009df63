using Eos.Kernel;
using Eos.Wire;

namespace Eos.Namespace;

// A rename between directories takes three steps with one operation id. PrepareMove reserves the name in the target,
// invisibly. CommitMove in the source is the commit point, or fails for good with MoveRefused. FinishMove stores the
// entry in the target or releases the name, and SettleMove then clears the source. The source resends FinishMove until
// then, and a target with an old reservation sends AskMove, so a move ends even if its initiator fails. Only the mover
// moves sub-directories, and it settles those moves itself.
public static partial class DirectoryProtocol
{
    /// <summary>A step of a rename. The reply comes from the rename's outcome, not the reply cache.</summary>
    public interface IMove : IWholeCommand;

    /// <summary>Reserves a name for an entry from another directory. The reply is <see cref="Done"/>.</summary>
    /// <param name="Overwrite">Whether to replace an existing file instead of failing with EEXIST.</param>
    [Message("dir.prepare-move")]
    public sealed partial record PrepareMove(
        DirectoryId Directory,
        Call Call,
        [Field(3)] string Name,
        [Field(4)] DirectoryId Source,
        [Field(5)] bool IsDirectory,
        [Field(6)] bool Overwrite
    ) : IMove
    {
        /// <summary>Where the replaced file goes, or null if it is deleted.</summary>
        [Field(12)]
        public Displacement? Displaces { get; init; }

        /// <summary>
        /// Whether the name is for a new hard link. A retry fails with ESTALE once the first attempt has ended, because
        /// it might reach another source that has no record of that attempt.
        /// </summary>
        [Field(7)]
        internal bool IsLink { get; init; }

        /// <summary>
        /// The other entry of an exchange, or null. That entry leaves at once, is returned in
        /// <see cref="MoveCommitted"/>, and is restored if the move is aborted.
        /// </summary>
        [Field(8)]
        internal Counterpart? Exchanges { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            MoveRules.PrepareMove(directory, this, facts);
    }

    /// <summary>
    /// Removes an entry that moves to another directory. The reply is <see cref="MoveCommitted"/>,
    /// <see cref="MoveRefused"/>, or <see cref="Done"/> if the move is already settled.
    /// </summary>
    /// <param name="Child">The expected sub-directory, or 0 for a file.</param>
    [Message("dir.commit-move")]
    public sealed partial record CommitMove(
        DirectoryId Directory,
        Call Call,
        [Field(3)] string Name,
        [Field(4)] DirectoryId Target,
        [Field(5)] string NewName,
        [Field(6)] DirectoryId Child
    ) : IMove
    {
        /// <summary>The entry that takes over the name in an exchange.</summary>
        [Field(7, As = nameof(EntryShapes.Entry))]
        internal DirectoryEntry? Incoming { get; init; }

        /// <summary>Whether a file leaves a team or share, so that the caller must own it or may read it.</summary>
        [Field(8)]
        internal bool IsMoveOut { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.CommitMove(directory, this, facts);
    }

    /// <summary>Delivers the outcome of a rename to the target directory.</summary>
    /// <param name="Entry">The incoming entry, or null to release the name.</param>
    [Message("dir.finish-move")]
    public sealed partial record FinishMove(
        DirectoryId Directory,
        Call Call,
        [Field(3)] string Name,
        [Field(4)] DirectoryId Source,
        [Field(5, As = nameof(EntryShapes.Entry))] DirectoryEntry? Entry
    ) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.FinishMove(directory, this, facts);
    }

    /// <summary>Lets the source discard a rename's outcome. <see cref="Call.Op"/> is the id of the rename.</summary>
    [Message("dir.settle-move")]
    public sealed partial record SettleMove(DirectoryId Directory, Call Call) : IMove
    {
        /// <summary>Whether storing the event may be deferred, since the source repeats an unsettled move.</summary>
        [Field(3)]
        internal bool MayDefer { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.SettleMove(directory, this, facts);
    }

    /// <summary>
    /// Asks the source for a rename's outcome, which aborts the rename if the source has not seen it. The reply is
    /// <see cref="MoveDecided"/>.
    /// </summary>
    [Message("dir.ask-move")]
    public sealed partial record AskMove(DirectoryId Directory, Call Call, [Field(3)] string Name) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.AskMove(directory, this, facts);
    }

    /// <summary>Sets the parent of a moved directory.</summary>
    /// <param name="Number">The mover's sequence number, so that a delayed older command is ignored.</param>
    [Message("dir.set-parent")]
    public sealed partial record SetParent(
        DirectoryId Directory,
        Call Call,
        [Field(3)] DirectoryId Parent,
        [Field(4)] ulong Number
    ) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.SetParent(directory, this, facts);
    }

    // Replies.

    /// <summary>Indicates that the rename is committed, and that the target must be notified.</summary>
    [Message("dir.move-committed")]
    public sealed partial record MoveCommitted(
        DirectoryId Directory,
        OpId Op,
        [Field(3, As = nameof(EntryShapes.Entry))] DirectoryEntry Entry
    ) : IReply, IReportingReply
    {
        [Field(40)]
        internal TurnReport? Report { get; init; }

        TurnReport? IReportingReply.Report => Report;

        IReply IReportingReply.With(TurnReport report) => this with { Report = report };
    }

    /// <summary>Indicates that the rename is permanently aborted.</summary>
    [Message("dir.move-refused")]
    public sealed partial record MoveRefused(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] Errno Why,
        [Field(4)] string Text
    ) : IRememberedReply
    {
        [NotEncoded("remembered")]
        [Field(5)]
        internal ErrorReason Reason { get; init; }

        internal Refusal Refusal => new(Why, Text) { Reason = ReleasedErrors.ReasonOf(Reason, Why, Text) };
    }

    /// <param name="Name">The name that the target has reserved.</param>
    /// <param name="Entry">The incoming entry, or null if the rename was aborted.</param>
    [Message("dir.move-decided")]
    public sealed partial record MoveDecided(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] string Name,
        [Field(4, As = nameof(EntryShapes.Entry))] DirectoryEntry? Entry
    ) : IReply;

    // Events. Each carries the operation id of its rename.

    [Message("dir.e.move-prepared")]
    public sealed partial record MovePrepared(Stamp Stamp, [Field(2)] string Name, [Field(3)] DirectoryId Source)
        : IDoneEvent
    {
        [Field(12)]
        public Displacement? Displaces { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithReservedName(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    [Message("dir.e.moved")]
    public sealed partial record EntryMoved(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] DirectoryId Target,
        [Field(4)] string NewName
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithMovedOut(this).WithNameChanged(Name, Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name) with { Moves = [Stamp.Op] };
    }

    [Message("dir.e.move-aborted")]
    public sealed partial record MoveAborted(Stamp Stamp, [Field(2)] Errno Why, [Field(3)] string Text) : IEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithMoveAborted(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;

        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => new MoveRefused(directory, Stamp.Op, Why, Text);
    }

    [Message("dir.e.move-finished")]
    public sealed partial record MoveFinished(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3, As = nameof(EntryShapes.Entry))] DirectoryEntry Entry
    ) : IRepeatableEvent
    {
        /// <summary>The handover of the replaced file, or null if it is deleted.</summary>
        [Field(12)]
        public Handover? Leaves { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithMovedIn(this).WithNameChanged(Name, Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) =>
            Touched.Entry(Name, Leaves) with
            {
                Detached = Entry is FileEntry file ? [file.File.Id] : [],
                Moves = [.. before.EarlierMovesOf(Entry).Select(move => move.Op)],
            };
    }

    [Message("dir.e.move-cancelled")]
    public sealed partial record MoveCancelled(Stamp Stamp, [Field(2)] string Name) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithoutReservedName(Name);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    [Message("dir.e.move-settled")]
    public sealed partial record MoveSettled(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithoutMove(Stamp.Op);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Moves = [Stamp.Op] };
    }

    [Message("dir.e.parent")]
    public sealed partial record ParentChanged(Stamp Stamp, [Field(2)] DirectoryId Parent, [Field(3)] ulong Number)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithParent(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    // Values.

    /// <summary>The entry that moves from the target to the source in an exchange.</summary>
    /// <param name="Child">The expected sub-directory, or 0 for a file.</param>
    /// <param name="NewName">The entry's new name in the source directory.</param>
    [Wire("move-counterpart")]
    internal sealed partial record Counterpart([Field(1)] DirectoryId Child, [Field(2)] string NewName);

    /// <summary>A name that is reserved for an entry from another directory.</summary>
    [Wire("prepared-move")]
    public sealed partial record PreparedMove(
        [Field(1)] string Name,
        [Field(2)] OpId Op,
        [Field(3)] DirectoryId Source,
        [Field(4)] Instant At
    )
    {
        /// <summary>Where the replaced file goes, or null if it is deleted.</summary>
        [Field(12)]
        public Displacement? Displaces { get; init; }
    }

    /// <summary>The outcome of a rename, which the source keeps until the target has it.</summary>
    /// <param name="Entry">The entry that was moved out, or null if the rename was rejected.</param>
    /// <param name="HasRows">Whether this directory owns the index rows that point to the target.</param>
    [Wire("move-outcome")]
    public sealed partial record MoveOutcome(
        [Field(1)] OpId Op,
        [Field(2, As = nameof(EntryShapes.Entry))] DirectoryEntry? Entry,
        [Field(3)] DirectoryId Target,
        [Field(4)] string NewName,
        [Field(5)] bool HasRows,
        [Field(6)] Errno Why,
        [Field(7)] string Text
    );
}
