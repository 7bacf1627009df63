using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Kv.KvProtocol;

namespace Eos.Kv;

/// <summary>
/// Defines Eos's internal requests to the state machine, for leases with fencing tokens, journals, snapshots, indexes,
/// counters and configuration. No Redis command can access their rows. A token is the index of the log entry that
/// granted it, and all times are log time.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class SystemProtocol
{
    /// <summary>Represents the outcome of a system log entry or the response to a system query.</summary>
    public interface IAnswer;

    /// <summary>Indicates that a system request was rejected and nothing was changed.</summary>
    [Message("kv.answer.refused")]
    public sealed partial record Refused([Field(1, Is32Bit = true)] Errno Why, [Field(2)] string Text) : IAnswer
    {
        /// <summary>This cannot be a field, because answers are stored and are part of the members' digest.</summary>
        internal ErrorReason Reason => ReleasedErrors.ReasonOf(ErrorReason.None, Why, Text);
    }

    [Message("kv.answer.done")]
    public sealed partial record Done : IAnswer
    {
        public static readonly Done Instance = new();
    }

    // Client sessions: a retried entry gets its original response.

    /// <summary>
    /// Wraps an entry so that it is applied once, however often it is sent. The caller has received the responses for
    /// all operation numbers below <paramref name="AnsweredBelow"/>, so those are discarded.
    /// </summary>
    [Message("kv.entry.once")]
    public sealed partial record Once(
        [Field(1)] OpId Op,
        [Field(2)] ulong AnsweredBelow,
        [Field(3, As = nameof(KvWire.Entry))] IEntry Entry
    ) : IEntry;

    /// <summary>
    /// Indicates that the entry is a retry and was not applied. The original result is no longer stored, because it was
    /// too large, has expired or was acknowledged.
    /// </summary>
    [Message("kv.answer.not-kept")]
    public sealed partial record NotKept : IAnswer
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
    [Message("kv.entry.acquire-lease")]
    public sealed partial record AcquireLease(
        [Field(1)] string Name,
        [Field(2)] string Holder,
        [Field(3)] TimeSpan Duration
    ) : ILeaseEntry;

    /// <summary>
    /// Acquires a lease like <see cref="AcquireLease"/>, but the holder loses it when its session expires, and so must
    /// not act without a valid session. Fails with ESTALE if the holder has no session.
    /// </summary>
    /// <param name="Sessions">The prefix that, followed by the holder, forms a session's name.</param>
    [Message("kv.entry.acquire-role")]
    public sealed partial record AcquireRole(
        [Field(1)] string Name,
        [Field(2)] string Holder,
        [Field(3)] TimeSpan Duration,
        [Field(4)] string Sessions
    ) : ILeaseEntry;

    /// <summary>
    /// Renews a lease by token. Fails with ESTALE if it has expired or has another holder. A node's expired session is
    /// renewed unless another node has taken over from it.
    /// </summary>
    [Message("kv.entry.renew-lease")]
    public sealed partial record RenewLease(
        [Field(1)] string Name,
        [Field(2)] ulong Token,
        [Field(3)] TimeSpan Duration
    ) : ILeaseEntry;

    /// <summary>Acquires a lease that expires with another one, as shard leases do with a node's session.</summary>
    [Message("kv.entry.acquire-bound")]
    public sealed partial record AcquireBound(
        [Field(1)] string Name,
        [Field(2)] string Holder,
        [Field(3)] Fence Session
    ) : ILeaseEntry;

    /// <summary>Releases a timed or bound lease. Succeeds even if the lease is not held.</summary>
    [Message("kv.entry.release-lease")]
    public sealed partial record ReleaseLease([Field(1)] string Name, [Field(2)] ulong Token) : ILeaseEntry;

    [Message("kv.answer.lease-granted")]
    public sealed partial record LeaseGranted([Field(1)] string Name, [Field(2)] ulong Token, [Field(3)] TimeSpan Until)
        : IAnswer;

    /// <summary>
    /// Rejects <see cref="AcquireLease"/>, <see cref="AcquireRole"/> or <see cref="AcquireBound"/>, and gives the
    /// current holder and the remaining time.
    /// </summary>
    [Message("kv.answer.lease-held")]
    public sealed partial record LeaseHeld(
        [Field(1)] string Name,
        [Field(2)] string Holder,
        [Field(3)] ulong Token,
        [Field(4)] TimeSpan Remaining
    ) : IAnswer;

    [Message("kv.question.look-at-leases")]
    public sealed partial record LookAtLeases([Field(1)] string Prefix) : IQuestion;

    /// <param name="Remaining">Zero or less if the lease has expired but its row still exists.</param>
    [Wire("kv-lease")]
    public sealed partial record LeaseRow(
        [Field(1)] string Name,
        [Field(2)] string Holder,
        [Field(3)] ulong Token,
        [Field(4)] TimeSpan Remaining
    );

    [Message("kv.answer.leases")]
    public sealed partial record Leases([Field(1)] ImmutableArray<LeaseRow> Rows, [Field(2)] TimeSpan LogTime)
        : IAnswer;

    /// <summary>Identifies a writer by a lease and its token. Valid until the lease expires in log time.</summary>
    [Wire("kv-fence")]
    public readonly partial record struct Fence([Field(1)] string Lease, [Field(2)] ulong Token);

    // Journals.

    /// <summary>
    /// Makes the fence the only writer of the persistence id, and returns the highest sequence number. Later holders of
    /// its lease inherit the claim. An empty journal without a valid writer is also claimed by its first append.
    /// </summary>
    [Message("kv.entry.claim-journal")]
    public sealed partial record ClaimJournal([Field(1)] string PersistenceId, [Field(2)] Fence Fence) : IEntry;

    [Message("kv.answer.claimed")]
    public sealed partial record Claimed([Field(1)] long HighestSequenceNr) : IAnswer;

    /// <summary>
    /// Appends events if the fence is valid and has claimed the journal, and the journal ends at
    /// <paramref name="ExpectedSequenceNr"/>. Otherwise fails with ESTALE and changes nothing.
    /// </summary>
    [Message("kv.entry.append-journal")]
    public sealed partial record AppendJournal(
        [Field(1)] string PersistenceId,
        [Field(2)] Fence Fence,
        [Field(3)] long ExpectedSequenceNr,
        [Field(4)] ImmutableArray<ReadOnlyMemory<byte>> Events,
        [Field(5)] ImmutableArray<IndexOp> Index
    ) : IEntry;

    /// <summary>Deletes events up to a sequence number. The highest sequence number is preserved.</summary>
    [Message("kv.entry.trim-journal")]
    public sealed partial record TrimJournal(
        [Field(1)] string PersistenceId,
        [Field(2)] Fence Fence,
        [Field(3)] long ToSequenceNr
    ) : IEntry;

    [Message("kv.question.read-journal")]
    public sealed partial record ReadJournal(
        [Field(1)] string PersistenceId,
        [Field(2)] long From,
        [Field(3)] long To,
        [Field(4, Signed = true)] int MaxBytes
    ) : IQuestion;

    /// <param name="More">Whether more events follow, up to <see cref="ReadJournal.To"/>.</param>
    [Message("kv.answer.journal-events")]
    public sealed partial record JournalEvents(
        [Field(1)] ImmutableArray<JournalEvent> Events,
        [Field(2)] long HighestSequenceNr,
        [Field(3)] bool More
    ) : IAnswer
    {
        /// <summary>The lease whose holder may write without a claim, or empty if there is none.</summary>
        [Field(4)]
        internal string Lease { get; init; } = "";
    }

    [Wire("kv-journal-event")]
    public readonly partial record struct JournalEvent(
        [Field(1)] long SequenceNr,
        [Field(2)] ReadOnlyMemory<byte> Bytes
    );

    /// <summary>
    /// Sets, deletes or adds a number to a row of a named index, atomically with the events that cause the change.
    /// </summary>
    [Wire("kv-index-op")]
    public sealed partial record IndexOp(
        [Field(1)] string Index,
        [Field(2)] ReadOnlyMemory<byte> Key,
        [Field(3, As = nameof(IndexOp.ChangeField))] IndexChange Change,
        [Field(4)] ReadOnlyMemory<byte> Value,
        [Field(5)] long Number
    )
    {
        private static void ChangeField(FieldWriter w, int field, IndexChange value) => w.UInt(field, (ulong)value);

        private static IndexChange ChangeField(FieldReader r, int field) =>
            (IndexChange)r.UInt32(field) is var change && Enum.IsDefined(change)
                ? change
                : throw new InvalidDataException($"unknown index change {(uint)change}");
    }

    public enum IndexChange
    {
        Set = 0,
        Delete = 1,
        Add = 2,
    }

    /// <summary>Requests the index rows whose keys have a prefix, starting after a given key.</summary>
    [Message("kv.question.scan-index")]
    public sealed partial record ScanIndex(
        [Field(1)] string Index,
        [Field(2)] ReadOnlyMemory<byte> Prefix,
        [Field(3)] ReadOnlyMemory<byte> After,
        [Field(4, Signed = true)] int MaxRows
    ) : IQuestion;

    [Message("kv.answer.index-rows")]
    public sealed partial record IndexRows([Field(1)] ImmutableArray<KvRow> Rows, [Field(2)] bool More) : IAnswer;

    // Pages: parts of snapshots that are stored separately.

    /// <param name="Bytes">The page's content, or empty if no page has this key.</param>
    public readonly record struct PageRow(ulong Key, ReadOnlyMemory<byte> Bytes);

    /// <summary>Stores pages for a persistence id, replacing any pages with the same keys.</summary>
    [Message("kv.entry.put-pages")]
    public sealed partial record PutPages(
        [Field(1)] string PersistenceId,
        [Field(2)] Fence Fence,
        [Field(3, 4, As = nameof(KvCodecs.Pages))] ImmutableArray<PageRow> Pages
    ) : IEntry;

    /// <summary>Deletes pages. Missing pages are ignored.</summary>
    [Message("kv.entry.drop-pages")]
    public sealed partial record DropPages(
        [Field(1)] string PersistenceId,
        [Field(2)] Fence Fence,
        [Field(3)] ImmutableArray<ulong> Keys
    ) : IEntry;

    [Message("kv.question.read-pages")]
    public sealed partial record ReadPages([Field(1)] string PersistenceId, [Field(2)] ImmutableArray<ulong> Keys)
        : IQuestion;

    /// <summary>Holds as many of the requested pages as fit, in order. The rest must be requested again.</summary>
    [Message("kv.answer.pages-read")]
    public sealed partial record PagesRead([Field(1, 2, As = nameof(KvCodecs.Pages))] ImmutableArray<PageRow> Pages)
        : IAnswer;

    /// <summary>Lists the page keys of a persistence id, starting at a given key.</summary>
    [Message("kv.question.list-pages")]
    public sealed partial record ListPages([Field(1)] string PersistenceId, [Field(2)] ulong From) : IQuestion;

    [Message("kv.answer.page-keys")]
    public sealed partial record PageKeys([Field(1)] ImmutableArray<ulong> Keys, [Field(2)] bool More) : IAnswer;

    // Counters and configuration.

    /// <summary>Allocates a range of numbers from a counter. They are never allocated again.</summary>
    [Message("kv.entry.take-numbers")]
    public sealed partial record TakeNumbers([Field(1)] string Counter, [Field(2)] ulong Count) : IEntry;

    [Message("kv.answer.numbers-taken")]
    public sealed partial record NumbersTaken([Field(1)] ulong First, [Field(2)] ulong Count) : IAnswer;
}
