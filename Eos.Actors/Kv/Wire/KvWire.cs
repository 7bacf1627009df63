using System.ComponentModel;
using Eos.Wire;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Encodes entries, queries and responses as a kind number followed by fields. Entries are stored in logs, and
/// responses in the rows of <see cref="Once"/>, so kinds may be added but never changed or reused. A new field that an
/// older member would skip requires a new kind, or the members would diverge.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class KvWire
{
    private static readonly WireTypeTable<IEntry> Entries = new(
        "entry",
        [
            (1, UserCommands.Manifest),
            (2, Once.Manifest),
            (3, AcquireLease.Manifest),
            (4, RenewLease.Manifest),
            (5, AcquireBound.Manifest),
            (6, ReleaseLease.Manifest),
            (7, ClaimJournal.Manifest),
            (8, AppendJournal.Manifest),
            (9, TrimJournal.Manifest),
            (10, PutSnapshot.Manifest),
            (11, DropSnapshots.Manifest),
            (12, TakeNumbers.Manifest),
            (13, SetConfiguration.Manifest),
            (14, AcquireRole.Manifest),
            (15, ClearKeys.Manifest),
            (16, PutPages.Manifest),
            (17, DropPages.Manifest),
        ]
    );

    private static readonly WireTypeTable<IQuestion> Questions = new(
        "question",
        [
            (1, UserReads.Manifest),
            (2, LookAtLeases.Manifest),
            (3, ReadJournal.Manifest),
            (4, ScanIndex.Manifest),
            (5, FindSnapshot.Manifest),
            (6, ReadSnapshot.Manifest),
            (7, ReadConfiguration.Manifest),
            (8, ReadPages.Manifest),
            (9, ListPages.Manifest),
            (10, FindLongJournals.Manifest),
        ]
    );

    private static readonly WireTypeTable<IAnswer> Answers = new(
        "answer",
        [
            (1, KvAnswerWire.Replies),
            (2, Refused.Manifest),
            (3, Done.Manifest),
            (4, LeaseGranted.Manifest),
            (5, LeaseHeld.Manifest),
            (6, Leases.Manifest),
            (7, Claimed.Manifest),
            (8, JournalEvents.Manifest),
            (9, IndexRows.Manifest),
            (10, SnapshotFound.Manifest),
            (11, KvAnswerWire.SnapshotBytes),
            (12, NumbersTaken.Manifest),
            (13, ConfigurationSet.Manifest),
            (14, KvAnswerWire.ConfigurationRead),
            (15, NotKept.Manifest),
            (16, PagesRead.Manifest),
            (17, PageKeys.Manifest),
            (18, LongJournalsFound.Manifest),
        ]
    );

    /// <summary>The codec of an entry nested in another message. A missing entry decodes as a no-op.</summary>
    public static readonly Shape<IEntry> Entry = new(
        "kv-entry",
        (v, w) => w.Bytes(1, Encode(v).Span),
        r => r.Bytes(1) is { IsEmpty: false } bytes ? DecodeEntry(bytes) : new UserCommands([])
    );

    /// <summary>The codec of a query nested in another message. A missing query decodes as an empty one.</summary>
    public static readonly Shape<IQuestion> Question = new(
        "kv-question",
        (v, w) => w.Bytes(1, Encode(v).Span),
        r => r.Bytes(1) is { IsEmpty: false } bytes ? DecodeQuestion(bytes) : new UserReads([])
    );

    /// <summary>The codec of a response nested in another message.</summary>
    public static readonly Shape<IAnswer> Answer = new(
        "kv-answer",
        (v, w) => w.Bytes(1, Encode(v).Span),
        r => r.Bytes(1) is { IsEmpty: false } bytes ? DecodeAnswer(bytes) : Done.Instance
    );

    public static IEnumerable<Manifest> Manifests =>
        [.. Entries.Manifests, .. Questions.Manifests, .. Answers.Manifests];

    public static ReadOnlyMemory<byte> Encode(IEntry entry) => Entries.Encode(entry, KvEntryWire.EstimateSize(entry));

    public static ReadOnlyMemory<byte> Encode(IQuestion question) => Questions.Encode(question, 128);

    public static ReadOnlyMemory<byte> Encode(IAnswer answer) => Answers.Encode(answer, 128);

    /// <summary>Decodes an entry, which shares the given bytes.</summary>
    /// <exception cref="UnknownKindException">The kind is unknown. Skipping it would make members diverge.</exception>
    public static IEntry DecodeEntry(ReadOnlyMemory<byte> bytes) => Entries.Decode(bytes);

    public static IQuestion DecodeQuestion(ReadOnlyMemory<byte> bytes) => Questions.Decode(bytes);

    public static IAnswer DecodeAnswer(ReadOnlyMemory<byte> bytes) => Answers.Decode(bytes);
}
