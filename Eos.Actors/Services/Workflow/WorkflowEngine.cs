using Akka.Actor;
using Akka.Event;
using Eos.Client;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Views;
using Eos.Workflows;

namespace Eos.Services;

/// <summary>
/// A master service that runs due workflow queue entries. It starts nothing while workflows are off or paused. Running
/// programs are interrupted when workflows are turned off or the master role ends.
/// </summary>
[Deletion(DeletionKind.Cleanup, "Events do not depend on the time, but restored ones may delete tape or disk copies.")]
internal sealed class WorkflowEngine : ReceiveActor, IWithTimers
{
    public const string Name = "workflow-engine";

    /// <summary>The name shown by <c>service ls</c>.</summary>
    private const string Service = "workflow";

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PruneInterval = TimeSpan.FromHours(1);

    private readonly WorkflowDependencies _dependencies;
    private readonly EosClient _client;
    private readonly WorkflowQueue _queue;
    private readonly QueuedJobs _jobs;
    private readonly ServiceStatistics _ledger = new(new ServiceStatus(Service, "off"));
    private readonly IActorRef _self = Context.Self;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _end = new();
    private volatile WorkflowSwitches _switches = new(Gateway.GatewayProtocol.NoOptions);

    /// <summary>Interrupts the programs of the current pass. Null between passes.</summary>
    private CancellationTokenSource? _pass;
    private Instant _lastPassAt;
    private Instant _lastPruneAt;
    private ulong _waiting;
    private int _running;

    public WorkflowEngine(WorkflowDependencies parts)
    {
        _dependencies = parts;
        _client = LocalRootClient.Connect(Context.System, Name, typeof(WorkflowEngine), parts.Clock);
        _queue = new WorkflowQueue(_client, parts.InstanceName);
        _jobs = new QueuedJobs(_client, _queue, parts);
        Receive<InstanceProtocol.Published>(p =>
        {
            _switches = new(ViewConfiguration.Parse(p.State).SpaceKeys(WorkflowSwitches.Space));
            if (!_switches.RecordsEvents)
                _pass?.Cancel();
        });
        Receive<WorkflowTick>(_ =>
        {
            Begin();
            Context.System.EventStream.Publish(Status);
        });
        Receive<Counted>(counted => _waiting = counted.Waiting);
        Receive<JobEnd>(RecordResult);
        Receive<WorkflowPassEnded>(passed =>
        {
            _pass?.Dispose();
            _pass = null;
            _lastPassAt = passed.HadWork ? default : parts.Clock.Now;
            if (passed.Failure is { } failure)
                _log.Warning("can't read the workflow queues: {0}", failure.Message);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(WorkflowDependencies parts) => Akka.Actor.Props.Create(() => new WorkflowEngine(parts));

    private ServiceStatus Status
    {
        get
        {
            var running = (ulong)Volatile.Read(ref _running);
            return _ledger.Read(running > 0, _dependencies.Clock.Now) with
            {
                State =
                    !_switches.RecordsEvents ? "off"
                    : !_switches.RunsActions || IsPaused ? "paused"
                    : running > 0 ? "running"
                    : "idle",
                Queued = _switches.RecordsEvents ? _waiting : 0,
                Running = running,
            };
        }
    }

    private bool IsPaused => !_dependencies.Deletion.PauseAt(_dependencies.Clock.Now).Allows(typeof(WorkflowEngine));

    private bool MayRun => _switches.RunsActions && _dependencies.MayAct() && !IsPaused;

    protected override void PreStart()
    {
        _dependencies.Instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });
        Timers.StartPeriodicTimer(nameof(WorkflowTick), new WorkflowTick(), Step);
    }

    protected override void PostStop()
    {
        _end.Cancel();
        _ = _client.DisposeAsync().AsTask();
    }

    private void Begin()
    {
        var now = _dependencies.Clock.Now;
        if (
            _pass is not null
            || !_switches.RecordsEvents
            || !_dependencies.MayAct()
            || (now - _lastPassAt).Duration() < _switches.Interval - (Step / 2)
        )
            return;
        var prunes =
            (now - _lastPruneAt).Duration() >= PruneInterval
            && _dependencies.Deletion.PauseAt(now).Allows(DeletionKind.Expiry);
        _lastPruneAt = prunes ? now : _lastPruneAt;
        _pass = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
        PassAsync(now, prunes, _pass.Token).PipeTo(Self, failure: failure => new WorkflowPassEnded(false, failure));
    }

    /// <summary>Runs one pass. Any entry in the running queue at its start was interrupted, and is recovered.</summary>
    private async Task<WorkflowPassEnded> PassAsync(Instant now, bool prunes, CancellationToken stop)
    {
        var cancel = _end.Token;
        _self.Tell(new Counted(await _queue.CountAsync(cancel).ConfigureAwait(false)));
        await foreach (
            var left in _queue
                .ListAsync(WorkflowNames.Running, new Instant(long.MaxValue), cancel)
                .TakeWhile(_ => !IsPaused)
                .ConfigureAwait(false)
        )
            _self.Tell(await _jobs.RecoverAsync(left, cancel).ConfigureAwait(false));
        var hadWork = false;
        await Parallel
            .ForEachAsync(
                _queue
                    .ListAsync(WorkflowNames.Retried, now, cancel)
                    .Concat(_queue.ListAsync(WorkflowNames.Queued, now, cancel))
                    .TakeWhile(_ => MayRun),
                new ParallelOptions { MaxDegreeOfParallelism = _switches.MaxConcurrent },
                async (entry, _) =>
                {
                    hadWork = true;
                    Interlocked.Increment(ref _running);
                    try
                    {
                        if (await _jobs.RunAsync(entry, stop, cancel) is { } end)
                            _self.Tell(end);
                    }
                    finally
                    {
                        Interlocked.Decrement(ref _running);
                    }
                }
            )
            .ConfigureAwait(false);
        if (prunes)
            await _queue.PruneAsync(now, _switches.Retention, cancel).ConfigureAwait(false);
        return new WorkflowPassEnded(hadWork, null);
    }

    private void RecordResult(JobEnd end)
    {
        _ledger.NoteSeen();
        _waiting -= Math.Min(_waiting, end.IsRetried ? 0ul : 1);
        if (end.Failure is not { } failure)
        {
            _ledger.NoteDone(end.Entry.File, 0);
            return;
        }
        _ledger.NoteFailure(
            end.Entry.File,
            end.Entry.Workflow,
            failure,
            isFinal: !end.IsRetried,
            _dependencies.Clock.Now
        );
        if (!end.IsRetried)
            _log.Warning("{0}", failure.Text);
    }

    private sealed record Counted(ulong Waiting);

    private sealed record WorkflowTick;

    private sealed record WorkflowPassEnded(bool HadWork, Exception? Failure);
}
