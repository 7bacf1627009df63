using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>
/// Defines the messages between Raft members, the inputs that a member's actor passes to its rules, and the effects
/// that the rules return.
/// <para>
/// Peer messages may be lost, duplicated, delayed and reordered. A follower responds to <see cref="Append"/> only after
/// the acknowledged entries are on its disk. <see cref="Heartbeat"/> is sent separately from entries, so that a flood
/// of appends cannot cause a loss of leadership. A leader measures contact with a follower from the time at which the
/// acknowledged message was <i>sent</i>, so messages carry that time and responses echo it.
/// </para>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class RaftProtocol
{
    // Messages between members.

    public interface IPeerMessage
    {
        [Field(1)]
        Term Term { get; }
    }

    /// <summary>Requests a pre-vote for the next term, which changes no state (Raft thesis, §9.6).</summary>
    [Message("raft.ask-pre-vote")]
    public sealed partial record AskPreVote(Term Term, [Field(2)] LogPosition Last) : IPeerMessage;

    [Message("raft.pre-vote")]
    public sealed partial record PreVote(Term Term, [Field(2)] bool Granted) : IPeerMessage;

    /// <summary>
    /// Requests a vote. <paramref name="ByTransfer"/> means that the leader has given up its lease for the sender, so
    /// the receiver need not wait for the election timeout.
    /// </summary>
    [Message("raft.ask-vote")]
    public sealed partial record AskVote(Term Term, [Field(2)] LogPosition Last, [Field(3)] bool ByTransfer)
        : IPeerMessage;

    /// <summary>
    /// A vote. <paramref name="Veto"/> means that the candidate lacks committed entries and must stop.
    /// </summary>
    [Message("raft.vote")]
    public sealed partial record Vote(Term Term, [Field(2)] bool Granted, [Field(3)] bool Veto) : IPeerMessage;

    /// <summary>
    /// Replicates entries after <paramref name="Previous"/>. Without entries, it probes whether the logs match there.
    /// </summary>
    [Message("raft.append")]
    public sealed partial record Append(
        Term Term,
        [Field(2)] LogPosition Previous,
        [Field(3)] ImmutableArray<LogBatch> Batches,
        [Field(4)] LogIndex Commit,
        [Field(5)] Instant SentAt
    ) : IPeerMessage;

    /// <summary>Acknowledges that all entries up to <paramref name="Match"/> are on the sender's disk.</summary>
    [Message("raft.appended")]
    public sealed partial record Appended(Term Term, [Field(2)] LogIndex Match, [Field(3)] Instant SentAt)
        : IPeerMessage;

    /// <summary>
    /// Rejects an append because the logs differ. <paramref name="Hint"/> is the last position where they may match.
    /// </summary>
    /// <param name="Asked">The index of the <see cref="Append.Previous"/> that did not match.</param>
    [Message("raft.rejected")]
    public sealed partial record Rejected(
        Term Term,
        [Field(2)] LogIndex Asked,
        [Field(3)] LogPosition Hint,
        [Field(4)] Instant SentAt
    ) : IPeerMessage;

    [Message("raft.heartbeat")]
    public sealed partial record Heartbeat(Term Term, [Field(2)] LogIndex Commit, [Field(3)] Instant SentAt)
        : IPeerMessage;

    [Message("raft.alive")]
    public sealed partial record Alive(Term Term, [Field(2)] Instant SentAt) : IPeerMessage
    {
        /// <summary>The min index of the snapshot that a sender without a state needs, or 0 if it needs none.</summary>
        [Field(3)]
        internal LogIndex NeedsSnapshotOf { get; init; }
    }

    /// <summary>Makes the receiver start an election immediately, because the leader is handing over to it.</summary>
    [Message("raft.stand-now")]
    public sealed partial record StandNow(Term Term) : IPeerMessage;

    /// <summary>Asks the leader to hand over to the sending follower (raft-attempt-coup).</summary>
    [Message("raft.ask-transfer")]
    public sealed partial record AskTransfer(Term Term) : IPeerMessage;

    /// <summary>A chunk of a snapshot. The sending actor fills in the bytes and the checksum.</summary>
    [Message("raft.chunk")]
    public sealed partial record SnapshotChunk(
        Term Term,
        [Field(2)] SnapshotInfo Snapshot,
        [Field(3)] ulong Offset,
        [Field(4)] ReadOnlyMemory<byte> Bytes,
        [Field(5)] uint Crc32C,
        [Field(6)] Instant SentAt
    ) : IPeerMessage;

    /// <summary>
    /// Reports how many bytes of a snapshot have arrived, which is the offset to continue from.
    /// <paramref name="Installed"/> means that the snapshot is complete and in use.
    /// </summary>
    [Message("raft.chunk-progress")]
    public sealed partial record SnapshotProgress(
        Term Term,
        [Field(2)] LogPosition Snapshot,
        [Field(3)] ulong Received,
        [Field(4)] bool Installed,
        [Field(5)] Instant SentAt
    ) : IPeerMessage;

    /// <summary>Describes a snapshot: its log position, the membership there, and its size in bytes.</summary>
    [Wire("raft-snapshot-info")]
    public sealed partial record SnapshotInfo(
        [Field(1)] LogPosition Position,
        [Field(2)] TimeSpan LogTime,
        [Field(3)] Membership Membership,
        [Field(4)] ulong Size
    );

    // Inputs from the member's actor to the Raft rules.

    public interface IInput
    {
        Instant Now { get; }
    }

    /// <summary>A timer tick, frequent enough that no deadline is late by more than a tenth of a heartbeat.</summary>
    public sealed record Tick(Instant Now) : IInput;

    public sealed record Received(Instant Now, MemberId From, IPeerMessage Message) : IInput;

    /// <summary>Proposes commands as one batch. <paramref name="Tag"/> identifies it in the response.</summary>
    public sealed record Propose(Instant Now, ulong Tag, uint Count, ReadOnlyMemory<byte> Payload) : IInput;

    /// <summary>Requests the index that must be applied before a read is up to date.</summary>
    public sealed record AskRead(Instant Now, ulong Tag) : IInput;

    /// <summary>Reports that the log is on disk up to a position.</summary>
    public sealed record Stored(Instant Now, LogPosition UpTo) : IInput;

    /// <summary>Reports that the state machine has applied all entries up to an index.</summary>
    public sealed record Applied(Instant Now, LogIndex UpTo) : IInput;

    /// <summary>Reports a full or broken log disk. The member can't lead until <see cref="DiskWorks"/>.</summary>
    public sealed record DiskFails(Instant Now) : IInput;

    public sealed record DiskWorks(Instant Now) : IInput;

    public enum Change
    {
        AddObserver = 0,
        Promote = 1,
        Demote = 2,
        Remove = 3,
    }

    public sealed record ChangeMembership(Instant Now, ulong Tag, Change Change, MemberId Member) : IInput;

    /// <summary>Transfers the leadership to another member.</summary>
    public sealed record Transfer(Instant Now, ulong Tag, MemberId To) : IInput;

    /// <summary>Hands the leadership to another member, because this one is about to stop.</summary>
    public sealed record Retire(Instant Now, ulong Tag) : IInput;

    /// <summary>Reports a new snapshot of the state, which allows the log before it to be trimmed.</summary>
    /// <param name="Free">The index up to which the log's size limit overrides the number of entries to keep.</param>
    public sealed record SnapshotMade(Instant Now, SnapshotInfo Snapshot, LogIndex Free = default) : IInput;

    /// <summary>
    /// Reports that the snapshot to be sent to a member was replaced by a newer one, whose first chunk is being sent.
    /// </summary>
    public sealed record SnapshotReplaced(Instant Now, MemberId For, SnapshotInfo Snapshot) : IInput;

    /// <summary>Asks the leader to hand over to this member.</summary>
    public sealed record AttemptCoup(Instant Now, ulong Tag) : IInput;

    /// <summary>Reports that a received snapshot is complete, verified and installed as the state.</summary>
    public sealed record SnapshotInstalled(Instant Now, MemberId From, SnapshotInfo Snapshot, Instant SentAt) : IInput;

    // Effects from the Raft rules to the member's actor, in order of durability.

    public abstract record Effect;

    /// <summary>
    /// Writes to the log and acts as a barrier. The effects after it, and those that follow a barrier in later steps,
    /// wait until this write and all earlier ones are on stable storage.
    /// </summary>
    /// <param name="TruncateFrom">The index from which the log is truncated before the batches are appended.</param>
    public sealed record Persist(Term Term, MemberId? Vote, LogIndex? TruncateFrom, ImmutableArray<LogBatch> Batches)
        : Effect;

    public sealed record Send(MemberId To, IPeerMessage Message) : Effect;

    /// <summary>Applies the entries up to an index, which are committed and on this member's disk.</summary>
    public sealed record Commit(LogIndex UpTo) : Effect;

    /// <summary>
    /// Reports where a proposal was appended. A later <see cref="Commit"/> confirms it, or <see cref="Lost"/> makes its
    /// outcome unknown.
    /// </summary>
    public sealed record Accepted(ulong Tag, LogIndex First, LogIndex Last) : Effect;

    /// <summary>Reports that a request was rejected and had no effect.</summary>
    public sealed record NotTaken(ulong Tag, MemberId? Leader, string Why) : Effect;

    /// <summary>Reports lost leadership. The outcome of accepted proposals above the index is unknown.</summary>
    public sealed record Lost(LogIndex Above) : Effect;

    /// <summary>
    /// Serves a read once <paramref name="At"/> is applied. The result is valid only if <paramref name="Confirmed"/> is
    /// set or the lease still holds after the value was read (<see cref="Lease.Holds"/>).
    /// </summary>
    public sealed record ReadFrom(ulong Tag, LogIndex At, bool Confirmed) : Effect;

    /// <summary>Reports that a requested membership change or leadership transfer has started.</summary>
    public sealed record Taken(ulong Tag) : Effect;

    /// <summary>Sends a member one chunk of a snapshot, starting at an offset.</summary>
    public sealed record SendSnapshot(MemberId To, SnapshotInfo Snapshot, ulong Offset, Instant SentAt) : Effect;

    /// <summary>
    /// Stores a valid chunk, replies with the progress, and installs the snapshot once it is complete.
    /// </summary>
    public sealed record KeepChunk(MemberId From, SnapshotChunk Chunk) : Effect;

    /// <summary>Trims the log up to and including an index.</summary>
    public sealed record Trim(LogIndex UpTo) : Effect;

    /// <summary>
    /// Reads entries from disk for a member that is behind the in-memory tail. The result comes back as
    /// <see cref="LogRead"/>.
    /// </summary>
    public sealed record ReadLog(MemberId For, LogIndex From, ulong MaxBytes) : Effect;

    /// <summary>The result of <see cref="ReadLog"/>, which is empty if the entries have been trimmed.</summary>
    public sealed record LogRead(Instant Now, MemberId For, LogPosition Previous, ImmutableArray<LogBatch> Batches)
        : IInput;

    /// <summary>Logs a message for operators.</summary>
    public sealed record Note(string Text) : Effect;
}
