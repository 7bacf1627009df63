using System.Net;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Carries the messages of one client to a gateway, and the replies back. It may lose messages:
/// <see cref="GatewayLink"/> sends them again.
/// </summary>
internal interface IGatewayTransport : IAsyncDisposable
{
    /// <summary>Begins to connect. Called once, before anything is sent.</summary>
    void Start(ITransportUser user);

    /// <summary>Never blocks.</summary>
    void Send(object message);

    /// <summary>
    /// Sends a message to which nothing has come back, by another way if the transport has one. Never blocks.
    /// </summary>
    void SendAgain(object message) => Send(message);

    /// <summary>The claim together with the credential that this transport has for it, if it has one.</summary>
    ValueTask<GatewayProtocol.Claim> ProveAsync(GatewayProtocol.Claim claim, CancellationToken cancel) =>
        ValueTask.FromResult(claim);

    /// <summary>Opens a connection to a data port.</summary>
    ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel) =>
        PinnedTls.DialAsync(dataPort, cancel);

    /// <summary>Why nothing comes back. Null: a node is connected, or the transport can't tell.</summary>
    ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) => ValueTask.FromResult<LinkProblem?>(null);
}

/// <summary>Whom a transport tells what happens. Any thread may call.</summary>
internal interface ITransportUser
{
    void HandleReply(GatewayProtocol.IReply reply);

    /// <summary>Another gateway than before answers from now on.</summary>
    void HandleNewGateway();

    /// <summary>No reply will come any more.</summary>
    void HandleClosed();
}
