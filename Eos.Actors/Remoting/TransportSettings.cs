using Akka.Configuration;

namespace Eos.Remoting;

/// <summary>The transport settings, read from Akka.NET's <c>akka.remote.dot-netty.tcp</c>.</summary>
/// <param name="Hostname">The host to bind and advertise; empty for all interfaces and the machine name.</param>
/// <param name="PublicHostname">A different host to advertise, or empty.</param>
/// <param name="Port">The port to listen on, or 0 for any free port.</param>
/// <param name="PublicPort">A different port to advertise, or 0.</param>
/// <param name="IsClient">Whether the system does not listen; nodes reply on the connections it opens.</param>
/// <param name="ConnectTimeout">The timeout for connecting and, separately, for the TLS handshake.</param>
/// <param name="MaxFrameSize">The max message size, in bytes.</param>
internal sealed record TransportSettings(
    string Hostname,
    string PublicHostname,
    int Port,
    int PublicPort,
    bool IsClient,
    TimeSpan ConnectTimeout,
    int MaxFrameSize,
    int Backlog
)
{
    public static TransportSettings From(Config tcp) =>
        new(
            tcp.GetString("hostname", ""),
            tcp.GetString("public-hostname", ""),
            tcp.GetInt("port"),
            tcp.GetInt("public-port"),
            tcp.GetBoolean("client"),
            tcp.GetTimeSpan("connection-timeout"),
            (int)(
                tcp.GetByteSize("maximum-frame-size")
                ?? throw new ConfigurationException("akka.remote.dot-netty.tcp.maximum-frame-size is not set")
            ),
            tcp.GetInt("backlog")
        );
}
