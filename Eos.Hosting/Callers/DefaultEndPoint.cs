using System.Net;
using System.Net.Sockets;
using Eos.Kernel;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Eos.Host.Callers;

/// <summary>A listening address with an optional fallback port.</summary>
/// <param name="setting">The key of the port setting.</param>
/// <param name="defaultPort">
/// The default port, or null. If it is in use, for example by another node on the same machine, any free port is used
/// instead.
/// </param>
internal sealed class DefaultEndPoint(IPAddress address, int port, string setting, int? defaultPort = null)
    : IPEndPoint(address, port)
{
    /// <summary>The key of the bind address setting.</summary>
    public string BindSetting { get; init; } = "eos.http.bind";

    /// <summary>Starts listening. With <c>fallsBack</c>, even a non-default port falls back to a free one.</summary>
    /// <exception cref="EosException">EBUSY: the configured port is in use.</exception>
    /// <exception cref="IOException">The port is in use and has no default.</exception>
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
            throw new EosException(Errno.Invalid, $"the node can't listen at {this} ({key}): {ErrorText.Of(e)}");
        }
    }

    /// <summary>Binds and listens. Two processes may both bind a port, but only one can listen on it.</summary>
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
