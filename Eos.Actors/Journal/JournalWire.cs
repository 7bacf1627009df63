using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Journal;

/// <summary>Encodes stored events, and the messages between metadata store clients and endpoints.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class JournalWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            .. KvDoorProtocol.Manifests,
            // These are stored in the metadata store or a snapshot store and are never sent. They are listed so that
            // the wire contract covers them.
            Manifest.Create("journal.e.stored", StoredEvent.Codec.Write, StoredEvent.Codec.Read),
            Manifest.Create("journal.stored-snapshot", StoredSnapshot.Codec.Write, StoredSnapshot.Codec.Read),
            StoredPage.Manifest,
        ];
}

/// <summary>An event as the metadata store holds it.</summary>
/// <param name="SerializerManifest">The serializer's type hint.</param>
/// <param name="Manifest">The event adapter's manifest, which is usually empty.</param>
/// <param name="Timestamp">The time of the write in UTC ticks, by the writer's clock.</param>
[Wire("stored-event")]
internal sealed partial record StoredEvent(
    [Field(1)] ReadOnlyMemory<byte> Payload,
    [Field(2, Signed = true)] int SerializerId,
    [Field(3)] string SerializerManifest,
    [Field(4)] string Manifest,
    [Field(5)] string Writer,
    [Field(6)] long Timestamp
);

/// <summary>A snapshot as the metadata store holds it.</summary>
[Wire("stored-snapshot")]
internal sealed partial record StoredSnapshot(
    [Field(1)] ReadOnlyMemory<byte> Payload,
    [Field(2, Signed = true)] int SerializerId,
    [Field(3)] string SerializerManifest
);
