using System.Collections.Frozen;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;
using Eos.Cli;
using Eos.Client;
using Eos.Fst;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.Http;
using Eos.Host.Local;
using Eos.Host.Resp;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Runs the components of every node, whatever its metadata store: endpoints, gateway, socket and disks. Call the
/// startup methods in their order of declaration.
/// </summary>
/// <param name="config">The endpoint settings.</param>
/// <param name="keys">Returns the capability signing keys, or null until the node has them.</param>
internal sealed class NodeRuntime(
    ActorSystem system,
    Config config,
    HostOptions options,
    HostSettings settings,
    DataFolder folder,
    Func<CapabilityKeys?> keys
) : IAsyncDisposable
{
    private readonly HttpSettings _http = ReadHttpSettings(config);
    private HttpDoors? _endpoints;
    private EosGroup? _group;
    private volatile EosHandles? _eos;
    private volatile SocketDoor? _socket;
    private volatile NodeDisks? _disks;
    private volatile EosClient? _portClient;
    private volatile EosClient? _root;
    private volatile bool _mayCommit;

    /// <inheritdoc cref="DataParts.IsInService"/>
    public Func<bool> IsInService { get; init; } = () => true;

    public HttpDoors Endpoints => _endpoints ?? throw Starting();

    /// <summary>The expiry of the HTTPS certificate in use, or null if no TLS port is open.</summary>
    public DateTimeOffset? CertificateExpiry => _endpoints?.Certificate?.Expires;

    public NodePorts Ports { get; private set; } = new(0, 0, 0, 0);

    public EosHandles Handles => _eos ?? throw Starting();

    /// <summary>The client that the endpoints use. Available only on a node with a gateway.</summary>
    public EosClient PortClient => _portClient ?? throw Starting();

    /// <summary>A gateway client with root rights.</summary>
    public EosClient Root => _root ?? throw Starting();

    /// <summary>The node's disks, or null if it has none or they have not started.</summary>
    public NodeDisks? Disks => _disks;

    /// <summary>The identity fields that all filesystems of the node share.</summary>
    public FstProtocol.FsIdentity Template => NodeFilesystems.TemplateOf(settings, Ports.Fst, Ports.RootFst);

    private CapabilityKeys Keys => keys() ?? throw Starting();

    /// <summary>Throws until the filesystems start, or their capabilities would seem to be for another node.</summary>
    private CapabilityKeys DataKeys => Filesystems.Count > 0 ? Keys : throw Starting();

    private IReadOnlyDictionary<FsId, EosFilesystem> Filesystems =>
        _disks?.Running ?? FrozenDictionary<FsId, EosFilesystem>.Empty;

    public RespSettings ReadRedisSettings() =>
        RespSettings.From(Section("eos.resp")) with
        {
            Network = _http.Network,
            NodeCertificate = () => _endpoints?.Certificate,
            IsProtected = NodeRecord.Read(folder.Path).ProtectsRedis,
            SaveProtection = () => NodeRecord.Change(folder.Path, record => record with { ProtectsRedis = true }),
        };

    /// <summary>Opens the ports, which reject requests until the node has started.</summary>
    public async Task OpenEndpointsAsync(Func<Health> health)
    {
        var data = options.Roles.Contains(EosNode.Fst)
            ? new DataParts(id => Filesystems.GetValueOrDefault(id)?.Gate, () => DataKeys, SystemClock.Instance)
            {
                Filesystems = () => _mayCommit ? Filesystems.Values.Select(filesystem => filesystem.Gate) : [],
                Gateway = () => Root,
                IsInService = IsInService,
                Deletion = DeletionGate.Of(system),
                Ring = KeyRing.Find(system),
                Carried = Transfers.InlineReads.Of(system),
            }
            : null;
        var root = RootSettings.From(Section("eos.root")) with
        {
            Host = HostSettings.IsLoopback(settings.Host) ? null : settings.Host,
        };
        var servesNames = options.Roles.Contains(EosNode.Mgm) && options.Protocols != NodeProtocols.None;
        var endpoints = _endpoints = await HttpDoors.StartAsync(
            WithProtocols(_http),
            servesNames ? () => PortClient : null,
            data,
            health,
            new PortLog(system),
            CancellationToken.None,
            () => SignedTicket.KeyOf(Keys.Current),
            options.Protocols.HasFlag(NodeProtocols.Root) ? root : null,
            // A lambda, so that the command assembly is loaded only when a command runs.
            (caller, args, endpoint, output, errors, cancel) =>
                CommandService.RunAsync(caller, args, endpoint, output, errors, cancel)
        );
        if (endpoints.TlsPort != 0)
            system.Log.Info("serving the namespace over HTTPS on port {0}", endpoints.TlsPort);
        Ports = new NodePorts(Cluster.Get(system).SelfAddress.Port ?? 0, endpoints.MgmPort, endpoints.FstPort, 0)
        {
            Root = endpoints.RootPort,
            RootFst = endpoints.RootFstPort,
            Dav = endpoints.DavPorts.Plain,
            SecureDav = endpoints.DavPorts.Secure,
            S3 = endpoints.S3Ports.Plain,
            SecureS3 = endpoints.S3Ports.Secure,
            HasRootTls = _http.Tls is not null,
        };
        WarnIfMoved(root.Port, Ports.Root);
        WarnIfMoved(root.FstPort, Ports.RootFst);
        var phase = system.IsEmbedded() ? Embedding.StopPhase : CoordinatedShutdown.PhaseBeforeServiceUnbind;
        CoordinatedShutdown
            .Get(system)
            .AddTask(phase, "eos: clients go to other nodes", () =>
            {
                endpoints.BeginStop();
                return Task.FromResult(Akka.Done.Instance);
            });
    }

    /// <summary>Starts the directories, the gateway and the socket.</summary>
    /// <param name="group">Null if the metadata is in an Akka.Persistence journal.</param>
    public void StartActors(EosGroup? group, TicketKeys tickets)
    {
        _group = group;
        var eos = _eos = EosNode.Start(system, [.. options.Roles], () => Keys.Current, null, group, options.Name);
        _http.Network.Subscribe(system, eos.Instance);
        if (eos.Gateway is { } gateway)
        {
            _http.Names.Subscribe(system, eos.Instance);
            Endpoints.HasUnencryptedDisk = eos.HasUnencryptedDisk;
            Endpoints.Devices = group is null
                ? null
                : new(new GroupBook(KvGroup.Get(system).Client), SystemClock.Instance);
            _portClient = EosNode.Connect(system, eos, CallerResolver.PortClaim, _http.GatewayTimeout);
            var socket = SocketSettings.From(Section("eos.socket"));
            Endpoints.Clients = new(system, gateway, tickets, socket.TicketLife, SystemClock.Instance);
            _socket = SocketDoor.Open(system, Endpoints.Clients, socket, folder.Socket);
        }
        _root = DataServerLink.Connect(system, eos, _http.GatewayTimeout, group?.Uplink);
    }

    /// <param name="inFolder">The paths of the filesystems in the data folder.</param>
    public async Task StartDisksAsync(MetadataStore store, Dictionary<FsId, string> inFolder, CancellationToken cancel)
    {
        await _http.Network.Ready.WaitAsync(cancel);
        var isExposed = _http.IsExposed;
        var handles = Handles with { Store = store, RequiresTls = () => isExposed && !_http.Network.AllowsPlain };
        _disks = new NodeDisks(system, handles, folder, Template, Root, inFolder);
        await _disks.StartAsync(cancel);
    }

    /// <summary>Waits until the namespace responds, the disks are registered and open files are recovered.</summary>
    public async Task WaitUntilServingAsync(CancellationToken cancel)
    {
        await _http.Network.Ready.WaitAsync(cancel);
        if (Handles.Gateway is not null)
        {
            await NodeFilesystems.WaitUntilServingAsync(system, Handles, Filesystems, cancel);
            if (_group?.Roster is { } roster)
                await NodeEntry.WaitForUplinksAsync(system, roster, cancel);
        }
        _mayCommit = true;
        if (Filesystems.Count > 0)
            await Endpoints.WaitForRecoveryAsync(cancel);
    }

    /// <summary>Returns the <c>/health</c> entries for the gateway and the disks.</summary>
    public List<KeyValuePair<string, string>> DescribeHealth()
    {
        var filesystems = Filesystems
            .OrderBy(fs => fs.Key)
            .Select(fs => KeyValuePair.Create($"filesystem {fs.Key}", fs.Value.Gate.Meter.State));
        return _eos is { Gateway: not null } eos
            ?
            [
                new("master", eos.IsMaster() ? "here" : "elsewhere"),
                .. filesystems,
                .. eos.Clocks.Now,
                new("instance", eos.Health()),
            ]
            : [.. filesystems];
    }

    public async ValueTask DisposeAsync()
    {
        if (_socket is not null)
            await _socket.DisposeAsync();
        if (_endpoints is not null)
            await _endpoints.DisposeAsync();
    }

    private static HttpSettings ReadHttpSettings(Config config)
    {
        var http = HttpSettings.From(new Settings(config, "eos.http"));
        var network = new NetworkGuard
        {
            EnforcesTls = true,
            ForbidsCopies = CopySettings.From(new Settings(config, "eos.grid.copy")).MaxRunning == 0,
            TrustedProxies = http.TrustedProxies,
            IsOwnAddressLocal = http.IsOwnAddressLocal,
        };
        return http with { Network = network };
    }

    private HttpSettings WithProtocols(HttpSettings http) =>
        http with
        {
            ServesHttp = options.Protocols.HasFlag(NodeProtocols.Http),
            Dav = options.Protocols.HasFlag(NodeProtocols.WebDav) ? DavSettings.From(Section("eos.dav")) : null,
            S3 = options.Protocols.HasFlag(NodeProtocols.S3)
                ? S3Settings.From(Section("eos.s3")) with
                {
                    Instance = Section("eos").Text("instance"),
                    SharedKeys = () => TicketKeysOf(Keys),
                }
                : null,
            Grid = GridSettings.From(Section("eos.grid")),
            Copies = CopySettings.From(Section("eos.grid.copy")),
            Oidc = OidcSettings.From(Section("eos.oidc")) is { } oidc
                ? oidc with
                {
                    SharedKey = () => SignedTicket.KeyOf(Keys.Current),
                }
                : null,
            Tls = CertificateNames.Complete(http, config, folder.Authority),
        };

    private static byte[][] TicketKeysOf(CapabilityKeys all) =>
        [.. new[] { all.Current, all.Previous }.OfType<CapabilityKey>().Select(SignedTicket.KeyOf)];

    private void WarnIfMoved(int wanted, int port)
    {
        if (wanted != 0 && port != 0 && port != wanted)
            system.Log.Warning("port {0} is in use by another process: root:// is served at port {1}", wanted, port);
    }

    private Settings Section(string path) => new(config, path);

    private static EosException Starting() => new(Errno.TryAgain, "the node is starting");
}
