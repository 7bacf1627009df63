using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Kv.KvProtocol;

namespace Eos.Kv;

/// <summary>
/// Defines Eos's internal requests to the state machine, for leases with fencing tokens, journals, snapshots, indexes,
/// counters and configuration. No Redis command can access their rows. A token is the index of the log entry that
/// granted it, and all times are log time.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SystemProtocol
{
    /// <summary>Represents the outcome of a system log entry or the response to a system query.</summary>
    public interface IAnswer;

    /// <summary>Indicates that a system request was rejected and nothing was changed.</summary>
    public sealed record Refused(Errno Why, string Text) : IAnswer;

    public sealed record Done : IAnswer
    {
        public static readonly Done Instance = new();
    }

    // Client sessions: a retried entry gets its original response.

    /// <summary>
    /// Wraps an entry so that it is applied once, however often it is sent. The caller has received the responses for
    /// all operation numbers below <paramref name="AnsweredBelow"/>, so those are discarded.
    /// </summary>
    public sealed record Once(OpId Op, ulong AnsweredBelow, IEntry Entry) : IEntry;

    /// <summary>
    /// Indicates that the entry is a retry and was not applied. The original result is no longer stored, because it was
    /// too large, has expired or was acknowledged.
    /// </summary>
    public sealed record NotKept : IAnswer
    {
        public static readonly NotKept Instance = new();
    }

    // Leases.

    /// <summary>
    /// Marks a lease entry. Its response never waits for the state file, because nodes depend on timely renewals.
    /// </summary>
    public interface ILeaseEntry : IEntry;

    /// <summary>
    /// Acquires a lease, or renews it with the same token for its current holder. The response is
    /// <see cref="LeaseHeld"/> if the lease has another holder.
    /// </summary>
    public sealed record AcquireLease(string Name, string Holder, TimeSpan Duration) : ILeaseEntry;

    /// <summary>
    /// Acquires a lease like <see cref="AcquireLease"/>, but the holder loses it when its session expires, and so must
    /// not act without a valid session. Fails with ESTALE if the holder has no session.
    /// </summary>
    /// <param name="Sessions">The prefix that, followed by the holder, forms a session's name.</param>
    public sealed record AcquireRole(string Name, string Holder, TimeSpan Duration, string Sessions) : ILeaseEntry;

    /// <summary>Renews a lease by token. Fails with ESTALE if it has expired or has another holder.</summary>
    public sealed record RenewLease(string Name, ulong Token, TimeSpan Duration) : ILeaseEntry;

    /// <summary>Acquires a lease that expires with another one, as shard leases do with a node's session.</summary>
    public sealed record AcquireBound(string Name, string Holder, Fence Session) : ILeaseEntry;

    /// <summary>Releases a timed or bound lease. Succeeds even if the lease is not held.</summary>
    public sealed record ReleaseLease(string Name, ulong Token) : ILeaseEntry;

    public sealed record LeaseGranted(string Name, ulong Token, TimeSpan Until) : IAnswer;

    /// <summary>
    /// Rejects <see cref="AcquireLease"/>, <see cref="AcquireRole"/> or <see cref="AcquireBound"/>, and gives the
    /// current holder and the remaining time.
    /// </summary>
    public sealed record LeaseHeld(string Name, string Holder, ulong Token, TimeSpan Remaining) : IAnswer;

    public sealed record LookAtLeases(string Prefix) : IQuestion;

    /// <param name="Remaining">Zero or less if the lease has expired but its row still exists.</param>
    public sealed record LeaseRow(string Name, string Holder, ulong Token, TimeSpan Remaining);

    public sealed record Leases(ImmutableArray<LeaseRow> Rows, TimeSpan LogTime) : IAnswer;

    /// <summary>Identifies a writer by a lease and its token. Valid until the lease expires in log time.</summary>
    public readonly record struct Fence(string Lease, ulong Token);

    // Journals.

    /// <summary>
    /// Makes the fence the only writer of the persistence id, and returns the highest sequence number. A recovery
    /// starts with this entry. An empty journal without a valid writer is also claimed by its first append.
    /// </summary>
    public sealed record ClaimJournal(string PersistenceId, Fence Fence) : IEntry;

    public sealed record Claimed(long HighestSequenceNr) : IAnswer;

    /// <summary>
    /// Appends events if the fence is valid and has claimed the journal, and the journal ends at
    /// <paramref name="ExpectedSequenceNr"/>. Otherwise fails with ESTALE and changes nothing.
    /// </summary>
    public sealed record AppendJournal(
        string PersistenceId,
        Fence Fence,
        long ExpectedSequenceNr,
        ImmutableArray<ReadOnlyMemory<byte>> Events,
        ImmutableArray<IndexOp> Index
    ) : IEntry;

    /// <summary>Deletes events up to a sequence number. The highest sequence number is preserved.</summary>
    public sealed record TrimJournal(string PersistenceId, Fence Fence, long ToSequenceNr) : IEntry;

    public sealed record ReadJournal(string PersistenceId, long From, long To, int MaxBytes) : IQuestion;

    /// <param name="More">Whether more events follow, up to <see cref="ReadJournal.To"/>.</param>
    public sealed record JournalEvents(ImmutableArray<JournalEvent> Events, long HighestSequenceNr, bool More)
        : IAnswer;

    public readonly record struct JournalEvent(long SequenceNr, ReadOnlyMemory<byte> Bytes);

    /// <summary>
    /// Sets, deletes or adds a number to a row of a named index, atomically with the events that cause the change.
    /// </summary>
    public sealed record IndexOp(
        string Index,
        ReadOnlyMemory<byte> Key,
        IndexChange Change,
        ReadOnlyMemory<byte> Value,
        long Number
    );

    public enum IndexChange
    {
        Set = 0,
        Delete = 1,
        Add = 2,
    }

    /// <summary>Requests the index rows whose keys have a prefix, starting after a given key.</summary>
    public sealed record ScanIndex(string Index, ReadOnlyMemory<byte> Prefix, ReadOnlyMemory<byte> After, int MaxRows)
        : IQuestion;

    public sealed record IndexRows(ImmutableArray<KvRow> Rows, bool More) : IAnswer;

    // Snapshots of persistent actors, stored in chunks.

    /// <summary>Stores one chunk of a snapshot. The snapshot becomes visible when all its chunks are stored.</summary>
    public sealed record PutSnapshot(
        string PersistenceId,
        Fence Fence,
        long SequenceNr,
        long Timestamp,
        int Chunk,
        int Chunks,
        ReadOnlyMemory<byte> Bytes
    ) : IEntry;

    /// <summary>Deletes the snapshots whose sequence number and timestamp are in the given ranges.</summary>
    public sealed record DropSnapshots(
        string PersistenceId,
        Fence Fence,
        long MinSequenceNr,
        long MaxSequenceNr,
        long MinTimestamp,
        long MaxTimestamp
    ) : IEntry;

    /// <summary>Finds the newest complete snapshot in the given ranges.</summary>
    public sealed record FindSnapshot(
        string PersistenceId,
        long MinSequenceNr,
        long MaxSequenceNr,
        long MinTimestamp,
        long MaxTimestamp
    ) : IQuestion;

    /// <param name="Chunks">The number of chunks, or 0 if no snapshot was found.</param>
    public sealed record SnapshotFound(long SequenceNr, long Timestamp, int Chunks) : IAnswer;

    public sealed record ReadSnapshot(string PersistenceId, long SequenceNr, int Chunk) : IQuestion;

    /// <param name="Bytes">The chunk, or null if the snapshot has been deleted.</param>
    public sealed record SnapshotBytes(ReadOnlyMemory<byte>? Bytes) : IAnswer;

    /// <summary>
    /// Lists, in a stable order, the persistence ids with a prefix whose journals have at least <c>MinEvents</c> events
    /// after their last snapshot.
    /// </summary>
    /// <param name="After">The id after which to continue, or empty to start at the first.</param>
    public sealed record FindLongJournals(string Prefix, string After, long MinEvents) : IQuestion;

    /// <param name="Next">The id after which to continue the scan, or empty if the scan is complete.</param>
    public sealed record LongJournalsFound(ImmutableArray<string> Ids, string Next) : IAnswer;

    // Pages: parts of snapshots that are stored separately.

    /// <param name="Bytes">The page's content, or empty if no page has this key.</param>
    public readonly record struct PageRow(ulong Key, ReadOnlyMemory<byte> Bytes);

    /// <summary>Stores pages for a persistence id, replacing any pages with the same keys.</summary>
    public sealed record PutPages(string PersistenceId, Fence Fence, ImmutableArray<PageRow> Pages) : IEntry;

    /// <summary>Deletes pages. Missing pages are ignored.</summary>
    public sealed record DropPages(string PersistenceId, Fence Fence, ImmutableArray<ulong> Keys) : IEntry;

    public sealed record ReadPages(string PersistenceId, ImmutableArray<ulong> Keys) : IQuestion;

    /// <summary>Holds as many of the requested pages as fit, in order. The rest must be requested again.</summary>
    public sealed record PagesRead(ImmutableArray<PageRow> Pages) : IAnswer;

    /// <summary>Lists the page keys of a persistence id, starting at a given key.</summary>
    public sealed record ListPages(string PersistenceId, ulong From) : IQuestion;

    public sealed record PageKeys(ImmutableArray<ulong> Keys, bool More) : IAnswer;

    // Counters and configuration.

    /// <summary>Allocates a range of numbers from a counter. They are never allocated again.</summary>
    public sealed record TakeNumbers(string Counter, ulong Count) : IEntry;

    public sealed record NumbersTaken(ulong First, ulong Count) : IAnswer;

    /// <summary>
    /// Atomically sets configuration keys; a null value deletes its key. If <c>IfVersion</c> is given, it must equal
    /// the current version. If a fence is given, it must be valid.
    /// </summary>
    public sealed record SetConfiguration(
        ulong? IfVersion,
        ImmutableSortedDictionary<string, string?> Changes,
        Fence? Fence
    ) : IEntry;

    public sealed record ConfigurationSet(ulong Version) : IAnswer;

    /// <summary>Reads all keys with a prefix, unless the configuration still has the given version.</summary>
    public sealed record ReadConfiguration(string Prefix, ulong? UnlessVersion) : IQuestion
    {
        /// <summary>The approximate page size in bytes, or 0 to have the client fetch all pages.</summary>
        internal int MaxBytes { get; init; }

        /// <summary>The <see cref="ConfigurationRead.Last"/> of the previous page.</summary>
        internal string After { get; init; } = "";
    }

    /// <param name="Values">The keys and values, or null if the version has not changed.</param>
    public sealed record ConfigurationRead(ulong Version, ImmutableSortedDictionary<string, string>? Values) : IAnswer
    {
        /// <summary>The last key of this page in row order, or empty if no page follows.</summary>
        internal string Last { get; init; } = "";

        internal bool More => Last.Length > 0;
    }
}
