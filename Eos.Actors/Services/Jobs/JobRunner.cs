using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Akka.Event;
using Akka.Pattern;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Operations;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>The dependencies of the job runner.</summary>
/// <param name="Services">Creates new service instances for each master.</param>
/// <param name="Started">
/// The node's start time. During the learning period, a filesystem that has not reported is not offline.
/// </param>
internal sealed record JobRunnerDependencies(
    ServiceParts Node,
    GatewaySettings Gateway,
    ServiceSettings Settings,
    Func<IEnumerable<IService>> Services,
    Instant Started
);

/// <summary>
/// Runs all background services on the master. Jobs are operations of this node's gateway; file data moves directly
/// between data servers. Queues, cursors and counts are in the metadata store, so the next master can resume.
/// </summary>
internal sealed class JobRunner : ReceiveActor, IWithTimers, IJobHost
{
    private readonly JobRunnerDependencies _dependencies;
    private readonly ulong _token;
    private readonly ServiceStore _store;
    private readonly DamageFindings _findings;
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Dictionary<OpId, Action<IFinal>> _pending = [];
    private readonly Dictionary<string, byte[]> _storedStatus = [];
    private readonly CopyLoad _load = new();
    private IActorRef _gateway = ActorRefs.Nobody;
    private ImmutableArray<ServiceRun> _runs = [];
    private OfflineFilesystems? _offlineFilesystems;
    private ViewState? _view;
    private InstanceState? _instance;
    private int _availabilityHash;
    private long? _bootTime;

