using Eos.Gateway;

namespace Eos.Client;

/// <summary>
/// Sends requests to a gateway. It retries an unanswered request until the caller cancels it, and acknowledges streamed
/// responses.
/// </summary>
public interface IGatewayLink : IAsyncDisposable
{
    /// <summary>The data transfer settings for clients that use this link.</summary>
    TransferSettings Transfer { get; }

    /// <summary>Adds the link's credentials, if it has any, to the caller's claim.</summary>
    ValueTask<GatewayProtocol.Claim> ProveAsync(GatewayProtocol.Claim claim, CancellationToken cancel) =>
        ValueTask.FromResult(claim);

    /// <summary>Reports to the user why a request is waiting.</summary>
    void Notify(string text) { }

    /// <summary>
    /// Sends a request and returns its replies in order. The last is a stall or a <see cref="GatewayProtocol.IFinal"/>,
    /// but never <see cref="GatewayProtocol.Unknown"/>.
    /// </summary>
    IAsyncEnumerable<GatewayProtocol.IReply> AskAsync(GatewayProtocol.IRequest request, CancellationToken cancel);
}
