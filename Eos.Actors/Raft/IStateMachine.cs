using System.ComponentModel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// An entry submitted to the log. Exactly one of the three callbacks is called, once, on any thread, and it must return
/// quickly.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ISubmission
{
    /// <summary>The entry's bytes, in a format that the state machine defines.</summary>
    ReadOnlyMemory<byte> Entry { get; }

    /// <summary>Called with the state machine's result once the entry is committed and applied locally.</summary>
    void Applied(object outcome);

    /// <summary>Called if the entry was rejected. It has had no effect and never will.</summary>
    /// <param name="leader">The member that may accept the entry, if known.</param>
    void Refused(MemberId? leader, string why);

    /// <summary>Called if the outcome is unknown. Only a retry with the same operation id can determine it.</summary>
    void Unknown(string why);
}

/// <summary>
/// A linearizable query: it must see every write acknowledged before it began. Completed once, on any thread.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IReading
{
    /// <summary>Called with the result, whose type depends on the state machine's query.</summary>
    void Answered(object answer);

    /// <summary>Called if this member cannot serve the query. The query has had no effect.</summary>
    void Refused(MemberId? leader, string why);
}

/// <summary>The callbacks from a state machine to the member that feeds it. They may be called on any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStateMachineOwner
{
    /// <summary>Reports that all entries up to an index are applied and visible to reads.</summary>
    void Applied(LogIndex upTo);

    /// <summary>
    /// Reports that the state up to a snapshot is durable, so a member can start from it and the log can be trimmed.
    /// </summary>
    void Kept(SnapshotInfo snapshot);

    /// <summary>
    /// Rereads applied batches that the state's disk has lost. Yields none if the log no longer has them.
    /// </summary>
    /// <param name="found">
    /// Called once, on any thread, with the batches from that index on, or a prefix of them. Uncommitted batches may
    /// follow.
    /// </param>
    void ReadAgain(LogIndex from, Action<IReadOnlyList<LogBatch>> found);

    /// <summary>Reports that the state's disk is full or failing, or with null that it has recovered.</summary>
    void Disk(Exception? trouble);

    /// <summary>
    /// Reports that snapshots cannot be exported or imported, or with null that they can again. The member keeps
    /// running, and members that need the snapshot wait.
    /// </summary>
    void Snapshots(Exception? trouble);

    /// <summary>Reports that the state is corrupt or unusable, so the member must stop.</summary>
    void Failed(Exception why);
}

/// <summary>A chunk of a snapshot's bytes.</summary>
/// <param name="Snapshot">The requested snapshot, or a newer one, in which case the chunk starts at offset 0.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SnapshotPiece(SnapshotInfo Snapshot, ulong Offset, ReadOnlyMemory<byte> Bytes);

/// <summary>
/// A member's replicated state machine. It works on its own threads; every method queues work and returns. It receives
/// committed, stored batches in order and without gaps after <see cref="Opened"/>, also after a crash, and applies each
/// exactly once. It asks its owner for batches that its disk loses while running.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStateMachine : IDisposable
{
    /// <summary>
    /// The position and membership of the state file when it was opened. An empty file has position 0.
    /// </summary>
    SnapshotInfo Opened { get; }

    /// <summary>Applies a batch.</summary>
    /// <param name="own">
    /// The submissions of the batch's entries, in order, or null if they were not made through this member.
    /// </param>
    void Apply(LogBatch batch, IReadOnlyList<ISubmission>? own);

    /// <summary>Answers queries from a state that has applied <paramref name="at"/>.</summary>
    /// <param name="current">
    /// Called after each result. If false, the query goes to <paramref name="stale"/> unanswered.
    /// </param>
    /// <param name="logTime">The current log time according to the leader.</param>
    void Read(
        LogIndex at,
        TimeSpan logTime,
        IReadOnlyList<IReading> readings,
        Func<bool> current,
        Action<IReadOnlyList<IReading>> stale
    );

    /// <summary>
    /// Reads part of a snapshot. If that snapshot no longer exists or was never written, a newer one is used.
    /// </summary>
    void Export(SnapshotInfo snapshot, ulong offset, int maxBytes, Action<SnapshotPiece> found);

    /// <summary>
    /// Stores a snapshot chunk from another member. The last chunk, once verified, installs the snapshot.
    /// </summary>
    /// <param name="kept">Receives the number of bytes stored so far, and whether the snapshot was installed.</param>
    void Import(SnapshotChunk piece, Action<ulong, bool> kept);

    /// <summary>
    /// Returns the state's digest after an entry whose index is a multiple of the digest interval, or null if it is not
    /// available.
    /// </summary>
    string? DigestAt(LogIndex index);

    /// <summary>
    /// Starts rebuilding lost state. Stale reads and copies are rejected until the given entry is applied.
    /// </summary>
    internal void BeginRebuild(LogIndex until) { }
}
