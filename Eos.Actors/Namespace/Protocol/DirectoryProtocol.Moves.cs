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
    public sealed record PrepareMove(
        DirectoryId Directory,
        Call Call,
        string Name,
        DirectoryId Source,
        bool IsDirectory,
        bool Overwrite
    ) : IMove
    {
        /// <summary>Where the replaced file goes, or null if it is deleted.</summary>
        public Displacement? Displaces { get; init; }

        /// <summary>
        /// Whether the name is for a new hard link. A retry fails with ESTALE once the first attempt has ended, because
        /// it might reach another source that has no record of that attempt.
        /// </summary>
        internal bool IsLink { get; init; }

        /// <summary>
        /// The other entry of an exchange, or null. That entry leaves at once, is returned in
        /// <see cref="MoveCommitted"/>, and is restored if the move is aborted.
        /// </summary>
        internal Counterpart? Exchanges { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            MoveRules.PrepareMove(directory, this, facts);
    }

    /// <summary>
    /// Removes an entry that moves to another directory. The reply is <see cref="MoveCommitted"/>,
    /// <see cref="MoveRefused"/>, or <see cref="Done"/> if the move is already settled.
    /// </summary>
    /// <param name="Child">The expected sub-directory, or 0 for a file.</param>
    public sealed record CommitMove(
        DirectoryId Directory,
        Call Call,
        string Name,
        DirectoryId Target,
        string NewName,
        DirectoryId Child
    ) : IMove
    {
        /// <summary>The entry that takes over the name in an exchange.</summary>
        internal DirectoryEntry? Incoming { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.CommitMove(directory, this, facts);
    }

    /// <summary>Delivers the outcome of a rename to the target directory.</summary>
    /// <param name="Entry">The incoming entry, or null to release the name.</param>
    public sealed record FinishMove(
        DirectoryId Directory,
        Call Call,
        string Name,
        DirectoryId Source,
        DirectoryEntry? Entry
    ) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.FinishMove(directory, this, facts);
    }

    /// <summary>Lets the source discard a rename's outcome. <see cref="Call.Op"/> is the id of the rename.</summary>
    public sealed record SettleMove(DirectoryId Directory, Call Call) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.SettleMove(directory, this, facts);
    }

    /// <summary>
    /// Asks the source for a rename's outcome, which aborts the rename if the source has not seen it. The reply is
    /// <see cref="MoveDecided"/>.
    /// </summary>
    public sealed record AskMove(DirectoryId Directory, Call Call, string Name) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.AskMove(directory, this, facts);
    }

    /// <summary>Sets the parent of a moved directory.</summary>
    /// <param name="Number">The mover's sequence number, so that a delayed older command is ignored.</param>
    public sealed record SetParent(DirectoryId Directory, Call Call, DirectoryId Parent, ulong Number) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.SetParent(directory, this, facts);
    }

    // Replies.

    /// <summary>Indicates that the rename is committed, and that the target must be notified.</summary>
    public sealed record MoveCommitted(DirectoryId Directory, OpId Op, DirectoryEntry Entry) : IReply;

    /// <summary>Indicates that the rename is permanently aborted.</summary>
    public sealed record MoveRefused(DirectoryId Directory, OpId Op, Errno Why, string Text) : IRememberedReply
    {
        [NotEncoded("remembered")]
        internal ErrorReason Reason { get; init; }

        internal Refusal Refusal => new(Why, Text) { Reason = Reason };
    }

    /// <param name="Name">The name that the target has reserved.</param>
    /// <param name="Entry">The incoming entry, or null if the rename was aborted.</param>
    public sealed record MoveDecided(DirectoryId Directory, OpId Op, string Name, DirectoryEntry? Entry) : IReply;

    // Events. Each carries the operation id of its rename.

    public sealed record MovePrepared(Stamp Stamp, string Name, DirectoryId Source) : IDoneEvent
    {
        public Displacement? Displaces { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithReservedName(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record EntryMoved(Stamp Stamp, string Name, DirectoryId Target, string NewName) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithMovedOut(this).WithNameChanged(Name, Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name) with { Moves = [Stamp.Op] };
    }

    public sealed record MoveAborted(Stamp Stamp, Errno Why, string Text) : IEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithMoveAborted(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;

        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => new MoveRefused(directory, Stamp.Op, Why, Text);
    }

    public sealed record MoveFinished(Stamp Stamp, string Name, DirectoryEntry Entry) : IRepeatableEvent
    {
        /// <summary>The handover of the replaced file, or null if it is deleted.</summary>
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

    public sealed record MoveCancelled(Stamp Stamp, string Name) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithoutReservedName(Name);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record MoveSettled(Stamp Stamp) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithoutMove(Stamp.Op);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Moves = [Stamp.Op] };
    }

    public sealed record ParentChanged(Stamp Stamp, DirectoryId Parent, ulong Number) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithParent(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    // Values.

    /// <summary>The entry that moves from the target to the source in an exchange.</summary>
    /// <param name="Child">The expected sub-directory, or 0 for a file.</param>
    /// <param name="NewName">The entry's new name in the source directory.</param>
    internal sealed record Counterpart(DirectoryId Child, string NewName);

    /// <summary>A name that is reserved for an entry from another directory.</summary>
    public sealed record PreparedMove(string Name, OpId Op, DirectoryId Source, Instant At)
    {
        /// <summary>Where the replaced file goes, or null if it is deleted.</summary>
        public Displacement? Displaces { get; init; }
    }

    /// <summary>The outcome of a rename, which the source keeps until the target has it.</summary>
    /// <param name="Entry">The entry that was moved out, or null if the rename was rejected.</param>
    /// <param name="HasRows">Whether this directory owns the index rows that point to the target.</param>
    public sealed record MoveOutcome(
        OpId Op,
        DirectoryEntry? Entry,
        DirectoryId Target,
        string NewName,
        bool HasRows,
        Errno Why,
        string Text
    );
}
