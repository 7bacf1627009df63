using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>Connects through the Unix socket of a local node, without a key or an actor system.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SocketLink
{
    /// <summary>Creates a link over one socket. It connects immediately and reconnects until disposed.</summary>
    public static GatewayLink To(string path) => To([path], null);

    /// <summary>Creates a link over the first socket that responds, with failover to the others.</summary>
    /// <param name="notices">See <see cref="GatewayLink.Notices"/>.</param>
    /// <param name="otherwise">
    /// The network endpoints and key file to fall back to when no socket responds, or null to retry the sockets
    /// indefinitely.
    /// </param>
    public static GatewayLink To(
        IReadOnlyList<string> paths,
        (IReadOnlyList<string> Endpoints, string KeyFile)? otherwise,
        Action<string>? notices = null
    )
    {
        ArgumentOutOfRangeException.ThrowIfZero(paths.Count);
        var settings = ClientSettings.From(new Settings(Settings.Reference, "eos.client"));
        IGatewayTransport transport = otherwise is var (endpoints, keyFile)
            ? new FallbackTransport(paths, settings.Silence, () => ClusterLink.Connect(endpoints, keyFile))
            : new SocketTransport(paths, settings.Silence, null);
        return new GatewayLink(transport, settings) { Notices = notices };
    }

    /// <summary>Creates a link over the first socket that responds, and never over another one after that.</summary>
    internal static GatewayLink ToFirst(IReadOnlyList<string> paths, Action<string>? notices = null)
    {
        var settings = ClientSettings.From(new Settings(Settings.Reference, "eos.client"));
        var transport = new SocketTransport(paths, settings.Silence, null) { KeepsFirst = true };
        return new GatewayLink(transport, settings) { Notices = notices };
    }
}
