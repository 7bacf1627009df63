using System.Net;
using System.Net.Sockets;
using Eos.Kernel;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Eos.Host.Callers;

/// <summary>Where a port listens.</summary>
/// <param name="setting">The key that chooses the port.</param>
/// <param name="defaultPort">
/// The port of nodes that do not choose. Several may run on one machine: it is given up for any free one.
/// Null: it has no such default.
/// </param>
internal sealed class DefaultEndPoint(IPAddress address, int port, string setting, int? defaultPort = null)
    : IPEndPoint(address, port)
{
    /// <summary>The key that chooses the address.</summary>
    public string BindSetting { get; init; } = "eos.http.bind";

    /// <param name="fallsBack">Whether any port gives way, not only the default one.</param>
    /// <exception cref="EosException">EBUSY: another process has the port that was chosen.</exception>
    /// <exception cref="IOException">The same for a port without such a default.</exception>
    public Socket Listen(bool fallsBack)
    {
        try
        {
            return Listen(this);
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            if (fallsBack || Port == defaultPort)
                return Listen(new IPEndPoint(Address, 0));
            var text = $"port {Port} is in use by another process ({setting})";
            throw defaultPort is null ? new IOException(text) : new EosException(Errno.Busy, text);
        }
        catch (SocketException e)
            when (e.SocketErrorCode
                    is SocketError.AccessDenied
                        or SocketError.AddressNotAvailable
                        or SocketError.AddressFamilyNotSupported
            )
        {
            var key = e.SocketErrorCode == SocketError.AccessDenied ? setting : BindSetting;
            throw new EosException(Errno.Invalid, $"the node can't listen at {this} ({key}): {e.Message}");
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
