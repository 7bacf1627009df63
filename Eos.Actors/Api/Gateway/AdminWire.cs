using System.ComponentModel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Lists administrative commands and their reports.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AdminWire
{
    public static IEnumerable<Manifest> Manifests =>
        [Administer.Manifest, Report.Manifest, Stalled.Manifest, Elsewhere.Manifest];
}
