using System.ComponentModel;
using Eos.Wire;

namespace Eos.Namespace;

/// <summary>Lists the mover's messages, events and snapshots.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MoverWire
{
    public static IEnumerable<Manifest> Manifests => MoverProtocol.Manifests;
}
