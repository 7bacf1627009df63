using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// The way to an instance from a machine on which one of its nodes runs: by Unix socket, without a key and without an
/// actor system.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SocketLink
{
    /// <summary>A link by one socket. It connects at once, and again for as long as it is there.</summary>
    public static GatewayLink To(string path) => To([path], null);

    /// <summary>A link by the first of some sockets that answers, then by the next one.</summary>
    /// <param name="notices">See <see cref="GatewayLink.Notices"/>.</param>
    /// <param name="otherwise">The endpoints and the key file of the network, for when no socket answers any more;
    ///     null: the sockets are tried for ever.</param>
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
}
