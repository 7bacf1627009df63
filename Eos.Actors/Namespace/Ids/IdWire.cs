using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Wire;
using static Eos.Namespace.IdProtocol;

namespace Eos.Namespace;

/// <summary>Serializes the messages, events and snapshots of the id allocator.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class IdWire
{
    private static readonly Shape<KeyValuePair<Counter, ulong>> CounterCodec = new(
        "counter",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Key);
            w.UInt(2, v.Value);
        },
        r => KeyValuePair.Create((Counter)r.UInt(1), r.UInt(2))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            .. IdProtocol.Manifests,
            Manifest.Create<IdState>(
                "id.snapshot",
                (m, w) => w.Parts(1, CounterCodec, m.Next),
                r => new IdState(r.Parts(1, CounterCodec).ToImmutableSortedDictionary())
            ),
        ];
}
