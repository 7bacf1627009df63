using System.Net;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Builder;

namespace Eos.Host.Http;

/// <summary>Serves the contents of a node's filesystems over HTTP and <c>root://</c>.</summary>
internal sealed class DataPorts(
    HttpSettings settings,
    PortServers servers,
    ServerCertificate? certificate,
    HttpMeter meter,
    MetricsPage metrics
) : IAsyncDisposable
{
    private PeerPort? _peers;
    private WaitingFiles? _waitingFiles;
    private HandleMaintainer? _handles;
    private volatile LocalContents? _local;
    private volatile LocalFiles.Node? _localFiles;

    /// <summary>The contents that the namespace ports can serve themselves, or null until the start.</summary>
    public LocalContents? Local => _local;

    /// <summary>The same for <c>root://</c>, or null if its clients must use the data port.</summary>
    public LocalFiles.Node? RootFiles => _localFiles;

    /// <inheritdoc cref="HandleMaintainer.WaitForRecoveryAsync"/>
    public Task WaitForRecoveryAsync(CancellationToken cancel) =>
        _handles?.WaitForRecoveryAsync(cancel) ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_waitingFiles is not null)
            await _waitingFiles.DisposeAsync();
        if (_handles is not null)
            await _handles.DisposeAsync();
        _peers?.Dispose();
    }

    /// <returns>The bound ports. That of <c>root://</c> is 0 if there is none.</returns>
    public async Task<(int Http, int Root)> StartAsync(
        DataParts data,
        Func<Health> health,
        RootSettings? root,
        CancellationToken cancel
    )
    {
        var mayNeedTls = settings.EncryptsContents || (settings.Network.EnforcesTls && settings.IsExposed);
        var tls = mayNeedTls ? new ContentsTls(settings, data.Ring, certificate) : null;
        var port = new HttpPort(
            new DefaultEndPoint(IPAddress.Parse(settings.Bind), settings.FstPort, "eos.http.fst-port"),
            listen => tls?.AddTo(listen)
        );
        var server = servers.Build([port], http => http.Request.Path.Value is "/health" or "/metrics");
        _peers = new PeerPort(settings.PeerTimeout, () => data.Gateway().Link)
        {
            Ring = data.Ring,
            Local = (data.Find, settings.Transfers),
        };
        var parts = data.With(_peers, server.Logger);
        var files = new DataServer(parts, settings.Transfers);
        var handleParts = data.ForHandles(parts, settings.Transfers, server.Logger);
        var handles = _handles = new HandleMaintainer(
            handleParts,
            data.Filesystems,
            root?.ResumeTimeout ?? TimeSpan.Zero
        );
        var endpoint = new DataEndpoint(files, handles.Server, settings.BufferSize, data.Clock, meter, server.Logger);
        server.Run(http =>
            http.Request.Path.Value switch
            {
                "/health" => HealthPage.WriteAsync(http, health()),
                "/metrics" => metrics.WriteAsync(http),
                ConsoleEndpoint.Path or $"{ConsoleEndpoint.Path}/" when !http.Request.QueryString.HasValue =>
                    ConsoleEndpoint.RedirectAsync(http, data.Gateway),
                "/" when StartPage.IsOpenedByBrowser(http.Request) => StartPage.RedirectToConsoleAsync(http),
                _ when settings.EncryptsContents && !http.Request.IsHttps => HttpFailure.WriteRawErrorAsync(
                    http,
                    Errno.AccessDenied,
                    "this node transfers file contents only over TLS"
                ),
                _ => endpoint.RunAsync(http),
            }
        );
        await servers.StartAsync(server, cancel);
        var transfers = new LocalTransfers(files, handles.Server);
        _local = new LocalContents(endpoint, transfers, data);
        data.Carried?.ServeBy(transfers);
        if (root is null)
            return (port.Number, 0);
        var rootPort = CreateRootPort(server, root, data, files, handles);
        return (port.Number, servers.Listen(root.DataEndPoint(settings.Bind), rootPort));
    }

    private RootPort CreateRootPort(
        WebApplication server,
        RootSettings root,
        DataParts data,
        DataServer files,
        HandleMaintainer handles
    )
    {
        var waiting = _waitingFiles = new WaitingFiles(root.ResumeTimeout);
        var grants = new CopyGrants();
        if (!settings.EncryptsContents)
            _localFiles = new(
                fs => data.Find(fs) is not null,
                session => Serve(session, LocalFiles.FirstHandle, Math.Min(root.MaxFiles, LocalFiles.MaxFiles))
            );
        return new RootPort(
            root,
            isManager: false,
            settings.ClientTimeout,
            certificate is null ? null : certificate.OptionsFor,
            session => Serve(session, firstHandle: 0, root.MaxFiles),
            PortServers.RootLogOf(server)
        )
        {
            Stopping = server.Lifetime.ApplicationStopping,
            Authorities = new SourceAuthorities(settings.Tls?.TrustedForServers ?? ""),
            RequiresTls = settings.EncryptsContents,
            Network = settings.Network,
        };

        DataRequests Serve(RootSession session, int firstHandle, int maxFiles) =>
            new(
                session,
                files,
                waiting,
                handles,
                OpenFileBudget.OfProcess,
                data.Gateway,
                grants,
                maxFiles,
                settings.PeerTimeout,
                firstHandle
            );
    }
}
