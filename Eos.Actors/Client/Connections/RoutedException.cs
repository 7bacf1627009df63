using System.ComponentModel;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The EREMOTE error: a path route or an access rule redirects the caller to another instance.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RoutedException(GatewayProtocol.Elsewhere to) : EosException(Errno.Remote, TextOf(to))
{
    public GatewayProtocol.Elsewhere To { get; } = to;

    private static string TextOf(GatewayProtocol.Elsewhere to) =>
        (to.Path.Length > 0 ? $"{to.Path}: is served by " : "requests are sent to ")
        + $"{to.Host}:{to.Port}"
        + (to.HttpPort > 0 ? $" (http {to.HttpPort})" : "")
        + "; send the request there";
}
