using System.Net;
using System.Net.Sockets;
using Eos.Kernel;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Eos.Host.Callers;

/// <summary>Where a port of `root://` or WebDAV listens.</summary>
/// <param name="setting">The key that chooses the port.</param>
/// <param name="defaultPort">
/// The port of nodes that do not choose. Several may run on one machine: it is given up for any free one.
/// </param>
internal sealed class DefaultEndPoint(IPAddress address, int port, string setting, int defaultPort)
    : IPEndPoint(address, port)
{
    /// <exception cref="EosException">EBUSY: another process has the port that was chosen.</exception>
    public Socket Listen()
    {
        try
        {
            return Listen(this);
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return Port == defaultPort
                ? Listen(new IPEndPoint(Address, 0))
                : throw new EosException(Errno.Busy, $"port {Port} is in use by another process ({setting})");
        }
    }

    /// <summary>Two processes may bind one port; only one of them can listen.</summary>
    private static Socket Listen(EndPoint place)
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(place);
        try
        {
            socket.Listen();
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
