using System.Net;

namespace Eos.Client;

/// <summary>A link that knows how to reach the data ports, which may lie behind a reverse proxy.</summary>
internal interface IRoutedLink : IGatewayLink
{
    /// <summary>Whether the gateway has responded recently.</summary>
    bool IsAnswering { get; }

    /// <inheritdoc cref="IGatewayTransport.ConnectAsync"/>
    ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel);
}
