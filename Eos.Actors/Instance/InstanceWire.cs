using System.ComponentModel;
using Eos.Wire;

namespace Eos.Instance;

/// <summary>Encodes the configuration messages that nodes exchange.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class InstanceWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<InstanceProtocol.Wake>(
                "instance.wake",
                (m, w) => w.UInt(1, m.Version),
                r => new InstanceProtocol.Wake(r.UInt(1))
            ),
        ];
}
