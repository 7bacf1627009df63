using System.ComponentModel;
using Eos.Wire;

namespace Eos.Admin;

/// <summary>The wire format of the compaction and cache messages.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UpkeepWire
{
    public static IEnumerable<Manifest> Manifests => UpkeepProtocol.Manifests;
}
