using System.Net;
using System.Threading.Channels;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>After an unexpected exception, a background loop starts again or fails its waiting requests.</summary>
public sealed class BackgroundLoopTests : IDisposable
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(60));
    private readonly List<string> _log = [];

    public void Dispose() => _limit.Dispose();

    [Fact]
    public async Task A_failed_loop_is_logged_and_starts_again()
    {
        var runs = 0;

        await BackgroundLoop.RunAsync(
            "the poll",
            () => ++runs == 1 ? throw new OperationCanceledException("broken") : Task.CompletedTask,
            Log,
            _limit.Token
        );

        Assert.Equal(2, runs);
        Assert.Equal(["the poll failed and starts again: broken"], _log);
    }

    [Fact]
    public async Task A_stopped_loop_ends_without_a_log_message()
    {
        var running = BackgroundLoop.RunAsync("the poll", () => WaitForeverAsync(_limit.Token), Log, _limit.Token);

        await _limit.CancelAsync();
        await running;

        Assert.Empty(_log);
    }

    [Fact]
    public async Task The_HTTP_transport_reconnects_after_any_exception()
    {
        await using var node = await StartSilentNodeAsync();
        await using var transport = Transport(new Uri(node.Urls.Single()), null);
        var listener = new FailingListener();

        transport.Start(listener);

        await listener.Connections.Reader.ReadAsync(_limit.Token);
        await listener.Connections.Reader.ReadAsync(_limit.Token);
    }

    [Fact]
    public async Task Waiting_requests_fail_when_the_reconnect_loop_ends()
    {
        var transport = Transport(new Uri($"http://127.0.0.1:{FreePort.Take(1)[0]}"), _ =>
            throw new NotSupportedException()
        );

        await AssertRequestFailsAsync(transport);
    }

    [Fact]
    public async Task Waiting_requests_fail_when_no_socket_responds_and_the_fallback_cannot_be_opened()
    {
        using var folder = new TemporaryFolder();

        await AssertRequestFailsAsync(
            new FallbackTransport([folder.Of("missing")], Silence, () => throw new IOException())
        );
    }

    private async Task AssertRequestFailsAsync(IGatewayTransport transport)
    {
        var link = new GatewayLink(transport, ClientSettings.From(new Settings(Settings.Reference, "eos.client")));
        await using var client = new EosClient(link, Claim.Nobody);

        var failure = await Assert.ThrowsAsync<EosException>(() => client.VersionAsync(_limit.Token));

        Assert.Equal(Errno.NoNetwork, failure.Why);
    }

    private static HttpTransport Transport(Uri node, Action<string>? notices) =>
        new([node], new HttpDialer([], Silence) { Tickets = _ => null }, Silence, notices);

    private static async Task<WebApplication> StartSilentNodeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var node = builder.Build();
        node.UseWebSockets();
        node.Run(async http =>
        {
            using var socket = await http.WebSockets.AcceptWebSocketAsync();
            await WaitForeverAsync(http.RequestAborted).WhenEndedAsync();
        });
        await node.StartAsync();
        return node;
    }

    private static Task WaitForeverAsync(CancellationToken cancel) => new TaskCompletionSource().Task.WaitAsync(cancel);

    private void Log(Exception error, string text) => _log.Add($"{text}: {error.Message}");

    /// <summary>Throws on each connection, as a read from an aborted WebSocket does.</summary>
    private sealed class FailingListener : ITransportListener
    {
        public Channel<bool> Connections { get; } = Channel.CreateUnbounded<bool>();

        public void HandleNewGateway()
        {
            Connections.Writer.TryWrite(true);
            throw new NotSupportedException();
        }

        public void HandleReply(IReply reply) { }

        public void HandleClosed() => Connections.Writer.TryComplete();
    }
}
