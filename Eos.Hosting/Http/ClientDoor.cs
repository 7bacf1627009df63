using System.Formats.Asn1;
using System.Net;
using System.Net.WebSockets;
using Eos.Api;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// The command line of users on other machines: a WebSocket with the frames of the Unix socket. The caller is whom its
/// certificate or its ticket of Kerberos names, else nobody. Tokens travel in the requests.
/// </summary>
/// <param name="conversations">Null while the node starts.</param>
/// <param name="logins">Null: no ticket of Kerberos counts.</param>
internal sealed class ClientDoor(
    Func<ClientConversations?> conversations,
    Authentications? logins,
    ILogger log,
    CancellationToken stopping
)
{
    private const string Negotiate = "Negotiate ";
    private const string KerberosMechanism = "1.2.840.113554.1.2.2";

    public async Task RunAsync(HttpContext http)
    {
        if (!http.WebSockets.IsWebSocketRequest)
        {
            await HttpFailure.AnswerForPeopleAsync(http, Errno.Invalid, "this path is for 'eos --mgm URL'");
            return;
        }
        if (conversations() is not { } clients)
        {
            await HttpFailure.AnswerForPeopleAsync(http, Errno.TryAgain, "the node is starting");
            return;
        }

        try
        {
            await ConverseAsync(http, clients, await IdentifyAsync(http));
        }
        catch (ProofException refused)
        {
            http.Response.Headers[SocketFrames.RefusalHeader] = Uri.EscapeDataString(refused.Message);
            await HttpFailure.AnswerForPeopleAsync(http, Errno.AccessDenied, refused.Message);
        }
    }

    private async Task ConverseAsync(HttpContext http, ClientConversations clients, CallerProof caller)
    {
        var lease = http.Features.GetRequiredFeature<ConnectionBudget.Lease>();
        lease.MoveTo(caller.Identity);
        http.Response.Headers[SocketFrames.ProtocolHeader] = caller.Protocol;
        using var socket = await http.WebSockets.AcceptWebSocketAsync();
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
            await clients.RunAsync(stream, caller, lease.Refusal, end.Token);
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
            log.LogDebug("the command line at {Host} is gone: {Text}", caller.Host, e.Message);
        }
    }

    /// <exception cref="ProofException">The ticket of Kerberos proves nothing.</exception>
    private async Task<CallerProof> IdentifyAsync(HttpContext http)
    {
        var caller = HttpCaller.Read(http);
        var header = http.Request.Headers.Authorization.ToString();
        var hasTicket = header.StartsWith(Negotiate, StringComparison.OrdinalIgnoreCase);
        if (caller.Identity.Proof != Proof.None || !hasTicket || logins?.TakesKerberos != true)
            return caller;

        var login = new ClientLogin(new IPEndPoint(http.Connection.RemoteIpAddress!, 0), http.Request.IsHttps);
        byte[] payload = [.. "krb5\0"u8, .. Unwrap(header[Negotiate.Length..])];
        return caller with { Identity = (await logins.CheckAsync(payload, login, http.RequestAborted))! };
    }

    /// <summary>The AP-REQ in the first token of GSS-API (RFC 4121, 4.1).</summary>
    private static byte[] Unwrap(string text)
    {
        try
        {
            var token = Convert.FromBase64String(text);
            AsnDecoder.ReadEncodedValue(token, AsnEncodingRules.BER, out var start, out var length, out _);
            var inner = token.AsSpan(start, length);
            var mechanism = AsnDecoder.ReadObjectIdentifier(inner, AsnEncodingRules.BER, out var used);
            if (mechanism == KerberosMechanism && inner[used..] is [1, 0, .. var request])
                return request.ToArray();
        }
        catch (Exception e) when (e is FormatException or AsnContentException)
        {
            // refused below
        }
        throw new ProofException("the header Authorization has no ticket of Kerberos");
    }
}