    public JobRunner(JobRunnerDependencies parts, ulong token)
    {
        _dependencies = parts;
        _token = token;
        var self = Self;
        _store = new ServiceStore(parts.Node.Rows, token, act => self.Tell(new RunInActor(act)));
        _store.Refused += Stop;
        _findings = new DamageFindings(this, () => _store.WhenStored(() => WakeAll(DegradedFiles.Damaged)));
        Walk = new SharedWalk(this);
        Walk.Starting += JoinWalk;

        Receive<RunInActor>(turn => turn.Act());
        Receive<ActorIdentity>(identity =>
        {
            if (identity.Subject is not { } gateway)
                return;

            _gateway = gateway;
            Refresh();
        });
        Receive<ViewProtocol.Published>(published => _view = published.View);
        Receive<InstanceProtocol.Published>(published =>
        {
            _instance = published.State;
            if (!published.HasSettings)
                return;
            _view = _view?.AtLeast(ViewConfiguration.Parse(published.State));
            Refresh();
        });
        Receive<InstanceProtocol.IReply>(_ => { });
        Receive<Tick>(_ => HandleTick());
        Receive<ServiceStatus>(ofOther => // Sent by a service that manages its own queue.
        {
            if (_offlineFilesystems is not null && _dependencies.Node.Holds())
                StoreStatus(ofOther);
        });
        Receive<RunnerProtocol.ChangeJobs>(ChangeJobs);
        Receive<IFinal>(answer =>
        {
            _load.Set(answer.Op, []);
            if (_pending.Remove(answer.Op, out var answered))
                answered(answer);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public ServiceContext CurrentContext { get; private set; } = null!;

    public Instant Now => _dependencies.Node.Clock.Now;

    public HashSet<FileId> Claims { get; } = [];

    public SharedWalk Walk { get; }

    /// <summary>Supervises the runner, which restarts from stored state when its writes are rejected.</summary>
    public static Props Props(JobRunnerDependencies parts, ulong token) =>
        BackoffSupervisor.Props(
            Backoff
                .OnStop(
                    Akka.Actor.Props.Create(() => new JobRunner(parts, token)),
                    "runner",
                    parts.Settings.Tick,
                    parts.Settings.Interval + parts.Settings.Tick,
                    randomFactor: 0,
                    maxNrOfRetries: -1
                )
                .WithSupervisorStrategy(new OneForOneStrategy(_ => Directive.Stop))
        );

    public OpId Run(IService service, string command, Func<JobStart, Operation> create, Action<IFinal> answered)
    {
        var op = _ops.Next();
        var terms = new JobOptions(_token, _dependencies.Settings.OrderLease, CurrentContext.Places.Overdue)
        {
            Load = _load,
        };
        _pending[op] = answered;
        if (_dependencies.Node.Holds())
            _gateway.Tell(
                new GatewaySignals.RunForService(service.GetType(), op, command, (head, facts) =>
                    create(new JobStart(head, facts, terms))
                ),
                Self
            );
        else
            Timers.StartSingleTimer(op, new Unknown(op, "this node has no session"), _dependencies.Settings.Tick);
        return op;
    }

    public void Abandon(OpId op) => _gateway.Tell(new Abandon(op), Self);

    public void After(TimeSpan pause, Action act) =>
        Timers.StartSingleTimer(_ops.Next(), new RunInActor(act), pause > TimeSpan.Zero ? pause : TimeSpan.Zero);

    public void Store(string index, byte[] key, byte[]? value) => _store.Set(index, key, value);

    public void Record(SourceItem item, ImmutableArray<Finding> findings) => _findings.Record(item, findings);

    public void Revise(Func<InstanceState, Revision> revise) =>
        _dependencies.Node.Instance.Tell(new InstanceProtocol.Change(_ops.Next(), revise), Self);

    protected override void PreStart()
    {
        FindGateway();
        _dependencies.Node.Views.Tell(new ViewProtocol.Subscribe());
        Context.System.EventStream.Subscribe(Self, typeof(ServiceStatus));
        _dependencies.Node.Instance.Tell(new InstanceProtocol.Subscribe());
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), _dependencies.Settings.Tick);
        _store
            .OpenAsync(ServiceRows.Services, ServiceRows.Passes, ServiceRows.Absences)
            .PipeTo(
                Self,
                success: rows => new RunInActor(() => Resume(rows)),
                failure: cause => new RunInActor(() => Stop(cause.Message))
            );
    }

    protected override void PostStop()
    {
        foreach (var op in _pending.Keys)
            _gateway.Tell(new Abandon(op), ActorRefs.NoSender);
    }

    /// <summary>Looks for the gateway, which starts after the master. A request sent earlier would be lost.</summary>
    private void FindGateway()
    {
        if (_gateway.IsNobody())
            Context.System.ActorSelection(GatewayProtocol.Path).Tell(new Identify(0), Self);
    }

    private void Stop(string why)
    {
        Context.GetLogger().Info("background services are paused: {0}", why);
        Context.Stop(Self);
    }

    private void Resume(ILookup<string, KvRow> rows)
    {
        foreach (var row in rows[ServiceRows.Services])
            _storedStatus[Encoding.UTF8.GetString(row.Key.Span)] = row.Value.ToArray();
        var statuses = rows[ServiceRows.Services]
            .Select(ServiceRows.Decode<ServiceStatus>)
            .ToDictionary(status => status.Name);
        var passes = rows[ServiceRows.Passes]
            .Select(row =>
                (Key: Encoding.UTF8.GetString(row.Key.Span).Split('/', 2), Record: ServiceRows.Decode<PassRecord>(row))
            )
            .ToLookup(pass => pass.Key[0]);
        _runs =
        [
            .. from service in _dependencies.Services()
            let status = statuses.GetValueOrDefault(service.Name) ?? new ServiceStatus(service.Name, "off")
            select new ServiceRun(
                service,
                this,
                status,
                passes[service.Name].ToDictionary(pass => pass.Key[1], pass => pass.Record)
            ),
        ];
        _offlineFilesystems = new OfflineFilesystems(rows[ServiceRows.Absences], (key, value) =>
            Store(ServiceRows.Absences, key, value)
        )
        {
            TracksConfigured = _dependencies.Node.Rows is null,
        };
        Refresh();
    }

    /// <summary>Restarts the runner after a clock jump, since intervals and retries use wall-clock time.</summary>
    private void HandleTick()
    {
        FindGateway();
        var bootTime = ClockReading.At(Now).BootTime;
        if (Math.Abs(bootTime - (_bootTime ?? bootTime)) > _dependencies.Settings.Clocks.MaxError.TotalSeconds)
            Stop("the clock has jumped");
        else
            Refresh();
        _bootTime = bootTime;
    }

    private void Refresh()
    {
        if (_gateway.IsNobody() || _offlineFilesystems is null || _view is null || _instance is null)
            return;
        if (!_dependencies.Node.Holds())
            return;

        CurrentContext = CreateContext(_view, _instance, _offlineFilesystems);
        _findings.RecordReported(_view);
        var usable = CurrentContext
            .Places.PossiblyUnavailable.Select(CurrentContext.Places.ForJob)
            .Where(place => !place.IsWritable)
            .Aggregate(_view.Filesystems.Count, (sum, place) => HashCode.Combine(sum, place.Fs, place.Presence));
        foreach (var run in _runs)
        {
            if (usable != _availabilityHash)
                run.ClearBackoffs();
            run.Refresh();
            StoreStatus(run.Status);
        }

        _availabilityHash = usable;
    }

    private ServiceContext CreateContext(ViewState view, InstanceState instance, OfflineFilesystems absences)
    {
        var places = new LocationEvaluator(view, Now, _dependencies.Gateway.OfflineAfter, ImmutableHashSet<FsId>.Empty);
        var away = absences.Update(places);
        if (Now - _dependencies.Started < _dependencies.Gateway.Learning)
            away = away.RemoveRange(away.Keys.Where(fs => !view.Reported.ContainsKey(fs)));

        var grace = ServiceKeys.Number(instance, "repair.grace") is { } seconds
            ? TimeSpan.FromSeconds(seconds)
            : _dependencies.Settings.Grace;
        var overdue = away.Where(fs => places.Now - fs.Value >= grace).Select(fs => fs.Key).ToImmutableHashSet();
        return new ServiceContext(
            places with
            {
                Overdue = overdue,
            },
            instance,
            [.. away.Keys.Order()],
            _dependencies.Settings
        )
        {
            OfflineSince = away,
            DeletionPause = DeletionGate.Of(_dependencies.Node.System).PauseAt(places.Now),
        };
    }

    public void StoreStatus(ServiceStatus status)
    {
        var bytes = ServiceRows.Encode(status);
        if (_storedStatus.TryGetValue(status.Name, out var stored) && stored.AsSpan().SequenceEqual(bytes))
            return;

        _storedStatus[status.Name] = bytes;
        Store(ServiceRows.Services, Encoding.UTF8.GetBytes(status.Name), bytes);
    }

    private void JoinWalk(TimeSpan pause)
    {
        foreach (var run in _runs)
            run.JoinWalk(pause);
    }

    private void WakeAll(FileSource files)
    {
        foreach (var run in _runs)
            run.Wake(files);
    }

    /// <summary>Changes a job queue. Until the rows are loaded, requests are ignored and senders retry.</summary>
    private void ChangeJobs(RunnerProtocol.ChangeJobs change)
    {
        if (_runs.FirstOrDefault(known => known.Name == change.Service) is not { } run)
            return;

        if (change.Releases)
            run.Release();
        foreach (var job in change.Removed)
            Store(ServiceRows.Jobs, ServiceRows.Key(run.Name, job.File, job.Slot), null);
        foreach (var job in change.Added)
            Store(ServiceRows.Jobs, ServiceRows.Key(run.Name, job.File, job.Slot), StoredJob.Codec.Encode(job));

        var asker = Sender;
        _store.WhenStored(() =>
        {
            asker.Tell(new RunnerProtocol.JobsChanged(_dependencies.Node.Place));
            if (!change.Removed.IsEmpty)
                run.Withdraw(change.Removed);
            run.Wake(new FileSource.Queue(run.Name), (ulong)change.Added.Length);
            Refresh();
        });
    }

    private sealed record Tick;

    private sealed record RunInActor(Action Act) : INoSerializationVerificationNeeded;
}
