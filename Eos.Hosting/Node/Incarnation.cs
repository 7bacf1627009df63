using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Api;
using Eos.Fst;
using Eos.Host.Callers;
using Eos.Host.Http;
using Eos.Host.Resp;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Raft;
using Eos.Roster;
using Eos.Uplinks;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Manages one run of a node's actor system and ends with it. It starts, in order: the endpoints, which initially
/// reject requests; the Raft member; the conversion of an older format; the session and cluster, or the uplink; the
/// keys, directories and gateway; and the filesystems.
/// </summary>
internal sealed class Incarnation
{
    private const string Down = "down",
        Trouble = "trouble",
        WaitingForGroup = Client.LivenessSource.WaitingForGroup;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500),
        Timeout = TimeSpan.FromSeconds(5);
    private readonly ActorSystem _system;
    private readonly HostOptions _options;
    private readonly HostSettings _settings;
    private readonly DataFolder _folder;
    private readonly Action _changed;
    private readonly KvGroup _group;
    private readonly ActorMeter _actors;
    private readonly NodeMeter _meter;
    private readonly CancellationTokenSource _ended = new();
    private readonly object _stateLock = new();
    private RespDoor? _redis;
    private QdbMember.Started? _started;
    private volatile NodeAdmin? _admin;
    private volatile NodeRoster? _roster;
    private volatile Uplink? _uplink;
    private volatile RaftNodeProtocol.MemberStatus? _member;
    private string _step = "starting";
    private volatile bool _isServing;

    public Incarnation(
        ActorSystem system,
        HostOptions options,
        HostSettings settings,
        DataFolder folder,
        Action changed
    )
    {
        _system = system;
        _options = options;
        _settings = settings;
        _folder = folder;
        _changed = changed;
        _group = KvGroup.Get(system);
        _actors = new ActorMeter((ExtendedActorSystem)system);
        Runtime = new NodeRuntime(system, system.Settings.Config, options, settings, folder, () =>
            _roster?.Signing.Keys
        )
        {
            IsInService = () => _uplink?.HasRecentResponse ?? IsAlive,
        };
        _meter = new NodeMeter(system.Settings.Config, () => _member, () => Runtime.CertificateExpiry);
    }

    public NodeRuntime Runtime { get; }

    /// <summary>The node's admin service, or null until the node is serving.</summary>
    public NodeAdmin? Admin => _isServing ? _admin : null;

    public NodePorts Ports { get; private set; } = new(0, 0, 0, 0);

    /// <summary>The node's state: <c>up</c> while it is serving, otherwise what it is waiting for.</summary>
    public string State { get; private set; } = "starting";

    /// <summary>The log replay progress as applied and last entry, such as "12000/50000", or else empty.</summary>
    public string ReplayProgress { get; private set; } = "";

    /// <summary>Starts the node's components, and returns when the node is serving or shutting down.</summary>
    public async Task BringUpAsync()
    {
        _ = _system.WhenTerminated.ContinueWith(_ => _ended.CancelAsync(), TaskScheduler.Default).Unwrap();
        try
        {
            var encryption = ProbeEncryption();
            encryption.CheckDataFolder();
            var store = new NodeStore(_system, _folder);
            if (_options.Roles.Contains(EosNode.Qdb))
                store.CheckMember();
            var conversion = new FormatConversion(_system, _folder);
            await conversion.CheckMembersAsync(_ended.Token);
            if (_options.Roles.Contains(EosNode.Fst))
                LocalJournal.WarmUp(_system);
            await OpenEndpointsAsync();
            var group = await StartMemberAsync();
            _ = BackgroundLoop.RunAsync(
                "the status poll",
                () => WatchAsync(group.Member),
                _system.Log.Error,
                _ended.Token
            );
            await store.CheckGroupAsync(_ended.Token);
            await conversion.RunAsync(() => _member, _ended.Token);
            group = await NodeEntry.EnterAsync(_system, _options, group, _ended.Token);
            _uplink = group.Uplink;
            SetStartupStep("starting");
            await store.RepeatRevocationsAsync(_ended.Token);
            _roster = await NodeMembership.JoinAsync(
                _system,
                _options.Name,
                _settings,
                _folder,
                encryption,
                Runtime.Endpoints,
                hasRedis: _redis is not null,
                _uplink,
                _ended.Token
            );
            _roster.Member = () => _member;
            _roster.IsStarved = () => _group.HasSession && _group.Session.IsStarved;
            Runtime.Endpoints.RequiresEncryption = () => _roster.RequiresEncryption;
            group = group with { Roster = _roster };
            var admin = new TaskCompletionSource<NodeAdmin>(TaskCreationOptions.RunContinuationsAsynchronously);
            NodeAdmin.Listen(_system, _roster.Self.Address, admin.Task);
            Runtime.StartActors(group, TicketKeys.Of(_roster.Signing));
            if (_uplink is null)
                RevocationBarrier.Start(_system, Runtime.Handles.Instance, _roster);
            if (_options.Roles.Contains(EosNode.Mgm))
            {
                DrainedStop.WaitForPendingRequests(_system, Runtime.PortClient, () => _roster.IsDrained);
                _roster.MayCreateStoreId = () =>
                    DeletionGate.Of(_system).PauseAt(SystemClock.Instance.Now).Allows(DeletionKind.Cleanup);
            }
            if (_options.Roles.Contains(EosNode.Fst))
                await StartDisksAsync(await store.OpenAsync(_roster, Runtime.Root, _ended.Token));
            await Runtime.WaitUntilServingAsync(_ended.Token);
            await StartAdminAsync();
            admin.SetResult(_admin!);
            _ended.Token.ThrowIfCancellationRequested();
            _isServing = true;
            SetState(ComputedState);
        }
        catch (Exception e)
            when (_ended.IsCancellationRequested || CoordinatedShutdown.Get(_system).ShutdownReason is not null)
        {
            _system.Log.Info("this incarnation is shutting down during startup: {0}", e.Message);
        }
    }

    public async Task CloseAsync()
    {
        SetState(Down);
        // A meter that is disposed after the next incarnation has started removes that one's metrics too.
        _meter.Dispose();
        _actors.Dispose();
        await Runtime.DisposeAsync();
        if (_redis is not null)
            await _redis.DisposeAsync();
    }

    public Health Health()
    {
        var parts = _uplink is { } uplink
            ? NodeHealthEntries.Of(uplink)
            : NodeHealthEntries.Of(Cluster.Get(_system), IsAlive);
        if (_member is { } member)
            parts.Add(new("qdb", NodeHealthEntries.Of(member)));
        parts.AddRange(Runtime.DescribeHealth());
        return new Health(
            _options.Name,
            _options.Roles,
            State == "up" && _roster!.IsDrained ? "drained" : State,
            parts
        );
    }

    /// <summary>Whether the instance considers this node alive.</summary>
    private bool IsAlive => _uplink?.CurrentLinks.IsConnected ?? (_group.HasSession && _group.Session.Holds);

    private NodeEncryption ProbeEncryption()
    {
        var eos = new Settings(_system.Settings.Config, "eos");
        var backups = _options.Roles.Contains(EosNode.Qdb) ? BackupSettings.From(eos.Section("backup")).Folder : "";
        return new NodeEncryption(_folder.Path, EncryptionProbe.From(eos.Section("node")), backups);
    }

    private async Task OpenEndpointsAsync()
    {
        if (_options.Roles.Contains(EosNode.Qdb) && _options.Protocols.HasFlag(NodeProtocols.Redis))
            _redis = await RespDoor.OpenAsync(_system, Runtime.ReadRedisSettings());
        await Runtime.OpenEndpointsAsync(Health);
        Runtime.Endpoints.Join = http => JoinPage.AnswerAsync(http, _admin?.Invitations);
        Ports = Runtime.Ports with { Redis = _redis?.Port ?? 0 };
        SetStartupStep(WaitingForGroup);
    }

    private async Task<EosGroup> StartMemberAsync()
    {
        var members = QdbSettings.From(new Settings(_system.Settings.Config, "eos.qdb")).Members;
        var isolation = NodeConfig.Isolation(_settings, members.Select(m => m.Value));
        if (isolation is not null)
            _system.Log.Warning("{0}", isolation);
        if (!_options.Roles.Contains(EosNode.Qdb))
        {
            _group.Serve(null, members.Union(NodeRecord.Read(_folder.Path).Members.Select(m => new MemberId(m))));
            return new EosGroup(ActorRefs.Nobody, [.. members.Select(m => m.Value)]);
        }
        var info = new RaftNodeProtocol.PeerCard(
            new RaftNodeProtocol.MemberEndpoints(FormatAddress(Ports.Redis), FormatAddress(Ports.Mgm)),
            NodeVersion.Server
        );
        var started = _started = await new MemberStart(_system, _folder, info).RunAsync(_ended.Token);
        _redis?.Serve(started.Member, started.Machine, started.Folder);
        return new EosGroup(started.Member, started.Members) { Compact = started.Compact };
    }

    private string FormatAddress(int port) => port == 0 ? "" : $"{_settings.Host}:{port}";

    private Task StartDisksAsync(MetadataStore store)
    {
        var count = FilesystemSettings.From(new Settings(_system.Settings.Config, "eos.fst")).Filesystems;
        var inFolder = NodeFilesystems.Plan(_folder, _settings.FilesystemsOf(_options.Name, count));
        return Runtime.StartDisksAsync(store, inFolder, _ended.Token);
    }

    private async Task StartAdminAsync()
    {
        var admin = new NodeAdmin(
            new(
                _system,
                _folder,
                _roster!,
                $"{_settings.Host}:{Ports.Mgm}",
                _started,
                Runtime.Root,
                Runtime.Disks,
                Runtime.Handles.Instance
            ),
            _ended.Token
        );
        admin.Start();
        _admin = admin;
        if (_options.PrintsToken && Ports.Mgm != 0)
            Console.WriteLine($"the next node joins with:  eos server --data DIR --join {await admin.InviteAsync()}");
    }

    /// <summary>
    /// Polls the session and the Raft member, even during startup, which a full disk may block forever.
    /// </summary>
    private async Task WatchAsync(IActorRef member)
    {
        using var timer = new PollTimer(PollInterval);
        do
        {
            try
            {
                if (_started is not null)
                    _member = await member.Ask<RaftNodeProtocol.MemberStatus>(
                        new RaftNodeProtocol.DescribeMember(),
                        Timeout
                    );
            }
            catch (AskTimeoutException)
            {
                // The member is busy or stopping.
            }
            if (_ended.IsCancellationRequested)
                return;
            if (_isServing || HasTrouble || State == Trouble)
                SetState(ComputedState);
            UpdateReplayProgress();
        } while (await timer.WaitForNextTickAsync());
    }

    private void UpdateReplayProgress()
    {
        var applied = "";
        if (!_isServing && _member is { Log: var log } && log.Applied.Next < log.LogSize)
            applied = $"{log.Applied}/{log.LogSize.Value - 1}";
        lock (_stateLock)
        {
            if (applied == ReplayProgress || State == Down)
                return;
            ReplayProgress = applied;
            _changed();
        }
    }

    private bool HasTrouble => _member?.Health is { } health && health.Trouble.Length + health.Stopped.Length > 0;

    /// <summary>
    /// The state to report. Without a valid session, a node serves no directories. A member with a disk error or a
    /// stopped member takes precedence, because it needs an operator.
    /// </summary>
    private string ComputedState =>
        HasTrouble ? Trouble
        : !_isServing ? _step
        : IsAlive ? "up"
        : WaitingForGroup;

    private void SetStartupStep(string step)
    {
        _step = step;
        SetState(ComputedState);
    }

    /// <summary>Sets the state. Shutdown and polling call this on different threads; <c>down</c> is final.</summary>
    private void SetState(string state)
    {
        lock (_stateLock)
        {
            if (state == State || State == Down)
                return;
            State = state;
            if (state == Down)
                ReplayProgress = "";
            _changed();
        }
    }
}
