using System.Net.Sockets;

namespace Eos.Kernel;

/// <summary>
/// Makes the kernel probe an idle connection. A peer that has rebooted resets it at the first probe, and a peer that is
/// gone fails it after the last one. The kernel of a slow or frozen process still responds.
/// </summary>
/// <param name="IdleSeconds">The time without any packet before the first probe.</param>
internal sealed record TcpKeepAlive(int IdleSeconds, int IntervalSeconds, int Probes)
{
    /// <summary>Finds a reboot within seconds, and tolerates half a minute without a network.</summary>
    public static TcpKeepAlive Outgoing { get; } = new(IdleSeconds: 4, IntervalSeconds: 2, Probes: 15);

    /// <exception cref="SocketException">The connection is already closed.</exception>
    public void ApplyTo(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, IdleSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, IntervalSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
    }
}
