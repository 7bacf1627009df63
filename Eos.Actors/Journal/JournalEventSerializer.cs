using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>Converts events to and from bytes with the actor system's serializers.</summary>
internal sealed class JournalEventSerializer(ExtendedActorSystem system, long maxBytes, IClock clock)
{
    /// <summary>Serializes an atomic write. The result is a rejection if that fails or is too large.</summary>
    /// <param name="prepare">Applies the event adapters.</param>
    public WriteBytes Serialize(AtomicWrite write, Func<AtomicWrite, AtomicWrite> prepare)
    {
        try
        {
            var events = (IEnumerable<IPersistentRepresentation>)prepare(write).Payload;
            var index = events.Select(e => e.Payload).OfType<Indexed>().SelectMany(e => e.Rows).ToImmutableArray();
            var now = clock.Now.ToDateTimeOffset().UtcTicks;
            var bytes = Akka.Serialization.Serialization.WithTransport(system, () =>
                events.Select(e => Write(e, now)).ToImmutableArray()
            );
            var result = new WriteBytes(write.LowestSequenceNr, bytes, index, null);
            return result.Size <= maxBytes
                ? result
                : Rejected(
                    write,
                    new ArgumentException(
                        $"{write.PersistenceId}: the {write.Size} event(s) from number {write.LowestSequenceNr} take {result.Size} bytes, but an atomic write is limited to {maxBytes}"
                    )
                );
        }
        catch (Exception refusal)
        {
            return Rejected(write, refusal);
        }
    }

    public Persistent Read(string id, JournalEvent e)
    {
        var stored = StoredEvent.Codec.Decode(e.Bytes);
        var payload = system.Serialization.Deserialize(
            stored.Payload.ToArray(),
            stored.SerializerId,
            stored.SerializerManifest
        );
        return new Persistent(
            payload,
            e.SequenceNr,
            id,
            stored.Manifest,
            writerGuid: stored.Writer,
            timestamp: stored.Timestamp
        );
    }

    private ReadOnlyMemory<byte> Write(IPersistentRepresentation e, long now)
    {
        var payload = e.Payload is Indexed indexed ? indexed.Event : e.Payload;
        var serializer = system.Serialization.FindSerializerFor(payload);
        return StoredEvent.Codec.Encode(
            new StoredEvent(
                serializer.ToBinary(payload),
                serializer.Identifier,
                Akka.Serialization.Serialization.ManifestFor(serializer, payload),
                e.Manifest,
                e.WriterGuid,
                now
            )
        );
    }

    private static WriteBytes Rejected(AtomicWrite write, Exception refusal) =>
        new(write.LowestSequenceNr, [], [], refusal);
}
