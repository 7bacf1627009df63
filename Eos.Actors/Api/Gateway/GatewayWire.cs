using System.ComponentModel;
using Eos.Gateway;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Lists the requests and responses of gateways.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GatewayWire
{
    internal static readonly Shape<string> LineCodec = new("line", (v, w) => w.Text(1, v), r => r.Text(1));

    /// <summary>The messages of <see cref="GatewayProtocol"/> that no other list has.</summary>
    public static IEnumerable<Manifest> Manifests =>
        GatewayProtocol.Manifests.Without([
            .. AdminWire.Manifests,
            .. GatewayEntryWire.Manifests,
            .. GatewayOwnershipWire.Manifests,
            .. TreeManifests,
        ]);

    public static IEnumerable<Manifest> TreeManifests =>
        [
            RemoveTree.Manifest,
            CheckNamespace.Manifest,
            Find.Manifest,
            Acknowledge.Manifest,
            Abandon.Manifest,
            TreePart.Manifest,
            TreeDone.Manifest,
        ];
}
