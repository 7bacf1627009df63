using Eos.Kernel;

namespace Eos.Namespace;

// Renaming from one directory into another: one operation id, and three steps. PrepareMove to the target: the name is
// held, nobody sees it. CommitMove to the source: the moment it happens, or MoveRefused, for ever. FinishMove to the
// target: the entry is there, or the name is free again; then the source forgets (SettleMove). The source repeats
// FinishMove until then, and a target whose name is held for long asks it (AskMove): so it ends, whoever began it. A
// sub-directory is moved by the mover only, which settles by itself.
public static partial class DirectoryProtocol
{
    /// <summary>
    /// A step of a renaming. Answered by what became of the renaming, not by what is remembered of the operation.
    /// </summary>
    public interface IMove : IWholeCommand;

    /// <summary>Holds a name for an entry of another directory. Answered <see cref="Done"/>.</summary>
    /// <param name="Overwrite">A file of that name is replaced, else EEXIST.</param>
    public sealed record PrepareMove(
        DirectoryId Directory,
        Call Call,
        string Name,
        DirectoryId Source,
        bool IsDirectory,
        bool Overwrite
    ) : IMove
    {
        /// <summary>What becomes of the file that is replaced; null: it is removed.</summary>
        public Displacement? Displaces { get; init; }

        /// <summary>
        /// For a new hard link. A repetition may find its file in another source, which does not know the first try:
        /// so it is refused with ESTALE once that has ended.
        /// </summary>
        internal bool IsLink { get; init; }

        /// <summary>
        /// The entry that has the name leaves at once, and comes back if the move is aborted. It is answered
        /// <see cref="MoveCommitted"/> with that entry. Null: it is no exchange.
        /// </summary>
        internal Counterpart? Exchanges { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            MoveRules.PrepareMove(directory, this, facts);
    }

    /// <summary>
    /// Takes an entry away for another directory. Answered <see cref="MoveCommitted"/>, <see cref="MoveRefused"/>, or
    /// <see cref="Done"/> when all is over.
    /// </summary>
    /// <param name="Child">The sub-directory that is meant; 0: a file.</param>
    public sealed record CommitMove(
        DirectoryId Directory,
        Call Call,
        string Name,
        DirectoryId Target,
        string NewName,
        DirectoryId Child
    ) : IMove
    {
        /// <summary>In an exchange, the entry that takes the name.</summary>
        internal DirectoryEntry? Incoming { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.CommitMove(directory, this, facts);
    }

    /// <summary>Says how a renaming was decided.</summary>
    /// <param name="Entry">What comes; null: nothing, the name is free.</param>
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

    /// <summary>The target knows: the source may forget. <see cref="Call.Op"/> is that of the renaming.</summary>
    public sealed record SettleMove(DirectoryId Directory, Call Call) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.SettleMove(directory, this, facts);
    }

    /// <summary>
    /// A target asks how a renaming was decided. One that the source has not seen never happens. Answered
    /// <see cref="MoveDecided"/>.
    /// </summary>
    public sealed record AskMove(DirectoryId Directory, Call Call, string Name) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.AskMove(directory, this, facts);
    }

    /// <summary>Tells a directory who is above it from now on.</summary>
    /// <param name="Number">Of the mover's work: an older command that comes late changes nothing.</param>
    public sealed record SetParent(DirectoryId Directory, Call Call, DirectoryId Parent, ulong Number) : IMove
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MoveRules.SetParent(directory, this, facts);
    }

    // replies

    /// <summary>It has happened: tell the target.</summary>
    public sealed record MoveCommitted(DirectoryId Directory, OpId Op, DirectoryEntry Entry) : IReply;

    /// <summary>It will never happen.</summary>
    public sealed record MoveRefused(DirectoryId Directory, OpId Op, Errno Why, string Text) : IRememberedReply
    {
        internal ErrorReason Reason { get; init; }

        internal Refusal Refusal => new(Why, Text) { Reason = Reason };
    }

    /// <param name="Name">The one that the target holds.</param>
    /// <param name="Entry">What comes; null: nothing.</param>
    public sealed record MoveDecided(DirectoryId Directory, OpId Op, string Name, DirectoryEntry? Entry) : IReply;

    // events; the operation of each is that of the renaming

    public sealed record MovePrepared(Stamp Stamp, string Name, DirectoryId Source) : IDoneEvent
    {
        public Displacement? Displaces { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithHeldName(this);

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
        /// <summary>Where the file goes that is replaced; null: it is removed.</summary>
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
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithoutHeldName(Name);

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

    // values

    /// <summary>The entry of the target that goes the other way in an exchange.</summary>
    /// <param name="Child">The sub-directory that is meant; 0: a file.</param>
    /// <param name="NewName">Its name in the source.</param>
    internal sealed record Counterpart(DirectoryId Child, string NewName);

    /// <summary>A name that is held for an entry of another directory.</summary>
    public sealed record PreparedMove(string Name, OpId Op, DirectoryId Source, Instant At)
    {
        /// <summary>What becomes of the file that is replaced; null: it is removed.</summary>
        public Displacement? Displaces { get; init; }
    }

    /// <summary>How a renaming was decided here, until its target knows.</summary>
    /// <param name="Entry">What has left; null: nothing, it was refused.</param>
    /// <param name="HasRows">The rows of the indexes that lead to the target are this directory's.</param>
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
