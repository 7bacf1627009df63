using System.ComponentModel;
using Eos.Wire;
using static Eos.Journal.KvDoorProtocol;

namespace Eos.Journal;

/// <summary>Encodes stored events, and the messages between metadata store clients and endpoints.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class JournalWire
{
    private static readonly Shape<Item> ItemCodec = new(
        "kv-request",
        (v, w) =>
        {
            w.UInt(1, v.Number);
            w.Bytes(2, v.Bytes.Span);
        },
        r => new Item(r.UInt(1), r.Bytes(2))
    );

    private static readonly Shape<Fate> FateCodec = new(
        "kv-fate",
        (v, w) =>
        {
            w.UInt(1, v.Number);
            w.UInt(2, (ulong)v.Kind);
            w.Bytes(3, v.Answer.Span);
            w.Text(4, v.Leader);
            w.Text(5, v.Why);
        },
        r => new Fate(r.UInt(1), (FateKind)r.UInt32(2), r.Bytes(3), r.Text(4), r.Text(5))
    );

    /// <summary>The codec for an event and the metadata that is needed to deserialize it.</summary>
    internal static readonly Shape<StoredEvent> Stored = new(
        "stored-event",
        (v, w) =>
        {
            w.Bytes(1, v.Payload.Span);
            w.Int(2, v.SerializerId);
            w.Text(3, v.SerializerManifest);
            w.Text(4, v.Manifest);
            w.Text(5, v.Writer);
            w.Int(6, v.Timestamp);
        },
        r => new StoredEvent(r.Bytes(1), checked((int)r.Int(2)), r.Text(3), r.Text(4), r.Text(5), r.Int(6))
    );

    /// <summary>The codec for a snapshot, whose bytes are then stored in chunks.</summary>
    internal static readonly Shape<StoredSnapshot> Snapshot = new(
        "stored-snapshot",
        (v, w) =>
        {
            w.Bytes(1, v.Payload.Span);
            w.Int(2, v.SerializerId);
            w.Text(3, v.SerializerManifest);
        },
        r => new StoredSnapshot(r.Bytes(1), checked((int)r.Int(2)), r.Text(3))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<Requests>(
                "kv.requests",
                (m, w) =>
                {
                    w.Parts(1, ItemCodec, m.Entries);
                    w.Parts(2, ItemCodec, m.Questions);
                },
                r => new Requests(r.Parts(1, ItemCodec), r.Parts(2, ItemCodec))
            ),
            Manifest.Create<Answers>(
                "kv.answers",
                (m, w) =>
                {
                    w.Parts(1, FateCodec, m.Entries);
                    w.Parts(2, FateCodec, m.Questions);
                },
                r => new Answers(r.Parts(1, FateCodec), r.Parts(2, FateCodec))
            ),
            // These are stored in the metadata store or a snapshot store and are never sent. They are listed so that
            // the wire contract covers them.
            Manifest.Create("journal.e.stored", Stored.Write, Stored.Read),
            Manifest.Create("journal.stored-snapshot", Snapshot.Write, Snapshot.Read),
            Manifest.Create<StoredPage>(
                "journal.page",
                (m, w) => w.Bytes(1, m.Bytes.Span),
                r => new StoredPage(r.Bytes(1))
            ),
        ];
}

/// <summary>An event as the metadata store holds it.</summary>
/// <param name="SerializerManifest">The serializer's type hint.</param>
/// <param name="Manifest">The event adapter's manifest, which is usually empty.</param>
/// <param name="Timestamp">The time of the write in UTC ticks, by the writer's clock.</param>
internal sealed record StoredEvent(
    ReadOnlyMemory<byte> Payload,
    int SerializerId,
    string SerializerManifest,
    string Manifest,
    string Writer,
    long Timestamp
);

/// <summary>A snapshot as the metadata store holds it.</summary>
internal sealed record StoredSnapshot(ReadOnlyMemory<byte> Payload, int SerializerId, string SerializerManifest);
