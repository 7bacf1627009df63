using System.Net.WebSockets;
using Eos.Api;
using Eos.Client;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// Serves remote CLI clients over a WebSocket, with the same frames as the Unix socket. The caller is identified by its
/// certificate, Kerberos ticket or issuer's token, or is <c>nobody</c>. Tokens of Eos are sent in each request.
/// </summary>
/// <param name="connectionHandler">Returns null while the node starts.</param>
internal sealed class ClientEndpoint(
    Func<ClientConnectionHandler?> connectionHandler,
    NodeLogins logins,
    DataTunnel tunnel,
    ILogger log,
    CancellationToken stopping
)
{
    /// <summary>The time after which a client must present its token again, in case its key was withdrawn.</summary>
    private static readonly TimeSpan MaxTokenSession = TimeSpan.FromHours(1);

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
            await ServeAsync(http, clients, await AuthenticateAsync(http));
        }
        catch (CredentialException refused)
        {
            // Writing the error clears the headers that are already set.
            http.Response.OnStarting(() =>
            {
                http.Response.Headers[SocketFrames.RefusalHeader] = Uri.EscapeDataString(refused.Message);
                return Task.CompletedTask;
            });
            await HttpFailure.WriteErrorAsync(http, Errno.AccessDenied, refused.Message);
        }
    }

    /// <exception cref="CredentialException">The credentials are invalid.</exception>
    private async Task<CallerCredentials> AuthenticateAsync(HttpContext http)
    {
        var caller = HttpCaller.Read(http);
        if (!GridCredential.LooksLikeJwt(caller.Token))
            return await logins.ForHttp.WithTicketAsync(http, caller);
        if (!http.Request.IsHttps)
            throw new CredentialException("the token of an external issuer is accepted only over TLS");

        var issuers = logins.Issuers ?? throw new CredentialException("the node accepts no tokens of external issuers");
        try
        {
            return caller with { Identity = await issuers.VerifyAsync(caller.Token, http.RequestAborted) };
        }
        catch (EosException invalid)
        {
            throw new CredentialException(invalid.Message);
        }
    }

    private async Task ServeAsync(HttpContext http, ClientConnectionHandler clients, CallerCredentials caller)
    {
        var lease = http.Features.GetRequiredFeature<ConnectionBudget.Lease>();
        lease.MoveTo(caller.Identity);
        http.Response.Headers[SocketFrames.ProtocolHeader] = caller.Protocol;
        if (caller.Identity.Credentials == Identity.Proof.Issuer)
            http.Response.Headers[SocketFrames.TokenHeader] = "on";
        if (HttpCaller.IsRelayed(http))
            http.Response.Headers[SocketFrames.TunnelHeader] = "on";
        using var socket = await http.WebSockets.AcceptWebSocketAsync();
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        if (caller.Identity.ExpiresAt - SystemClock.Instance.Now.ToDateTimeOffset().UtcDateTime is { } rest)
            end.CancelAfter(TimeSpan.FromTicks(Math.Clamp(rest.Ticks, 0, MaxTokenSession.Ticks)));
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
