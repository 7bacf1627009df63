using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Kv.KvProtocol;

namespace Eos.Kv;

// Snapshots of persistent actors, stored in chunks.
public static partial class SystemProtocol
{
    /// <summary>Stores one chunk of a snapshot. The snapshot becomes visible when all its chunks are stored.</summary>
    [Message("kv.entry.put-snapshot")]
    public sealed partial record PutSnapshot(
        [Field(1)] string PersistenceId,
        [Field(2)] Fence Fence,
        [Field(3)] long SequenceNr,
        [Field(4)] long Timestamp,
        [Field(5, Signed = true)] int Chunk,
        [Field(6, Signed = true)] int Chunks,
        [Field(7)] ReadOnlyMemory<byte> Bytes
    ) : IEntry;

    /// <summary>Deletes the snapshots whose sequence number and timestamp are in the given ranges.</summary>
    [Message("kv.entry.drop-snapshots")]
    public sealed partial record DropSnapshots(
        [Field(1)] string PersistenceId,
        [Field(2)] Fence Fence,
        [Field(3)] long MinSequenceNr,
        [Field(4)] long MaxSequenceNr,
        [Field(5)] long MinTimestamp,
        [Field(6)] long MaxTimestamp
    ) : IEntry;

    /// <summary>Finds the newest complete snapshot in the given ranges.</summary>
    [Message("kv.question.find-snapshot")]
    public sealed partial record FindSnapshot(
        [Field(1)] string PersistenceId,
        [Field(2)] long MinSequenceNr,
        [Field(3)] long MaxSequenceNr,
        [Field(4)] long MinTimestamp,
        [Field(5)] long MaxTimestamp
    ) : IQuestion
    {
        /// <summary>Whether to return the bytes of a snapshot that has one chunk.</summary>
        [Field(6)]
        internal bool WithBytes { get; init; }
    }

    /// <param name="Chunks">The number of chunks, or 0 if no snapshot was found.</param>
    [Message("kv.answer.snapshot-found")]
    public sealed partial record SnapshotFound(
        [Field(1)] long SequenceNr,
        [Field(2)] long Timestamp,
        [Field(3, Signed = true)] int Chunks
    ) : IAnswer
    {
        /// <summary>The whole snapshot, or empty if its chunks must be read.</summary>
        [Field(4)]
        internal ReadOnlyMemory<byte> Bytes { get; init; }
    }

    [Message("kv.question.read-snapshot")]
    public sealed partial record ReadSnapshot(
        [Field(1)] string PersistenceId,
        [Field(2)] long SequenceNr,
        [Field(3, Signed = true)] int Chunk
    ) : IQuestion;

    /// <param name="Bytes">The chunk, or null if the snapshot has been deleted.</param>
    public sealed record SnapshotBytes(ReadOnlyMemory<byte>? Bytes) : IAnswer;

    /// <summary>
    /// Lists, in a stable order, the persistence ids with a prefix whose journals have at least <c>MinEvents</c> events
    /// after their last snapshot.
    /// </summary>
    /// <param name="After">The id after which to continue, or empty to start at the first.</param>
    [Message("kv.question.find-long-journals")]
    public sealed partial record FindLongJournals(
        [Field(1)] string Prefix,
        [Field(2)] string After,
        [Field(3)] long MinEvents
    ) : IQuestion;

    /// <param name="Next">The id after which to continue the scan, or empty if the scan is complete.</param>
    [Message("kv.answer.long-journals-found")]
    public sealed partial record LongJournalsFound(
        [Field(1, As = nameof(KvCodecs.Id))] ImmutableArray<string> Ids,
        [Field(2)] string Next
    ) : IAnswer;
}
