using System.Net;
using System.Net.Sockets;
using Akka.Configuration;

namespace Eos.Host;

/// <summary>Determines the addresses that a node listens on from its public host name.</summary>
internal static class NodeAddresses
{
    public const string BindKey = "eos.node.bind";

    /// <summary>Encloses an IPv6 address in brackets, so that a port can be appended.</summary>
    public static string Bracketed(string host) => host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host;

    /// <summary>Returns the listening addresses for remoting and for all other ports.</summary>
    /// <param name="bind">The address to bind to, or empty to derive the addresses from the host.</param>
    /// <exception cref="ConfigurationException">The bind address does not belong to this machine.</exception>
    public static (string Remoting, string Others) ListeningFor(string host, string bind)
    {
        if (bind.Length > 0)
            return IPAddress.TryParse(bind, out var given) && IsLocal(given)
                ? (bind, bind)
                : throw new ConfigurationException($"{BindKey} is '{bind}', which is not an address of this machine");
        var addresses = Resolve(host);
        var all =
            Socket.OSSupportsIPv6
            && addresses.Any(address =>
                address.AddressFamily == AddressFamily.InterNetworkV6
                && (!IPAddress.IsLoopback(address) || addresses.Length == 1)
            )
                ? "::"
                : "0.0.0.0";

        // Debian maps the host name to 127.0.1.1, and behind NAT the name resolves to the router. Peers then use an
        // IPv4 or IPv6 address that this machine cannot determine.
        var isOwn =
            HostSettings.IsLoopback(host)
            || (addresses is [var first, ..] && !IPAddress.IsLoopback(first) && IsLocal(first));
        return isOwn ? (host, all)
            : Socket.OSSupportsIPv6 && IsLocal(IPAddress.IPv6Any) ? ("::", "::")
            : (all, all);
    }

    /// <summary>Resolves a host, IPv4 addresses first as remoting does. Returns an empty array on failure.</summary>
    public static IPAddress[] Resolve(string host)
    {
        try
        {
            return IPAddress.TryParse(host, out var literal)
                ? [literal]
                :
                [
                    .. Dns.GetHostAddresses(host)
                        .OrderBy(address => address.AddressFamily != AddressFamily.InterNetwork),
                ];
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }

    /// <summary>Tests a port by binding a socket in the same way as the node's endpoints, and closing it.</summary>
    public static SocketError TryListen(IPAddress address, int port)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.Bind(new IPEndPoint(address, port));
            socket.Listen();
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
    }

    private static bool IsLocal(IPAddress address) => TryListen(address, 0) == SocketError.Success;
}
