using System.Net.WebSockets;
using Eos.Api;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// Serves remote CLI clients over a WebSocket, with the same frames as the Unix socket. The caller is identified by its
/// certificate or Kerberos ticket, or is <c>nobody</c>. Tokens are sent in each request.
/// </summary>
/// <param name="connectionHandler">Returns null while the node starts.</param>
internal sealed class ClientEndpoint(
    Func<ClientConnectionHandler?> connectionHandler,
    HttpLogins logins,
    DataTunnel tunnel,
    ILogger log,
    CancellationToken stopping
)
{
    public async Task RunAsync(HttpContext http)
    {
        if (!http.WebSockets.IsWebSocketRequest)
        {
            await HttpFailure.WriteErrorAsync(http, Errno.Invalid, "this path is for 'eos --mgm URL'");
            return;
        }
        if (http.Request.Query.TryGetValue(SocketFrames.TunnelQuery, out var dataPort))
        {
            await tunnel.RunAsync(http, $"{dataPort}");
            return;
        }

        if (connectionHandler() is not { } clients)
        {
            await HttpFailure.WriteErrorAsync(http, Errno.TryAgain, "the node is starting");
            return;
        }

        try
        {
            await ServeAsync(http, clients, await logins.WithTicketAsync(http, HttpCaller.Read(http)));
        }
        catch (CredentialException refused)
        {
            http.Response.Headers[SocketFrames.RefusalHeader] = Uri.EscapeDataString(refused.Message);
            await HttpFailure.WriteErrorAsync(http, Errno.AccessDenied, refused.Message);
        }
    }

    private async Task ServeAsync(HttpContext http, ClientConnectionHandler clients, CallerCredentials caller)
    {
        var lease = http.Features.GetRequiredFeature<ConnectionBudget.Lease>();
        lease.MoveTo(caller.Identity);
        http.Response.Headers[SocketFrames.ProtocolHeader] = caller.Protocol;
        if (HttpCaller.IsRelayed(http))
            http.Response.Headers[SocketFrames.TunnelHeader] = "on";
        using var socket = await http.WebSockets.AcceptWebSocketAsync();
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
            await clients.RunAsync(stream, caller, lease.Rejection, end.Token);
        }
        catch (Exception e)
            when (e
                    is OperationCanceledException
                        or WebSocketException
                        or IOException
                        or InvalidDataException
                        or OverflowException
            )
        {
            log.LogDebug("the command-line client at {Host} disconnected: {Text}", caller.Host, e.Message);
        }
    }
}
