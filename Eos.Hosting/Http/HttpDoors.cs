using Eos.Api;
using Eos.Client;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Host.XRootD.Commands;
using Eos.Identity;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Host.Http;

/// <summary>
/// Runs a node's endpoints for clients without the cluster key. It serves the namespace (mgm) and the data (fst),
/// according to the node's roles, each over HTTP and <c>root://</c>.
/// </summary>
public sealed class HttpDoors : IAsyncDisposable
{
    private const int MinWorkerThreads = 32;
    private readonly HttpMeter _meter = new();
    private readonly MetricsPage _metrics = new();
    private readonly PortServers _servers;
    private readonly DataPorts _data;
    private ContentsRelay? _relay;
    private NodeLogins? _logins;
    private AccountLogins? _accounts;

    private HttpDoors(HttpSettings settings, ILoggerProvider? log)
    {
        if (settings.Tls is { } tls)
            Certificate = new(tls, SystemClock.Instance, log?.CreateLogger("tls") ?? NullLogger.Instance);
        _servers = new(settings, log);
        _data = new(settings, _servers, Certificate, _meter, _metrics);
    }

    /// <summary>The bound namespace port, or 0 without the mgm role.</summary>
    public int MgmPort { get; private set; }

    /// <summary>The bound TLS namespace port, or 0 if there is none.</summary>
    public int TlsPort { get; private set; }

    /// <summary>The bound data port, or 0 without the fst role.</summary>
    public int FstPort { get; private set; }

    /// <summary>The bound <c>root://</c> namespace port, or 0 if there is none.</summary>
    public int RootPort { get; private set; }

    /// <summary>The bound <c>root://</c> data port, or 0 if there is none.</summary>
    public int RootFstPort { get; private set; }

    /// <summary>The bound WebDAV ports, without and with TLS; 0 if not open.</summary>
    internal (int Plain, int Secure) DavPorts { get; private set; }

    /// <summary>The bound S3 ports, without and with TLS; 0 if not open.</summary>
    internal (int Plain, int Secure) S3Ports { get; private set; }

    /// <summary>The handler for CLI clients on the namespace ports, or null until the node has a gateway.</summary>
    internal ClientConnectionHandler? Clients { get; set; }

    /// <summary>The devices that sync, or null until the node has a gateway and a metadata store.</summary>
    internal SyncDevices? Devices { get; set; }

    /// <summary>The server certificate, or null without TLS.</summary>
    internal ServerCertificate? Certificate { get; }

    /// <summary>The handler for <c>/join</c>, or null if nodes can't join through this node.</summary>
    internal RequestDelegate? Join { get; set; }

    /// <inheritdoc cref="S3Dependencies.RequiresEncryption"/>
    internal Func<bool> RequiresEncryption { get; set; } = () => false;

    /// <inheritdoc cref="S3Dependencies.HasUnencryptedDisk"/>
    internal Func<bool> HasUnencryptedDisk { get; set; } = () => false;

