using Eos.Host.Callers;
using Eos.Host.XRootD;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Host.Http;

/// <summary>Runs the HTTP servers and <c>root://</c> listeners of a node, and stops them together.</summary>
internal sealed class PortServers(HttpSettings settings, ILoggerProvider? log) : IAsyncDisposable
{
    private const int MaxRetainedBlocks = 256;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);
    private readonly List<WebApplication> _servers = [];
    private readonly List<RootListener> _listeners = [];
    private readonly BlockPool _blocks = new(settings.BlockSize, MaxRetainedBlocks);
    private readonly StalledReaders _stalledReaders = new(
        settings.ClientTimeout,
        log?.CreateLogger("http") ?? NullLogger.Instance
    );

    public static ILogger RootLogOf(WebApplication server) =>
        server.Services.GetRequiredService<ILoggerFactory>().CreateLogger("root");

    /// <param name="isPublic">Checks whether a request is served to other machines even without TLS.</param>
    public WebApplication Build(IReadOnlyList<HttpPort> ports, Func<HttpContext, bool> isPublic) =>
        new KestrelServers(settings, _stalledReaders, _blocks, log).Build(ports, isPublic);

    public Task StartAsync(WebApplication server, CancellationToken cancel)
    {
        _servers.Add(server);
        return server.StartAsync(cancel);
    }

    public int Listen(DefaultEndPoint place, RootPort port)
    {
        var socket = place.Listen(settings.HasPortFallback);
        var listener = new RootListener(socket, port, settings.Connections, _stalledReaders.WatchAsync);
        _listeners.Add(listener);
        return listener.Port;
    }

    public void BeginStop() => _servers.ForEach(server => server.Lifetime.StopApplication());

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        await Task.WhenAll([
            .. _servers.Select(server => server.StopAsync(timeout.Token)),
            .. _listeners.Select(listener => listener.StopAsync(timeout.Token)),
        ]);
        foreach (var server in _servers)
            await server.DisposeAsync();
        await _stalledReaders.DisposeAsync();
    }
}
