using System.ComponentModel;
using Eos.Wire;

namespace Eos.Instance;

/// <summary>Encodes the configuration messages that nodes exchange.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class InstanceWire
{
    public static IEnumerable<Manifest> Manifests => InstanceProtocol.Manifests;
}
