using System.ComponentModel;
using Eos.Wire;

namespace Eos.Namespace;

/// <summary>Lists the messages and events for totals. It stores nothing, but its name is released.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TotalsStore
{
    public static IEnumerable<Manifest> Manifests => TotalsProtocol.Manifests;
}
