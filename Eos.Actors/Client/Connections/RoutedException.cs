using System.ComponentModel;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// A path route or an access rule redirects the caller to another instance. The errno is EREMOTE. If the rule applies
/// only after a failure, it is that failure's errno, so that code which probes for a missing file works as without it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RoutedException(GatewayProtocol.Elsewhere to)
    : EosException(to.Why == Errno.None ? Errno.Remote : to.Why, TextOf(to))
{
    public GatewayProtocol.Elsewhere To { get; } = to;

    private static string TextOf(GatewayProtocol.Elsewhere to) =>
        (to.Path.Length > 0 ? $"{to.Path}: is served by " : "requests are sent to ")
        + $"{to.Host}:{to.Port}"
        + (to.HttpPort > 0 ? $" (http {to.HttpPort})" : "")
        + "; send the request there";
}