    /// <summary>Opens the ports.</summary>
    /// <exception cref="IOException">An HTTP port is in use.</exception>
    /// <exception cref="EosException">EBUSY: a configured <c>root://</c> port is in use.</exception>
    /// <param name="client">Called per request; throws during startup. Null disables the namespace ports.</param>
    /// <param name="data">The node's filesystems. Null disables the data ports.</param>
    /// <param name="ticketKey">The key that signs callers' tickets. If null, credentials are ignored.</param>
    /// <param name="root">Null disables <c>root://</c>.</param>
    /// <param name="commands">Runs <c>root://</c> and console commands. Null disables them.</param>
    public static async Task<HttpDoors> StartAsync(
        HttpSettings settings,
        Func<EosClient>? client,
        DataParts? data,
        Func<Health> health,
        ILoggerProvider? log,
        CancellationToken cancel,
        Func<byte[]>? ticketKey = null,
        RootSettings? root = null,
        CommandRunner? commands = null
    )
    {
        // Disks may block a few pool threads (DiskThreads), and other work must not wait for the pool to grow.
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMinThreads(Math.Max(workers, MinWorkerThreads), ports);
        var endpoints = new HttpDoors(settings, log);
        // A ticket must stay valid for longer than its request is retried.
        var tickets = ticketKey is null
            ? null
            : new TicketSigner(ticketKey, 2 * settings.GatewayTimeout, SystemClock.Instance);
        try
        {
            if (client is not null)
                endpoints.MgmPort = await endpoints.StartNamespaceAsync(
                    settings,
                    client,
                    tickets,
                    new SyncLogins(ticketKey),
                    health,
                    log,
                    root,
                    commands,
                    cancel
                );
            if (data is not null)
                (endpoints.FstPort, endpoints.RootFstPort) = await endpoints._data.StartAsync(
                    data,
                    health,
                    root,
                    cancel
                );
            return endpoints;
        }
        catch
        {
            await endpoints.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc cref="HandleMaintainer.WaitForRecoveryAsync"/>
    internal Task WaitForRecoveryAsync(CancellationToken cancel) => _data.WaitForRecoveryAsync(cancel);

    /// <summary>Closes long-lived connections, so that their clients move to another node.</summary>
    internal void BeginStop() => _servers.BeginStop();

    /// <summary>Closes the ports. Running transfers get a few seconds to finish.</summary>
    public async ValueTask DisposeAsync()
    {
        await _servers.DisposeAsync();
        await _data.DisposeAsync();
        _relay?.Dispose();
        _logins?.Dispose();
        _accounts?.Dispose();
        _metrics.Dispose();
        _meter.Dispose();
    }

    private async Task<int> StartNamespaceAsync(
        HttpSettings settings,
        Func<EosClient> client,
        TicketSigner? tickets,
        SyncLogins syncLogins,
        Func<Health> health,
        ILoggerProvider? log,
        RootSettings? root,
        CommandRunner? commands,
        CancellationToken cancel
    )
    {
        var loginLog = log?.CreateLogger("root") ?? NullLogger.Instance;
        var logins = _logins = new NodeLogins(settings, root, Certificate, loginLog);
        var forHttp = logins.ForHttp;
        var callers = new CallerResolver(tickets, logins.Issuers);
        var ports = new NamespacePorts(settings, Certificate, logins.Certificates);
        var server = _servers.Build(ports.All, ports.IsPublic);
        var tape = new TapeEndpoint(client, callers, forHttp, _meter);
        _relay = new ContentsRelay(settings, client, () => _data.Local);
        var report = new ResourceReport(client, commands, SystemClock.Instance);
        var contents = new ContentsRequests(_relay, report, settings);
        var copies = new ThirdPartyCopies(settings, () => FstPort, SystemClock.Instance);
        var files = new NamespaceEndpoint(client, callers, forHttp, contents, copies, report, _meter, server.Logger)
        {
            Devices = () => Devices,
        };
        var users = new ClientEndpoint(
            () => Clients,
            logins,
            new DataTunnel(client, settings.PeerTimeout, server.Lifetime.ApplicationStopping),
            server.Logger,
            server.Lifetime.ApplicationStopping
        );
        if (settings.S3 is { } s3)
        {
            var parts = new S3Dependencies(s3, client, callers, settings.EncryptsContents, SystemClock.Instance)
            {
                Local = () => _data.Local,
                Names = settings.Names,
                RequiresEncryption = () => RequiresEncryption(),
                HasUnencryptedDisk = () => HasUnencryptedDisk(),
                Stopping = server.Lifetime.ApplicationStopping,
            };
            var objects = new S3Endpoint(parts, logins.WebIdentities, _meter, server.Logger);
            server.MapWhen(ports.IsS3, branch => branch.Run(objects.RunAsync));
        }

        var accounts = _accounts = new AccountLogins(settings, client, loginLog);
        if (accounts.HasSingleSignOn)
            _ = new ProviderWatch(accounts, client, loginLog).RunAsync(server.Lifetime.ApplicationStopping);
        _ = SyncDevices.RunExpiryAsync(() => Devices, server.Lifetime.ApplicationStopping);
        var login = new LoginEndpoint(accounts, Certificate?.Authority);
        var console = commands is null
            ? null
            : new ConsoleEndpoint(
                new(settings, ports, client, callers, forHttp, contents, commands, accounts)
                {
                    SyncLogins = syncLogins,
                },
                _meter
            );
        var sync = new SyncEndpoint(client, callers, forHttp, syncLogins, ports, settings.Names);
        server.UseWebSockets();
        server.Run(http =>
            RequestPath.Read(http) switch
            {
                null => HttpFailure.WriteErrorAsync(http, Errno.Invalid, RequestPath.InvalidPathMessage),
                "/health" => HealthPage.WriteAsync(http, health()),
                "/metrics" when settings.ServesMetricsOverTls || !http.Request.IsHttps => _metrics.WriteAsync(http),
                "/join" when Join is { } join => join(http),
                var path when console is not null && NamespaceCall.IsWithin(path, ConsoleEndpoint.Path) =>
                    console.RunAsync(http, path),
                var path when console is not null && LinkEndpoint.Serves(path) => console.Links.RunAsync(http, path),
                _ when CrossSiteRequests.UsesAmbientCredentials(http) => HttpFailure.WriteErrorAsync(
                    http,
                    Errno.AccessDenied,
                    "a cross-site request needs a token to make changes"
                ),
                LoginEndpoint.Path => login.RunAsync(http),
                LoginEndpoint.AuthorityPath => login.SendAuthorityAsync(http),
                SocketFrames.HttpPath => users.RunAsync(http),
                ResourceReportEndpoint.Path => new ResourceReportEndpoint(report).RunAsync(http),
                var path when SyncEndpoint.Serves(path) => sync.RunAsync(http, path),
                var path when SyncRequests.Serves(path) || NextcloudUploads.Serves(path) => files.RunAsync(
                    http,
                    path,
                    isDav: true
                ),
                var path when TapeEndpoint.Serves(path) => tape.RunAsync(http, path),
                "/" when console is not null && StartPage.IsOpenedByBrowser(http.Request) =>
                    StartPage.RedirectToConsoleAsync(http),
                "/" when ports.IsDav(http) || http.Request.Method is "OPTIONS" or "PROPFIND" => ServeAsync(http, "/"),
                "/" or "/metrics" or "/join" or "/favicon.ico" => StartPage.WriteNotFoundAsync(http),
                var path => ServeAsync(http, path),
            }
        );
        if (ports.All.Count > 0) // Without any port, Kestrel would open its default port.
            await _servers.StartAsync(server, cancel);
        TlsPort = ports.Secure?.Number ?? 0;
        DavPorts = (ports.Dav?.Number ?? 0, ports.SecureDav?.Number ?? 0);
        S3Ports = (ports.S3?.Number ?? 0, ports.SecureS3?.Number ?? 0);
        if (root is not null)
            RootPort = _servers.Listen(
                root.NamespaceEndPoint(settings.Bind),
                CreateRootNamespacePort(
                    PortServers.RootLogOf(server),
                    settings,
                    root,
                    logins.ForXRootD!,
                    client,
                    callers,
                    commands,
                    report
                )
            );
        return ports.Plain?.Number ?? 0;

        Task ServeAsync(HttpContext http, string path) => files.RunAsync(http, path, ports.IsDav(http));
    }

    private RootPort CreateRootNamespacePort(
        ILogger log,
        HttpSettings settings,
        RootSettings root,
        Authentications logins,
        Func<EosClient> client,
        CallerResolver callers,
        CommandRunner? commands,
        ResourceReport report
    )
    {
        var left = new DisconnectedLocalFiles();
        var pins = new PinnedReads(root.Alias, SystemClock.Instance);
        return new RootPort(
            root,
            isManager: true,
            settings.ClientTimeout,
            Certificate is null ? null : Certificate.OptionsFor,
            session => new NameRequests(
                session,
                client,
                callers,
                settings.Names,
                pins,
                commands,
                report,
                new(session, left, () => _data.RootFiles)
            ),
            log
        )
        {
            Authentications = logins,
            Network = settings.Network,
        };
    }
}
