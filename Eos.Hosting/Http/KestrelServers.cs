using System.Net;
using Eos.Host.Callers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>A listening port of a web server.</summary>
/// <param name="prepare">Adds connection middleware, such as TLS.</param>
internal sealed class HttpPort(IPEndPoint endPoint, Action<ListenOptions>? prepare = null)
{
    private ListenOptions? _listening;

    /// <summary>The bound port number, available once the server has started.</summary>
    public int Number => _listening!.IPEndPoint!.Port;

    public void AddTo(KestrelServerOptions kestrel, Action<ListenOptions> first) => kestrel.Listen(endPoint, listen =>
        {
            _listening = listen;
            first(listen);
            listen.Use(next => connection => RecordBatches.CollectAsync(connection, next));
            prepare?.Invoke(listen);
            listen.Use(next => connection => RecordBatches.SendAsync(connection, next));
            listen.Use(next => connection => ConnectionInput.RunAsync(connection, next));
        });
}

/// <summary>Builds Kestrel web servers with the node's limits.</summary>
internal sealed class KestrelServers(
    HttpSettings settings,
    StalledReaders stalled,
    BlockPool blocks,
    ILoggerProvider? log
)
{
    public WebApplication Build(IReadOnlyList<HttpPort> ports, Func<HttpContext, bool> isPublic)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        // With this category enabled, each request would get an unused span and logging scope.
        builder.Logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        // The node itself reports a failed start, in one sentence.
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        if (log is not null)
            builder.Logging.AddProvider(log);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                ApplyLimits(kestrel);
                foreach (var port in ports)
                    port.AddTo(kestrel, ConfigureListener);
            });
        builder.Services.Configure<SocketTransportOptions>(sockets =>
        {
            // The pool thread that receives a request also serves it and sends the response.
            sockets.UnsafePreferInlineScheduling = true;
            sockets.CreateBoundListenSocket = place =>
                (place as DefaultEndPoint)?.Listen(settings.HasPortFallback)
                ?? SocketTransportOptions.CreateDefaultBoundListenSocket(place);
        });
        builder.Services.AddSingleton<IConnectionListenerFactory>(CreatePlainPortListeners);
        builder.Services.AddSingleton<IHostLifetime, NoSignalsLifetime>();
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>>(new BlockPoolFactory(blocks));
        var server = builder.Build();
        server.Use(HttpConnections.RejectOrServeAsync);
        server.Use(new PlainTraffic(settings.Network, isPublic).FilterAsync);
        if (settings.TrustedProxies.Count > 0)
            server.UseForwardedHeaders(CreateForwardingOptions());
        if (settings.RelaysContents)
            server.Use(HttpCaller.MarkAsRelayed);
        if (!settings.IsOwnAddressLocal)
            server.Use(HttpCaller.DistrustOwnAddress);
        server.Use(ServeOnOneThread);
        return server;
    }

    private PlainPortListeners CreatePlainPortListeners(IServiceProvider services) =>
        new(
            ActivatorUtilities.CreateInstance<SocketTransportFactory>(services),
            settings.Network,
            services.GetRequiredService<ILoggerFactory>().CreateLogger("http")
        );

    private ForwardedHeadersOptions CreateForwardingOptions()
    {
        var options = new ForwardedHeadersOptions
        {
            ForwardedHeaders =
                ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost,
            ForwardLimit = null,
        };
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var network in settings.TrustedProxies)
            options.KnownIPNetworks.Add(network);
        return options;
    }

    private static RequestDelegate ServeOnOneThread(RequestDelegate next)
    {
        Func<HttpContext, Task> serve = next.Invoke;
        return http => MayBeShort(http.Request) ? new Kernel.OneThreadContext().RunAsync(serve, http) : next(http);
    }

    private static bool MayBeShort(HttpRequest request) =>
        request.ContentLength is > 0 and <= Fst.Capability.SmallBytes
            ? request.Method == "PUT"
            : request is { Method: "GET" or "HEAD", Headers.Upgrade.Count: 0 };

    private void ApplyLimits(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowSynchronousIO = false;
        kestrel.AllowHostHeaderOverride = true; // An absolute URL in the request line overrides Host (RFC 9112, 3.2.2).
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MaxRequestLineSize = 32 * 1024;
        kestrel.Limits.MaxRequestBufferSize = settings.BufferSize;
        kestrel.Limits.MaxResponseBufferSize = settings.BufferSize;
        var rate = settings.MinRate > 0 ? new MinDataRate(settings.MinRate, TimeSpan.FromSeconds(5)) : null;
        kestrel.Limits.MinRequestBodyDataRate = rate;
        kestrel.Limits.MinResponseDataRate = rate;
        kestrel.Limits.RequestHeadersTimeout = settings.ClientTimeout;
    }

    private void ConfigureListener(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http1;
        listen.Use(next => connection => HttpConnections.AdmitAsync(settings.Connections, connection, next));
        listen.Use(next => connection => stalled.RunAsync(connection, next));
    }

    /// <summary>Replaces the default host lifetime, which would take SIGTERM and SIGINT from the program.</summary>
    private sealed class NoSignalsLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
