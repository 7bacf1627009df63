using System.Net;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Carries one client's messages to a gateway, and the replies back. Messages may be lost; <see cref="GatewayLink"/>
/// retries them.
/// </summary>
internal interface IGatewayTransport : IAsyncDisposable
{
    /// <summary>Starts connecting. Called once, before anything is sent.</summary>
    void Start(ITransportListener user);

    /// <summary>Sends a message without blocking.</summary>
    void Send(object message);

    /// <summary>Resends an unanswered message without blocking, over another route if there is one.</summary>
    void SendAgain(object message) => Send(message);

    /// <summary>Adds the transport's credentials, if it has any, to the claim.</summary>
    ValueTask<GatewayProtocol.Claim> ProveAsync(GatewayProtocol.Claim claim, CancellationToken cancel) =>
        ValueTask.FromResult(claim);

    /// <summary>Opens a connection to a data port.</summary>
    ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel) =>
        PinnedTls.DialAsync(dataPort, cancel);

    /// <summary>Returns why no responses arrive, or null if a node is connected or the cause is unknown.</summary>
    ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) => ValueTask.FromResult<LinkProblem?>(null);
}

/// <summary>Receives the events of a transport. The methods may be called on any thread.</summary>
internal interface ITransportListener
{
    void HandleReply(GatewayProtocol.IReply reply);

    /// <summary>Called when the transport has connected to a different gateway.</summary>
    void HandleNewGateway();

    /// <summary>Called when the transport has closed and no more replies will arrive.</summary>
    void HandleClosed();
}
