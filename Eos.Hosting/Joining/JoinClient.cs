using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>Sends a new node's join request to an existing node.</summary>
internal static class JoinClient
{
    private const int MaxAttempts = 20,
        MaxResponseBytes = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10),
        RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the local address through which this machine reaches the token's node.</summary>
    /// <exception cref="EosException">The node is unreachable.</exception>
    public static async Task<string> OwnAddressAsync(JoinToken token, CancellationToken cancel)
    {
        var url = UrlOf(token);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout);
        try
        {
            using var socket = await HostSockets.ConnectAsync(url.IdnHost, url.Port, limit.Token);
            var address = ((IPEndPoint)socket.LocalEndPoint!).Address;
            return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            throw Unreachable(token, e is SocketException ? e : new TimeoutException("the connection timed out"));
        }
    }

    /// <summary>Requests to join, retrying temporary errors for several seconds.</summary>
    /// <exception cref="EosException">The request is rejected, or the node does not respond.</exception>
    public static async Task<JoinGrant> RequestJoinAsync(JoinToken token, JoinRequest request, CancellationToken cancel)
    {
        using var http = DirectHttp.Client(Timeout);
        http.Timeout = Timeout;
        http.MaxResponseContentBufferSize = MaxResponseBytes;
        for (var tried = 1; ; tried++)
        {
            try
            {
                var sealedRequest = token.Key.Seal(request);
                var grant = await (
                    token.Relay?.Invoke(sealedRequest, cancel) ?? PostAsync(http, token, sealedRequest, cancel)
                );
                return token.Key.Open<JoinGrant>(grant) ?? throw NotTokenIssuer(token);
            }
            catch (EosException e) when (e.Why == Errno.TryAgain && tried < MaxAttempts)
            {
                await Task.Delay(RetryDelay, cancel);
            }
        }
    }

    private static async Task<byte[]> PostAsync(
        HttpClient http,
        JoinToken token,
        byte[] request,
        CancellationToken cancel
    )
    {
        try
        {
            using var body = new ByteArrayContent(request);
            using var answer = await http.PostAsync(UrlOf(token), body, cancel);
            if (answer.IsSuccessStatusCode)
                return await answer.Content.ReadAsByteArrayAsync(cancel);
            if (
                !answer.Headers.TryGetValues(FstProtocol.ErrnoHeader, out var values)
                || !int.TryParse(values.First(), CultureInfo.InvariantCulture, out var errno)
            )
                throw NotTokenIssuer(token);
            throw new EosException(
                (Errno)errno,
                PlainText.OneLine((await answer.Content.ReadAsStringAsync(cancel)).Trim())
            );
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancel.IsCancellationRequested)
        {
            throw Unreachable(token, e);
        }
    }

    private static EosException NotTokenIssuer(JoinToken token) =>
        new(Errno.BadMessage, $"the server at {token.Place} did not issue this join token");

    private static Uri UrlOf(JoinToken token) => new($"http://{token.Place}/join");

    private static EosException Unreachable(JoinToken token, Exception cause) =>
        new(
            Errno.NoNetwork,
            $"the node that issued the join token does not respond at {token.Place}: {ErrorText.Of(cause)}"
        );
}
