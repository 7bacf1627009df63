using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// Connects a client behind a reverse proxy with a data port of the instance, through a WebSocket. The data port checks
/// each request's capability as usual, and its TLS runs inside the tunnel.
/// </summary>
internal sealed class DataTunnel(Func<EosClient> client, TimeSpan timeout, CancellationToken stopping)
{
    private const int BufferSize = 256 << 10;

    /// <param name="target">The data port as `HOST:PORT`.</param>
    public async Task RunAsync(HttpContext http, string target)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
            await using var data = await ConnectAsync(http, target, end.Token);
            using var socket = await http.WebSockets.AcceptWebSocketAsync();
            await using var caller = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
            await Task.WhenAll(PassRequestsAsync(), PassResponsesAsync());

            async Task PassRequestsAsync()
            {
                await caller
                    .CopyToAsync(data, BufferSize, end.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                // If only the data port has closed, its response may still be unread.
                if (socket.State == WebSocketState.Open)
                    end.CancelAfter(timeout);
                else
                    await end.CancelAsync();
            }

            async Task PassResponsesAsync()
            {
                await data.CopyToAsync(caller, BufferSize, end.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                end.CancelAfter(timeout);
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, end.Token);
            }
        }
        catch (EosException refusal)
        {
            await HttpFailure.WriteRawErrorAsync(http, refusal.Why, refusal.Message);
        }
        catch (Exception e) when (e is OperationCanceledException or WebSocketException or SocketException)
        {
            http.Abort();
        }
    }

    private async Task<Stream> ConnectAsync(HttpContext http, string target, CancellationToken cancel)
    {
        if (!HttpCaller.IsRelayed(http))
            throw new EosException(Errno.AccessDenied, "only clients behind a trusted proxy may tunnel to a data port");
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(timeout);
        var port = (await CallerResolver.RootClient(client(), "tunnel").FilesystemsAsync(deadline.Token))
            .Rows.Select(fs => new DnsEndPoint(fs.Report.Identity.Host.Trim('[', ']'), fs.Report.Identity.Port))
            .FirstOrDefault(known => target.Equals($"{known.Host}:{known.Port}", StringComparison.OrdinalIgnoreCase))
            ?? throw new EosException(Errno.NoEntry, "the tunnel target is not a data port of the instance");
        return await PinnedTls.DialAsync(port, deadline.Token);
    }
}
