using System.Collections.Frozen;
using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Api;
using Eos.Cli;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.Http;
using Eos.Host.Local;
using Eos.Host.Resp;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Journal;
using Eos.Kernel;
using Eos.Raft;
using Eos.Remoting;
using Eos.Roster;
using Eos.Services;
using Eos.Uplinks;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Manages one run of a node's actor system and ends with it. It starts, in order: the endpoints, which initially
/// reject requests; the Raft member; the session and cluster, or the uplink; the keys, directories and gateway; and the
/// filesystems.
/// </summary>
internal sealed class Incarnation(
    ActorSystem system,
    HostOptions options,
    HostSettings settings,
    DataFolder folder,
    Action changed
)
{
    private const string Down = "down",
        Trouble = "trouble",
        WaitingForGroup = "waiting-for-group";
    private static readonly TimeSpan Watch = TimeSpan.FromMilliseconds(500),
        Timeout = TimeSpan.FromSeconds(5);
    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly KvGroup _group = KvGroup.Get(system);
    private readonly ImmutableHashSet<string> _roles = [.. options.Roles];
    private readonly CancellationTokenSource _ended = new();
    private readonly object _becoming = new();
    private readonly ActorMeter _actors = new((ExtendedActorSystem)system);
    private RespDoor? _redis;
    private HttpDoors? _endpoints;
    private volatile SocketDoor? _socket;
    private volatile NodeDisks? _disks;
    private volatile NodeAdmin? _admin;
    private QdbMember.Started? _started;
    private volatile EosClient? _client;
    private volatile EosClient? _forFiles;
    private volatile bool _mayCommit;
    private volatile NodeRoster? _roster;
    private volatile Uplink? _uplink;
    private volatile RaftNodeProtocol.MemberStatus? _member;
    private volatile EosHandles? _eos;
    private string _step = "starting";
    private volatile bool _isServing;
    private volatile Func<bool>? _isMaster;

    public NodePorts Ports { get; private set; } = new(0, 0, 0, 0);

    /// <summary>`up` while it serves; else what it waits for.</summary>
    public string State { get; private set; } = "starting";

    /// <summary>
    /// While the member applies its log again: the entry that it has come to and the last, "12000/50000"; else empty.
    /// </summary>
    public string Applied { get; private set; } = "";

    /// <summary>Returns when the node serves; closes the endpoints when the actor system has ended.</summary>
    public async Task BringUpAsync()
    {
        _ = system.WhenTerminated.ContinueWith(_ => _ended.CancelAsync(), TaskScheduler.Default).Unwrap();
        try
        {
            var store = new NodeStore(system, folder);
            if (_roles.Contains(EosNode.Qdb))
                store.CheckMember();
            if (_roles.Contains(EosNode.Fst))
                OwnJournal.WarmUp(system);
            await OpenEndpointsAsync();
            var group = await StartMemberAsync();
            _ = WatchAsync(group.Member);
            await store.CheckGroupAsync(_ended.Token);
            group = await NodeEntry.EnterAsync(system, options, group, _ended.Token);
            _uplink = group.Uplink;
            Reach("starting");
            _roster = await NodeMembership.JoinAsync(
                system,
                options.Name,
                settings,
                folder,
                _endpoints!,
                _uplink,
                _ended.Token
            );
            _roster.Member = () => _member;
            group = group with { Roster = _roster };
            var admin = new TaskCompletionSource<NodeAdmin>(TaskCreationOptions.RunContinuationsAsynchronously);
            NodeAdmin.Listen(system, _roster.Self.Place, admin.Task);
            var eos = EosNode.Start(system, _roles, () => Keys.Current, null, group, options.Name);
            if (eos.Gateway is { } gateway)
            {
                _isMaster = eos.IsMaster;
                _eos = eos;
                _client = EosNode.Connect(
                    system,
                    eos,
                    GatewayProtocol.Claim.Nobody with
                    {
                        App = "http",
                        Door = "http",
                    },
                    Http.GatewayTimeout
                );
                DrainedStop.AnswerFirst(system, _client, () => _roster.IsDrained);
                var socket = SocketSettings.From(new Settings(system.Settings.Config, "eos.socket"));
                var tickets = TicketKeys.Of(_roster.Signing);
                _endpoints!.Clients = new(system, gateway, tickets, socket.TicketLife, SystemClock.Instance);
                _socket = SocketDoor.Open(system, _endpoints.Clients, socket, folder.Socket);
            }
            var root = _forFiles = DataServerLink.Connect(system, eos, Http.GatewayTimeout, _uplink);
            if (_roles.Contains(EosNode.Fst))
                await StartDisksAsync(eos with { Store = await store.OpenAsync(_roster, root, _ended.Token) }, root);
            if (eos.Gateway is not null)
            {
                await NodeFilesystems.ServingAsync(system, eos, Filesystems, _ended.Token);
                await NodeEntry.HearUplinksAsync(system, _roster, _ended.Token);
            }
            _mayCommit = true;
            if (Filesystems.Count > 0)
                await _endpoints!.WaitForRecoveryAsync(_ended.Token);
            await StartAdminAsync(root);
            admin.SetResult(_admin!);
            _ended.Token.ThrowIfCancellationRequested();
            _isServing = true;
            Become(Standing);
        }
        catch (Exception e)
            when (_ended.IsCancellationRequested || CoordinatedShutdown.Get(system).ShutdownReason is not null)
        {
            system.Log.Info("this incarnation ends while it comes up: {0}", e.Message);
        }
    }

    public async Task CloseAsync()
    {
        Become(Down);
        _actors.Dispose();
        if (_socket is not null)
            await _socket.DisposeAsync();
        if (_endpoints is not null)
            await _endpoints.DisposeAsync();
        if (_redis is not null)
            await _redis.DisposeAsync();
    }

    public Health Health()
    {
        var parts = _uplink is { } uplink ? HealthParts.Of(uplink) : HealthParts.Of(_cluster, Holds);
        if (_member is { } member)
            parts.Add(new("qdb", HealthParts.Of(member)));
        if (_isMaster is { } isMaster)
            parts.Add(new("master", isMaster() ? "here" : "elsewhere"));
        parts.AddRange(
            Filesystems
                .OrderBy(fs => fs.Key)
                .Select(fs => KeyValuePair.Create($"filesystem {fs.Key}", fs.Value.Gate.Meter.State))
        );
        parts.AddRange(_eos?.Clocks.Now ?? []);
        if (_eos is { } eos)
            parts.Add(new("instance", eos.Health()));
        return new Health(options.Name, options.Roles, State == "up" && _roster!.IsDrained ? "drained" : State, parts);
    }

    /// <summary>Whether the instance counts this node as alive.</summary>
    private bool Holds => _uplink?.Now.Holds ?? (_group.HasSession && _group.Session.Holds);

    private HttpSettings Http => HttpSettings.From(new Settings(system.Settings.Config, "eos.http"));

    private CapabilityKeys Keys => _roster?.Signing.Keys ?? throw Starting();

    /// <summary>Until the filesystems are there, a capability for them would look like one for another node.</summary>
    private CapabilityKeys DataKeys => Filesystems.Count > 0 ? Keys : throw Starting();

    private IReadOnlyDictionary<FsId, EosFilesystem> Filesystems =>
        _disks?.Running ?? FrozenDictionary<FsId, EosFilesystem>.Empty;

    private EosClient Client => _client ?? throw Starting();

    private static EosException Starting() => new(Errno.TryAgain, "the node is starting");

    private async Task OpenEndpointsAsync()
    {
        if (_roles.Contains(EosNode.Qdb))
            _redis = await RespDoor.OpenAsync(system);
        var data = _roles.Contains(EosNode.Fst)
            ? new DataParts(id => Filesystems.GetValueOrDefault(id)?.Gate, () => DataKeys, SystemClock.Instance)
            {
                Filesystems = () => _mayCommit ? Filesystems.Values.Select(filesystem => filesystem.Gate) : [],
                Gateway = () => _forFiles ?? throw Starting(),
                Ring = KeyRing.Find(system),
                Carried = Transfers.CarriedFiles.Of(system),
            }
            : null;
        var root = RootSettings.From(new Settings(system.Settings.Config, "eos.root")) with
        {
            Host = HostSettings.IsLoopback(settings.Host) ? null : settings.Host,
        };
        _endpoints = await HttpDoors.StartAsync(
            Http with
            {
                Dav = DavSettings.From(new Settings(system.Settings.Config, "eos.dav")),
                S3 = S3Settings.From(new Settings(system.Settings.Config, "eos.s3")) with
                {
                    Instance = system.Settings.Config.GetString("eos.instance"),
                },
                Grid = GridSettings.From(new Settings(system.Settings.Config, "eos.grid")),
                Copies = CopySettings.From(new Settings(system.Settings.Config, "eos.grid.copy")),
            },
            _roles.Contains(EosNode.Mgm) ? () => Client : null,
            data,
            Health,
            new PortLog(system),
            CancellationToken.None,
            () => SignedTicket.KeyOf(Keys.Current),
            root,
            CommandService.RunAsync
        );
        _endpoints.Join = http => JoinPage.AnswerAsync(http, _admin?.Invitations);
        if (_endpoints.TlsPort != 0)
            system.Log.Info("the namespace is served by HTTPS at port {0}", _endpoints.TlsPort);
        Ports = new NodePorts(_cluster.SelfAddress.Port ?? 0, _endpoints.MgmPort, _endpoints.FstPort, _redis?.Port ?? 0)
        {
            Root = _endpoints.RootPort,
            RootFst = _endpoints.RootFstPort,
            Dav = _endpoints.DavPorts.Plain,
            SecureDav = _endpoints.DavPorts.Secure,
            S3 = _endpoints.S3Ports.Plain,
            SecureS3 = _endpoints.S3Ports.Secure,
            HasRootTls = Http.Tls is not null,
        };
        SayIfMoved(root.Port, Ports.Root);
        SayIfMoved(root.FstPort, Ports.RootFst);
        Reach(WaitingForGroup);
    }

    private void SayIfMoved(int wanted, int port)
    {
        if (wanted != 0 && port != 0 && port != wanted)
            system.Log.Warning("another process has port {0}: root:// is served at port {1}", wanted, port);
    }

    private async Task<EosGroup> StartMemberAsync()
    {
        var members = QdbSettings.From(new Settings(system.Settings.Config, "eos.qdb")).Members;
        var isolation = NodeConfig.Isolation(settings, members.Select(m => m.Value));
        if (isolation is not null)
            system.Log.Warning("{0}", isolation);
        if (!_roles.Contains(EosNode.Qdb))
        {
            _group.Serve(null, members.Union(NodeRecord.Read(folder.Path).Members.Select(m => new MemberId(m))));
            return new EosGroup(ActorRefs.Nobody, [.. members.Select(m => m.Value)]);
        }
        var info = new RaftNodeProtocol.PeerCard(
            new RaftNodeProtocol.MemberEndpoints(Place(Ports.Redis), Place(Ports.Mgm)),
            NodeVersion.Server
        );
        var started = _started = await new MemberStart(system, folder, info).RunAsync(_ended.Token);
        _redis!.Serve(started.Member, started.Machine, started.Folder);
        return new EosGroup(started.Member, started.Members) { Compact = started.Compact };
    }

    private string Place(int port) => port == 0 ? "" : $"{settings.Host}:{port}";

    private Task StartDisksAsync(EosHandles eos, EosClient root)
    {
        var template = NodeFilesystems.TemplateOf(settings, Ports.Fst, Ports.RootFst);
        var count = FilesystemSettings.From(new Settings(system.Settings.Config, "eos.fst")).Filesystems;
        var inFolder = NodeFilesystems.Plan(folder, settings.FilesystemsOf(options.Name, count));
        _disks = new NodeDisks(system, eos, folder, template, root, inFolder);
        return _disks.StartAsync(_ended.Token);
    }

    private async Task StartAdminAsync(EosClient root)
    {
        var admin = new NodeAdmin(
            new(system, folder, _roster!, Place(Ports.Mgm), _started, root, _disks),
            _ended.Token
        );
        admin.Start();
        _admin = admin;
        if (options.PrintsToken && Ports.Mgm != 0)
            Console.WriteLine($"the next node joins with:  eos server --data DIR --join {await admin.InviteAsync()}");
    }

    /// <summary>Looks at session and member, also while the node comes up: without space it may never be up.</summary>
    private async Task WatchAsync(IActorRef member)
    {
        using var meter = new NodeMeter(system.Settings.Config, () => _member);
        using var timer = new PeriodicTimer(Watch);
        do
        {
            try
            {
                if (_redis is not null)
                    _member = await member.Ask<RaftNodeProtocol.MemberStatus>(
                        new RaftNodeProtocol.DescribeMember(),
                        Timeout
                    );
            }
            catch (AskTimeoutException)
            {
                // it is busy, or ending
            }
            if (_ended.IsCancellationRequested)
                return;
            if (_isServing || HasTrouble || State == Trouble)
                Become(Standing);
            TellApplied();
        } while (await timer.WaitForNextTickAsync());
    }

    private void TellApplied()
    {
        var applied = "";
        if (!_isServing && _member is { Log: var log } && log.Applied.Next < log.LogSize)
            applied = $"{log.Applied}/{log.LogSize.Value - 1}";
        lock (_becoming)
        {
            if (applied == Applied || State == Down)
                return;
            Applied = applied;
            changed();
        }
    }

    private bool HasTrouble => _member?.Health is { } health && health.Trouble.Length + health.Stopped.Length > 0;

    /// <summary>
    /// A node whose session does not hold answers for no directory; one whose member's disk refuses, or that has
    /// stopped, needs help, which is more to say.
    /// </summary>
    private string Standing =>
        HasTrouble ? Trouble
        : !_isServing ? _step
        : Holds ? "up"
        : WaitingForGroup;

    private void Reach(string step)
    {
        _step = step;
        Become(Standing);
    }

    /// <summary>
    /// Whoever ends it and whoever watches it say so on different threads; after the end nothing else is said.
    /// </summary>
    private void Become(string state)
    {
        lock (_becoming)
        {
            if (state == State || State == Down)
                return;
            State = state;
            if (state == Down)
                Applied = "";
            changed();
        }
    }
}
