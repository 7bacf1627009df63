using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Verifies replicas and rebuilds bad or missing ones, a few at a time, as the filesystem actor's child
/// <c>restorer</c>. Jobs are kept only in memory; lost ones are requested again when the problem recurs. A full queue
/// drops new jobs. Transient failures, such as a booting filesystem or a pending deletion of the old replica, are
/// retried.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RestoreActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan LeaseCheck = TimeSpan.FromSeconds(1);

    private readonly ReplicaRepairQueue _queue;
    private readonly ReplicaOrderTable _orders = new();
    private readonly HashSet<(FileId, RestoreTask)> _activeJobs = [];
    private readonly List<(FileId File, IActorRef Endpoint)> _waiters = [];

    /// <summary>Findings that arrived during a repair. They may concern the new copy.</summary>
    private readonly Dictionary<FileId, FilesystemProtocol.FoundBad> _foundMeanwhile = [];
    private readonly RestoreSettings _settings;
    private readonly IPeers _peers;
    private readonly ReplicaRepairWork _work;
    private readonly ActorGate _gate;

    public RestoreActor(ActorGate gate, IPeers peers, RestoreSettings settings, TransferSettings transfers)
    {
        _gate = gate;
        _peers = peers;
        _settings = settings;
        _queue = new ReplicaRepairQueue(settings.InFlight);
        var scheduler = Context.System.Scheduler;
        _work = new ReplicaRepairWork(gate, peers, settings, transfers)
        {
            Batcher = new SmallCopyBatcher(time => PauseAsync(scheduler, time)),
        };

        Receive<FilesystemProtocol.FoundBad>(HandleFinding);
        Receive<FilesystemProtocol.Repair>(x => ReplyWhenRepaired(x.Found.Replica.Capability.File));
        Receive<FstProtocol.RestoreReplica>(x =>
            Submit(
                _work.JobOf(RestoreTask.Attach, x.Capability) is { } job
                    ? job with
                    {
                        Replaces = x.Replaces,
                        Ordinal = (int)x.Ordinal,
                    }
                    : null
            )
        );
        Receive<FstProtocol.VerifyReplica>(x =>
            Submit(
                _work.JobOf(TaskOf(x), x.Capability) is { } job
                    ? job with
                    {
                        Corrects = x.Corrects,
                        Rate = x.Rate,
                    }
                    : null
            )
        );
        Receive<FstProtocol.ConvertFile>(x => Submit(_work.JobOf(RestoreTask.Convert, x.Source, x.Target)));
        // Senders repeat their orders, so this also ends the wait for those that have begun.
        Receive<ReplicaOrder>(
            _ => gate.Meter.Hang.Token.IsCancellationRequested,
            order => Sender.Tell(OrderResult.Of(order, Errno.TryAgain, "its disk does not respond"))
        );
        Receive<ReplicaOrder>(HandleOrder);
        Receive<CheckLeases>(_ => ExpireOrders());
        var (sweep, sweeping) = (new FillSweep(gate), Task.CompletedTask);
        Receive<SweepFills>(
            _ => sweeping.IsCompleted,
            _ =>
            {
                sweeping = sweep.RunAsync();
            }
        );
        Receive<SweepFills>(_ => { });
        Receive<ReplicaRepairResult>(OnEnded);
        Receive<RestoreJob>(Enqueue);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="peers">Owned by the actor, and disposed when it stops.</param>
    public static Props Props(ActorGate gate, IPeers peers, RestoreSettings settings, TransferSettings transfers) =>
        Akka.Actor.Props.Create(() => new RestoreActor(gate, peers, settings, transfers));

    protected override void PreStart() =>
        Timers.StartPeriodicTimer(nameof(SweepFills), new SweepFills(), FillSweep.Interval);

    protected override void PostStop() => _peers.Dispose();

    private static Task PauseAsync(IScheduler scheduler, TimeSpan time)
    {
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        scheduler.Advanced.ScheduleOnce(time, () => over.TrySetResult());
        return over.Task;
    }

    private static RestoreTask TaskOf(FstProtocol.VerifyReplica order)
    {
        if (order.Corrects != 0)
            return RestoreTask.Correct;
        return order.Whole ? RestoreTask.Verify : RestoreTask.Look;
    }

    private void HandleFinding(FilesystemProtocol.FoundBad found)
    {
        var file = found.Replica.Capability.File;
        if (!_activeJobs.Contains((file, RestoreTask.Heal)))
            Submit(new RestoreJob(RestoreTask.Heal, found.Replica, null));
        else if (found.IsAwaited || !_foundMeanwhile.ContainsKey(file))
            _foundMeanwhile[file] = found;
    }

    private void HandleOrder(ReplicaOrder order)
    {
        if (_work.JobOf(order) is not { } job)
        {
            Sender.Tell(OrderResult.Of(order, Errno.Invalid, "the order has no valid capability"));
            return;
        }

        // If the queue is full, drop the order; the sender retries.
        var now = BootClock.Instance.Now;
        if (_orders.TryReply(order, job.Grant.Capability, Sender, now) || _queue.Waiting >= _settings.Waiting)
            return;

        var cancel = _orders.Add(order, job.Grant.Capability, Sender, now);
        if (!Timers.IsTimerActive(nameof(CheckLeases)))
            Timers.StartPeriodicTimer(nameof(CheckLeases), new CheckLeases(), LeaseCheck);
        Enqueue(job with { Cancel = cancel });
    }

    private void ExpireOrders()
    {
        _orders.Expire(BootClock.Instance.Now);
        if (_orders.IsEmpty)
            Timers.Cancel(nameof(CheckLeases));
    }

    private void Submit(RestoreJob? job)
    {
        if (job is null)
            return;

        if (_queue.Waiting < _settings.Waiting)
        {
            if (_activeJobs.Add((job.File, job.Task)))
                Enqueue(job);
            return;
        }

        Context
            .GetLogger()
            .Warning(
                "filesystem {0}: the repair queue is full; task {1} for file {2} was dropped",
                _gate.Id,
                job.Task,
                job.File
            );
        if (job.Task == RestoreTask.Heal)
            Context.Parent.Tell(new FilesystemProtocol.LocalRepairFailed(job.File, ReplicaFault.Broken));
    }

    private void Enqueue(RestoreJob job)
    {
        _queue.Add(job);
        StartNext();
    }

    /// <summary>Replies when the just-requested repair ends, or at once if it has ended or was dropped.</summary>
    private void ReplyWhenRepaired(FileId file)
    {
        if (_activeJobs.Contains((file, RestoreTask.Heal)))
            _waiters.Add((file, Sender));
        else
            Sender.Tell(new FilesystemProtocol.RepairEnded());
    }

    private void ReplyToWaiters(FileId file)
    {
        foreach (var (_, endpoint) in _waiters.Where(asker => asker.File == file))
            endpoint.Tell(new FilesystemProtocol.RepairEnded());
        _waiters.RemoveAll(asker => asker.File == file);
    }

    private void StartNext()
    {
        while (_queue.Start() is { } job)
            RunAsync(job)
                .PipeTo(Self, failure: fault => new ReplicaRepairResult(job, ReplicaRepairOutcome.Failed)
                {
                    Failure = new Refusal(Errno.InputOutput, $"unexpected error: {fault}"),
                });
    }

    private async Task<ReplicaRepairResult> RunAsync(RestoreJob job)
    {
        // Yield, so that disk I/O does not block the actor.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var end = await _work.RunAsync(job);
        return end.Correction is { } correction && await _gate.CorrectAsync(correction) is { } refusal
            ? new ReplicaRepairResult(job, ReplicaRepairOutcome.Failed) { Failure = refusal }
            : end;
    }

    private void OnEnded(ReplicaRepairResult x)
    {
        var job = x.Job;
        _queue.End(job);
        if (x.Outcome == ReplicaRepairOutcome.NotNow)
            Timers.StartSingleTimer(
                (job.File, job.Task, job.Order?.Id),
                job with
                {
                    Tries = job.Tries + 1,
                },
                _settings.RetryInterval
            );
        else
        {
            // Treat a fault found by a command like a scanner finding.
            if (job is { Task: RestoreTask.Heal, Order.Token: 0 } && x.Verdict.Kind is { } fault)
                Context.Parent.Tell(new FilesystemProtocol.ScanFound(job.File, fault));
            if (x.LeavesGoodReplica)
                Context.Parent.Tell(new FilesystemProtocol.MadeGood(job.File));
            if (job.Order is { } order)
                Answer(order, x);
            else
                Report(x);
        }

        StartNext();
    }

    private void Answer(ReplicaOrder order, ReplicaRepairResult x)
    {
        _orders.End(x.Job.Grant.Capability, order, x.ResultOf(order));
        if (x.Outcome == ReplicaRepairOutcome.Checked && order is { Kind: OrderKind.Verify, Token: not 0 })
            Context.Parent.Tell(new FilesystemProtocol.Examined(order.File));
        if (x.Outcome == ReplicaRepairOutcome.Failed && order.Lease == TimeSpan.Zero)
            LogFailure(x);
        if (order is { Kind: OrderKind.Repair, Token: 0 })
            ReportInferredStripe(x);
        if (order.IsRepair && x.Outcome == ReplicaRepairOutcome.Checked)
            ReportFault(x);
    }

    private static void ReportFault(ReplicaRepairResult x)
    {
        if (x.Verdict.Kind is { } fault)
            Context.Parent.Tell(new FilesystemProtocol.FoundBad(x.Job.Grant, fault) { IsAwaited = true });
    }

    /// <summary>Has the master check a stripe that had no record, since its index was inferred.</summary>
    private void ReportInferredStripe(ReplicaRepairResult x)
    {
        if (x is { Job.IsStripe: true, Outcome: ReplicaRepairOutcome.Written, Verdict.Stripe: null })
            Context.Parent.Tell(new FilesystemProtocol.LocalRepairFailed(x.Job.File, ReplicaFault.Broken));
    }

    private void Report(ReplicaRepairResult x)
    {
        var job = x.Job;
        _activeJobs.Remove((job.File, job.Task));
        switch (x.Outcome)
        {
            case ReplicaRepairOutcome.Checked:
                ReportFault(x);
                break;
            case ReplicaRepairOutcome.Written:
                Context.GetLogger().Info("filesystem {0}: file {1}: task {2} completed", _gate.Id, job.File, job.Task);
                break;
            case ReplicaRepairOutcome.Failed:
                LogFailure(x);
                break;
        }

        if (job.Task != RestoreTask.Heal)
            return;
        if (x is { Outcome: ReplicaRepairOutcome.Failed, Verdict.Kind: { } left })
            Context.Parent.Tell(new FilesystemProtocol.LocalRepairFailed(job.File, left));
        ReportInferredStripe(x);
        ReplyToWaiters(job.File);
        if (
            _foundMeanwhile.Remove(job.File, out var again)
            && (again.IsAwaited || x.Outcome == ReplicaRepairOutcome.Written)
        )
            HandleFinding(again);
    }

    private void LogFailure(ReplicaRepairResult x) =>
        Context
            .GetLogger()
            .Warning(
                "filesystem {0}: file {1}: task {2} failed: {3}",
                _gate.Id,
                x.Job.File,
                x.Job.Task,
                x.Failure!.Text
            );

    private sealed record CheckLeases;

    private sealed record SweepFills;
}
