using System.ComponentModel;
using Eos.Gateway;
using Eos.Wire;

namespace Eos.Api;

/// <summary>Lists all message types that clients and gateways exchange.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClientMessages
{
    public static readonly IReadOnlyList<Manifest> All =
    [
        .. GatewayWire.Manifests,
        .. GatewayEntryWire.Manifests,
        .. FeedProtocol.Manifests,
        .. HandleProtocol.Manifests,
        .. HoldProtocol.Manifests,
        .. KeyProtocol.Manifests,
        .. UploadProtocol.Manifests,
        .. LeaseProtocol.Manifests,
        .. MountProtocol.Manifests,
        .. PrefetchProtocol.Manifests,
        .. WorkflowProtocol.Manifests,
        .. GatewayOwnershipWire.Manifests,
        .. AdminWire.Manifests,
        .. GatewayWire.TreeManifests,
    ];

    public static ManifestTable Table { get; } = new(All);
}
