using System.Net;
using System.Net.Sockets;
using Akka.Configuration;

namespace Eos.Host;

/// <summary>Where a node listens, given the name by which others reach it.</summary>
internal static class NodeAddresses
{
    public const string BindKey = "eos.node.bind";

    /// <summary>An IPv6 address in brackets, so that a port can follow it.</summary>
    public static string Bracketed(string host) => host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host;

    /// <summary>The addresses for remoting and for all other ports.</summary>
    /// <param name="bind">Empty: they follow from the host.</param>
    /// <exception cref="ConfigurationException">The machine has no such address.</exception>
    public static (string Remoting, string Others) ListeningFor(string host, string bind)
    {
        if (bind.Length > 0)
            return IPAddress.TryParse(bind, out var given) && IsLocal(given)
                ? (bind, bind)
                : throw new ConfigurationException($"{BindKey} is '{bind}', which is no address of this machine");
        var addresses = Resolve(host);
        var all =
            Socket.OSSupportsIPv6
            && addresses.Any(address =>
                address.AddressFamily == AddressFamily.InterNetworkV6
                && (!IPAddress.IsLoopback(address) || addresses.Length == 1)
            )
                ? "::"
                : "0.0.0.0";

        // Debian gives the machine's name to 127.0.1.1, and behind NAT the name leads to the router. Others then know
        // an address that this machine can't tell, of either family.
        var isOwn =
            HostSettings.IsLoopback(host)
            || (addresses is [var first, ..] && !IPAddress.IsLoopback(first) && IsLocal(first));
        return isOwn ? (host, all)
            : Socket.OSSupportsIPv6 && IsLocal(IPAddress.IPv6Any) ? ("::", "::")
            : (all, all);
    }

    /// <summary>IPv4 first, as remoting chooses. Empty: the name is not known.</summary>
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

    /// <summary>Binds a socket as the node's ports do, and closes it.</summary>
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
