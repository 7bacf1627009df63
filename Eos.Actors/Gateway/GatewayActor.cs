using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Accepts client requests on one node. It admits them, runs each in its own worker, and directly answers those that
/// need no directory.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class GatewayActor : ReceiveActor, IWithTimers
{
    private const int MaxSessions = 100_000;
    private readonly GatewayParts _parts;
    private readonly AuditTrail _audit;
    private readonly Logbook _logbook = new(Logging.GetLogger(Context.System, "logbook"));
    private readonly AccountLog _accountLog;
    private readonly Props _workerProps;
    private readonly PathCache _cache;
    private readonly OperationFacts _operationContext;
    private readonly KnownClaims _claims = new(MaxSessions);
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly RequestTurns _admission;
    private readonly Dictionary<OpId, IActorRef> _workers = [];
    private readonly Stack<IActorRef> _freeWorkers = new();
    private readonly Dictionary<OpId, Caller> _callers = [];
    private readonly Dictionary<IdProtocol.Counter, (NumberStock Stock, Queue<IActorRef> Wanting)> _idPools;
    private readonly Sessions _sessions = new(MaxSessions);
    private readonly CommandStatistics _statistics = new();
    private readonly Instant _startedAt;
    private readonly Queue<string> _missingTopDirectories;
    private ViewState _view = ViewState.Empty;
    private bool _hasView;
    private InstanceState? _instance;
    private readonly HostNames<(IRequest Request, IActorRef Client)> _hostNames;
    private readonly RateWatch _rates = new();
    private readonly StallBook _stalls = new(MaxSessions);
    private VidBook _vid = VidBook.Usual;
    private AccessBook _access = AccessBook.Empty;
    private MasterProtocol.Standing _standing = MasterProtocol.Standing.Unknown;
    private EndpointStandings _endpoints = EndpointStandings.None;
    private TimeSpan _bootTime;
    private ulong _turn;

    public GatewayActor(GatewayParts parts)
    {
        var settings = parts.Settings;
        _parts = parts;
        _workerProps = RequestWorker.Props(parts);
        _startedAt = parts.Clock.Now;
        _instance = parts.Instance.IsNobody() ? InstanceState.Empty : null;
        _cache = new PathCache(settings.PathCacheTtl, settings.PathCacheGrace, settings.PathCacheSize)
        {
            Leases = parts.Leases,
        };
        MovedNamesActor.Start(Context, _cache);
        var accountLog = Logging.GetLogger(Context.System, "accounts");
        _operationContext = CreateOperationContext(parts) with { LogAccess = line => accountLog.Info("{0}", line) };
        _renewals = new LoginRenewals(_ops.Next);
        _audit = new AuditTrail(parts.Audit);
        _accountLog = new AccountLog(parts.Clock, accountLog);
        _admission = new RequestTurns(parts, this, StartRequest);
        _idPools = Enum.GetValues<IdProtocol.Counter>()
            .ToDictionary(c => c, _ => (new NumberStock((uint)settings.IdBlock), new Queue<IActorRef>()));
        _hostNames = new(MaxSessions, host => HostNames.ResolveAsync(host).PipeTo(Self));
        _missingTopDirectories = new Queue<string>(["/eos", $"/eos/{settings.Instance}"]);

        Receive<LeaseProtocol.AwaitRecall>(parts.Mounts.LeaseManager.Forward); // Must not occupy a worker.
        Receive<AskVersion>(ask => ask.LivenessOf != default, ask => Sender.Tell(ViewQueries.LivenessOf(ask, _view)));
        var relay = parts.Roster is null ? ActorRefs.Nobody : Context.ActorOf(HomeRelay.Props(parts), HomeRelay.Name);
        Receive<IRequest>(request => HomeRelay.ShouldRelay(request, Sender, parts.Roster), relay.Forward);
        Receive<IRequest>(_ => IsServing, request => HandleRequest(request, Sender));
        Receive<IRequest>(_ => { }); // Not ready yet; the client retries.
        Receive<GatewaySignals.RunForService>(RunForService);
        Receive<Acknowledge>(a => _workers.GetValueOrDefault(a.Op, relay).Forward(a));
        Receive<Abandon>(a =>
        {
            _workers.GetValueOrDefault(a.Op, relay).Tell(a);
            if (!_workers.ContainsKey(a.Op))
                _admission.Forget(a.Op);
        });
        Receive<ViewProtocol.Published>(p =>
        {
            Volatile.Write(ref _view, p.View.AtLeast(_view.Configuration));
            _hasView = true;
        });
        var recalls = Context.ActorOf(RightsRecallActor.Props(parts.Mounts.Gate, _operationContext.Users, parts.Clock));
        Receive<RightsRecallActor.AwaitRecalls>(recalls.Forward);
        Receive<InstanceProtocol.Published>(p =>
        {
            Volatile.Write(ref _instance, p.State);
            Volatile.Write(ref _users, _users?.With(AccountTable.Of(p.State)));
            if (p.HasSettings)
                AdoptSettings(p.State);
            recalls.Tell(new RightsRecallActor.Adopted(p, _vid));
        });
        Receive<IFinal>(_ => { }); // A top directory is reported by Finished.
        Receive<HostNames.Resolved>(found =>
            _hostNames.Complete(found, parts.SteadyClock.Now).ForEach(w => StartRequest(w.Request, w.Client))
        );
        RegisterUserHandlers();
        Receive<MasterProtocol.Standing>(s => _standing = s);
        Receive<EndpointStandings>(s => Volatile.Write(ref _endpoints, s));
        Receive<IdProtocol.BlockTaken>(AddIdBlock);
        Receive<UpkeepProtocol.Forget>(_ => _cache.Clear());
        Receive<UpkeepProtocol.Remember>(m => _cache.Resize((int)m.Most));
        Receive<GatewaySignals.ReadCounts>(request => Sender.Tell(Read(request)));
        Receive<GatewaySignals.NextIdRequest>(t => AllocateId(t.Counter, Sender));
        Receive<GatewaySignals.Finished>(Finished);
        Receive<RequestTurns.Tick>(_ => _admission.StartAdmitted());
        Receive<GatewaySignals.Repeat>(_ => RefillIdPools());
        Receive<GatewaySignals.NodeGone>(gone =>
        {
            RefillIdPools();
            foreach (var worker in _workers.Values)
                worker.Tell(gone);
        });
        Receive<GatewaySignals.AreYouServing>(_ => Sender.Tell(new GatewaySignals.Serves(IsServing)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Uploads need a view to find a filesystem; paths need the configuration to resolve properly.</summary>
    private bool IsServing =>
        _missingTopDirectories.Count == 0 && _hasView && _instance is not null && _users is not null;

    public static Props Props(GatewayParts parts) => Akka.Actor.Props.Create(() => new GatewayActor(parts));

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("fetch", new GatewaySignals.Repeat(), _parts.Settings.RetryInterval);
        Timers.StartPeriodicTimer("users", new GatewaySignals.ReadUsers(), TimeSpan.Zero, _parts.Settings.UsersRefresh);
        Context.System.EventStream.Subscribe(Self, typeof(UpkeepProtocol.IToGateway));
        Context.System.EventStream.Subscribe(Self, typeof(EndpointStandings));
        _parts.Views.Tell(new ViewProtocol.Subscribe());
        _parts.Instance.Tell(new InstanceProtocol.Subscribe());
        _parts.Master.Tell(new MasterProtocol.Follow());
        RefillIdPools();
        CreateNextTopDirectory();
    }

    /// <summary>Creates the part of the operation context that all requests share.</summary>
    private OperationFacts CreateOperationContext(GatewayParts parts) =>
        new(
            parts.Settings,
            _cache,
            () => Volatile.Read(ref _view),
            parts.Clock,
            _ops.Next,
            c => SignedCapability.Sign(c, parts.Keys()),
            Turn: 0
        )
        {
            Instance = () => Volatile.Read(ref _instance) ?? InstanceState.Empty,
            Users = () => Volatile.Read(ref _users) ?? UserBook.Empty,
            TokenKey = () => TokenRules.KeyOf(parts.Keys()),
            Awake = parts.Awake,
            SigningKeys = () => parts.AllKeys,
            OtherTokenKey = () => parts.AllKeys.Previous is { } other ? TokenRules.KeyOf(other) : null,
            Roster = parts.LastRoster,
            StartedAt = _startedAt,
            Deletion = DeletionGate.Of(Context.System),
            ServerKeys = () => parts.Ring?.Keys.Pins ?? default,
            Endpoints = () => Volatile.Read(ref _endpoints),
            Locations = parts.Locations,
            IsAudited = parts.Audit is not null,
            Traffic = parts.Meter,
        };

    private void AdoptSettings(InstanceState state)
    {
        // The caller that made the change must see it in its next request.
        Volatile.Write(ref _view, _view.AtLeast(ViewConfiguration.Parse(state)));
        _vid = VidBook.Parse(state.Section(VidBook.Section));
        _access = AccessBook.Parse(state);
        foreach (var (counter, (stock, _)) in _idPools)
            stock.Reserved = ReservedIds.FindHighest(state, counter);
    }

    private void HandleRequest(IRequest request, IActorRef client)
    {
        var op = request.Head.Op;
        if (_workers.TryGetValue(op, out var worker))
            worker.Tell(new GatewaySignals.ClientRetried(client));
        else if (!WaitsForUser(request, client))
        {
            var caller = Identify(request);
            if (_admission.Enter(request, caller, client))
                StartRequest(request, client, caller);
        }
    }

    /// <summary>Identifies the caller again, because credentials may have ended while the request waited.</summary>
    private void StartRequest(IRequest request, IActorRef client) => StartRequest(request, client, Identify(request));

    private void StartRequest(IRequest request, IActorRef client, Mapped caller)
    {
        var begun = _parts.Clock.Now;
        var (who, refusal) = caller;
        if (refusal is not null)
        {
            _accountLog.Reject(request.Head.Claim, refusal, _operationContext.Users());
            client.Tell(Refused.For(request.Head.Op, refusal with { RejectsCredentials = true }));
            Finished(new GatewaySignals.Finished(request.Head.Op, Routes.NameOf(request), TimeSpan.Zero, false));
            return;
        }
        if (_access.UsesHostNames && _hostNames.TryDefer(who.Host, (request, client), _parts.SteadyClock.Now))
            return;
        if (_missingTopDirectories.Count == 0)
            _sessions.Heard(who, begun);
        if (CheckAccessRules(request, who, begun) is { } verdict)
        {
            client.Tell(verdict);
            if (verdict is Stalled stalled)
                _stalls.Add(who.Uid, stalled.Pause, begun);
            Finished(new(request.Head.Op, verdict is Stalled ? "Stall" : "Redirect", TimeSpan.Zero, false));
            return;
        }
        _callers[request.Head.Op] = who.Caller;
        _logbook.Begin(request, who);
        _accountLog.Begin(request, who, _operationContext.Users().Accounts);

        var access = _access;
        var facts = _operationContext with
        {
            Turn = ++_turn,
            IsLearning = begun - _startedAt < _parts.Settings.Learning,
            Sessions = () => _sessions.Read(begun),
            PublicAccessLevel = _vid.PublicAccessLevel,
            Vid = _vid,
            Access = access,
            ForwardedFrom = HomeRelay.GeotagOf(client, _parts.Roster),
            Elsewhere = request is ILook ? why => access.RedirectAfter(who, why) : _ => null,
        };
        var operation =
            _missingTopDirectories.Count == 1
                ? new TopDirectoryOperation(request.Head, who, facts)
                : Routes.FindOperation(request, who, facts);
        _audit.Begin(request, who, operation, begun);
        if (operation is not null)
        {
            Run(new GatewaySignals.Run(operation, request.Head.Op, Routes.NameOf(request), client, facts));
            return;
        }
        client.Tell(
            request is AskStatistics
                ? Statistics(request.Head.Op, _parts.Clock.Now)
                : ViewQueries.Answer(request, who, facts)
        );
        Finished(new GatewaySignals.Finished(request.Head.Op, Routes.NameOf(request), _parts.Clock.Now - begun, true));
    }

    private void RunForService(GatewaySignals.RunForService request)
    {
        if (!IsServing)
            Sender.Tell(new Unknown(request.Op, "the gateway is starting"));
        else if (!_operationContext.DeletionPause.Allows(request.Service))
            Sender.Tell(Refused.For(request.Op, DeletionPause.Refusal));
        else
        {
            var facts = _operationContext with { Turn = ++_turn };
            var head = new Head(request.Op, 0, new Claim(0, 0, "root", "localhost", "service"));
            Run(
                new GatewaySignals.Run(request.Create(head, facts), request.Op, request.Command, Sender, facts)
                {
                    IsForService = true,
                }
            );
        }
    }

    private void Run(GatewaySignals.Run run)
    {
        _workers[run.Op] = _freeWorkers.TryPop(out var free) ? free : Context.ActorOf(_workerProps);
        _workers[run.Op].Tell(run);
    }

    /// <summary>Applies the access rules. Returns null if the request is admitted, or else the reply.</summary>
    private IReply? CheckAccessRules(IRequest request, VirtualIdentity who, Instant now)
    {
        if (_access.IsEmpty || _missingTopDirectories.Count > 0)
            return null;
        var op = request.Head.Op;
        var name = Routes.NameOf(request);
        var uid = who.Uid;
        var rates = _access.HasLimits ? _rates.Count(uid, who.Gid, name, now.Seconds) : default;
        var running = _access.HasLimits ? _callers.Values.Count(c => c.Uid == uid) : 0;
        var question = new AccessQuestion(
            who,
            name,
            request is not ILook,
            running,
            _callers.Count,
            rates,
            _users ?? UserBook.Empty,
            (double)(_turn++ * 7 % 64) / 64
        )
        {
            HostName = _hostNames.NameOf(who.Host),
        };
        return Authorization.Admit(_access, question) switch
        {
            AccessVerdict.Stall stall => new Stalled(op, stall.Pause, stall.Text) { Why = stall.Why },
            AccessVerdict.No no => new Refused(op, no.Why.Why, no.Why.Text),
            AccessVerdict.Away away => new Elsewhere(op, "", away.To.Host, away.To.Port, away.To.HttpPort),
            _ => null,
        };
    }

    private void Finished(GatewaySignals.Finished done)
    {
        var wasWorker = _workers.Remove(done.Op);
        if (done.Worker is { } free)
            _freeWorkers.Push(free);
        _callers.Remove(done.Op, out var caller);
        if (_missingTopDirectories.Count > 0 && wasWorker)
        {
            OnTopDirectoryResult(done.IsDone);
            return;
        }
        if (done.Command.Length > 0)
        {
            _statistics.Add(done.Command, _parts.Clock.Now, done.Took, caller, done.IsDone);
            // A request that was rejected before it started has neither a caller nor an errno.
            var why = caller is null && !wasWorker ? Errno.AccessDenied : done.Why;
            _parts.History?.Add(Traffic.Load.OfRequest(done.Took, done.IsDone, why), _parts.Clock.Now);
        }
        if (done is { Why: Errno.QuotaExceeded, Command: "OpenWrite" or "Touch" })
            _statistics.Add("OpenFailedQuota", _parts.Clock.Now, done.Took, caller);
        _logbook.End(done);
        _audit.End(done);
        _accountLog.End(done);
        _admission.Leave(done.Op);
    }

    /// <summary>Creates the next top-level directory. The gateway starts serving once all of them exist.</summary>
    private void CreateNextTopDirectory()
    {
        var root = new Claim(0, 0, "root", "localhost", "gateway");
        StartRequest(
            new MakeDirectory(new Head(_ops.Next(), 0, root), _missingTopDirectories.Peek(), Parents: true, null),
            Self
        );
    }

    private void OnTopDirectoryResult(bool isDone)
    {
        if (isDone)
            _missingTopDirectories.Dequeue();
        else
            Context.GetLogger().Warning("could not create {0}; retrying", _missingTopDirectories.Peek());
        if (_missingTopDirectories.Count > 0)
        {
            CreateNextTopDirectory();
            return;
        }
        _bootTime = _parts.Clock.Now - _startedAt;
        Context
            .GetLogger()
            .Info("serving /eos/{0} after {1:0.000} s", _parts.Settings.Instance, _bootTime.TotalSeconds);
    }
}
