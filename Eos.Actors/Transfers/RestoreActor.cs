using Akka.Actor;
using Akka.Event;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Compares replicas and makes bad or missing ones anew, a few at a time. Child `restorer` of the filesystem's actor,
/// in memory only: what is lost with the process is asked for again by whoever meets it. A queue that is full takes
/// nothing more. What is refused for the moment (the filesystem boots, or still deletes the replica that was there
/// before) is tried again.
/// </summary>
public sealed class RestoreActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan LeaseCheck = TimeSpan.FromSeconds(1);

    private readonly RestoreQueue _queue;
    private readonly OrderBook _orders = new();
    private readonly HashSet<(FileId, RestoreTask)> _known = [];
    private readonly List<(FileId File, IActorRef Door)> _askers = [];

    /// <summary>A finding that comes during a repair may be about what that has stored.</summary>
    private readonly Dictionary<FileId, FilesystemProtocol.FoundBad> _foundMeanwhile = [];
    private readonly RestoreSettings _settings;
    private readonly IPeers _peers;
    private readonly Restorer _restorer;
    private readonly FileConverter _converter;
    private readonly Throttle _throttle;
    private readonly FsId _fs;
    private readonly OpSource _ops = OpSource.Fresh();

    public RestoreActor(ActorGate gate, IPeers peers, RestoreSettings settings, TransferSettings transfers)
    {
        _fs = gate.Id;
        _peers = peers;
        _settings = settings;
        _throttle = gate.Meter.Throttle;
        _queue = new RestoreQueue(settings.InFlight);
        _restorer = new Restorer(gate, peers);
        _converter = new FileConverter(gate, peers, transfers);

        Receive<FilesystemProtocol.FoundBad>(TakeFinding);
        Receive<FilesystemProtocol.Repair>(x => AnswerWhenHealed(x.Found.Replica.Capability.File));
        Receive<FstProtocol.RestoreReplica>(x =>
            Take(
                JobOf(RestoreTask.Attach, x.Capability) is { } job
                    ? job with
                    {
                        Replaces = x.Replaces,
                        Ordinal = (int)x.Ordinal,
                    }
                    : null
            )
        );
        Receive<FstProtocol.VerifyReplica>(x =>
            Take(JobOf(TaskOf(x), x.Capability) is { } job ? job with { Corrects = x.Corrects, Rate = x.Rate } : null)
        );
        Receive<FstProtocol.ConvertFile>(x => Take(JobOf(RestoreTask.Convert, x.Source, x.Target)));
        Receive<ReplicaOrder>(TakeOrder);
        Receive<CheckLeases>(_ => ExpireOrders());
        Receive<Ended>(OnEnded);
        Receive<RestoreJob>(Enqueue);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="peers">The actor's own: it ends with it.</param>
    public static Props Props(ActorGate gate, IPeers peers, RestoreSettings settings, TransferSettings transfers) =>
        Akka.Actor.Props.Create(() => new RestoreActor(gate, peers, settings, transfers));

    protected override void PostStop() => _peers.Dispose();

    private static RestoreTask TaskOf(FstProtocol.VerifyReplica order)
    {
        if (order.Corrects != 0)
            return RestoreTask.Correct;
        return order.Whole ? RestoreTask.Verify : RestoreTask.Look;
    }

    private static RestoreTask TaskOf(ReplicaOrder order) =>
        order.Kind switch
        {
            OrderKind.Copy => RestoreTask.Attach,
            OrderKind.Repair => RestoreTask.Heal,
            OrderKind.Convert => RestoreTask.Convert,
            OrderKind.Verify => RestoreTask.Verify,
            _ => RestoreTask.Look,
        };

    /// <summary>Null: a capability can't be read.</summary>
    private RestoreJob? JobOf(RestoreTask task, string source, string target = "")
    {
        if (SignedCapability.Peek(source) is not { Places.IsEmpty: false } from)
            return null;

        var job = new RestoreJob(task, new ChainGrant(from, source, from.Locations.IndexOf(_fs)), null);
        if (task != RestoreTask.Convert)
            return job;
        return SignedCapability.Peek(target) is { } to ? job with { Target = new ChainGrant(to, target, 0) } : null;
    }

    private void TakeFinding(FilesystemProtocol.FoundBad found)
    {
        var file = found.Replica.Capability.File;
        if (!_known.Contains((file, RestoreTask.Heal)))
            Take(new RestoreJob(RestoreTask.Heal, found.Replica, null));
        else if (found.IsAwaited || !_foundMeanwhile.ContainsKey(file))
            _foundMeanwhile[file] = found;
    }

    private void TakeOrder(ReplicaOrder order)
    {
        if (JobOf(TaskOf(order), order.Capability, order.Target) is not { } job)
        {
            Sender.Tell(OrderResult.Of(order, Errno.Invalid, "the order has no capability"));
            return;
        }

        // an order that finds the queue full is repeated
        var now = BootClock.Instance.Now;
        if (_orders.Answer(order, job.Grant.Capability, Sender, now) || _queue.Waiting >= _settings.Waiting)
            return;

        var cancel = _orders.Add(order, job.Grant.Capability, Sender, now);
        if (!Timers.IsTimerActive(nameof(CheckLeases)))
            Timers.StartPeriodicTimer(nameof(CheckLeases), new CheckLeases(), LeaseCheck);
        Enqueue(job with { Order = order, Cancel = cancel, Replaces = order.Replaces, Ordinal = (int)order.Ordinal });
    }

    private void ExpireOrders()
    {
        _orders.Expire(BootClock.Instance.Now);
        if (_orders.IsEmpty)
            Timers.Cancel(nameof(CheckLeases));
    }

    private void Take(RestoreJob? job)
    {
        if (job is null)
            return;

        if (_queue.Waiting < _settings.Waiting)
        {
            if (_known.Add((job.File, job.Task)))
                Enqueue(job);
            return;
        }

        Context
            .GetLogger()
            .Warning(
                "filesystem {0}: too many replicas wait to be looked after; {1} of file {2} is not done",
                _fs,
                job.Task,
                job.File
            );
        if (job.Task == RestoreTask.Heal)
            Context.Parent.Tell(new FilesystemProtocol.LeftBad(job.File, ReplicaFault.Broken));
    }

    private void Enqueue(RestoreJob job)
    {
        _queue.Add(job);
        StartNext();
    }

    /// <summary>The job has come just before: if it is not known, it has ended or was not taken.</summary>
    private void AnswerWhenHealed(FileId file)
    {
        if (_known.Contains((file, RestoreTask.Heal)))
            _askers.Add((file, Sender));
        else
            Sender.Tell(new FilesystemProtocol.RepairEnded());
    }

    private void AnswerAskers(FileId file)
    {
        foreach (var (_, door) in _askers.Where(asker => asker.File == file))
            door.Tell(new FilesystemProtocol.RepairEnded());
        _askers.RemoveAll(asker => asker.File == file);
    }

    private void StartNext()
    {
        while (_queue.Start() is { } job)
            RunAsync(job)
                .PipeTo(Self, failure: fault => new Ended(job, RestoreOutcome.Failed)
                {
                    Failure = new Refusal(Errno.InputOutput, $"a fault: {fault}"),
                });
    }

    private async Task<Ended> RunAsync(RestoreJob job)
    {
        // disks are not looked at in the actor's turn
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var verdict = default(CopyVerdict);
        try
        {
            job.Cancel.ThrowIfCancellationRequested();
            if (job.Target is { } target)
            {
                await _converter.ConvertAsync(job.Grant, target, job.Cancel);
                return new Ended(job, RestoreOutcome.Made);
            }

            if (job.Task == RestoreTask.Correct)
                return new Ended(job, RestoreOutcome.Corrected)
                {
                    Correction = await _restorer.CorrectAsync(job, _ops.Next()),
                };

            verdict = await _restorer.JudgeAsync(
                job.Grant.Capability,
                job.Task != RestoreTask.Look,
                job.Rate,
                job.Cancel
            );
            var began = Throttle.Now;
            var outcome = await MendAsync(job, verdict.Kind);
            if (job.Grant.Capability.IsBackground)
                await _throttle.YieldAsync(began, CancellationToken.None);
            return new Ended(job, outcome) { Verdict = verdict };
        }
        catch (Exception) when (job.Cancel.IsCancellationRequested)
        {
            return new Ended(job, RestoreOutcome.GivenUp);
        }
        catch (EosException failure)
        {
            return new Ended(job, OutcomeOf(job, failure.Why))
            {
                Verdict = verdict,
                Failure = new Refusal(failure.Why, failure.Message),
            };
        }
        catch (DiskFault failure)
        {
            return new Ended(job, RestoreOutcome.Failed)
            {
                Verdict = verdict,
                Failure = new Refusal(failure.Why, failure.Message),
            };
        }
        catch (PeerFault failure)
        {
            return new Ended(job, RestoreOutcome.Failed)
            {
                Verdict = verdict,
                Failure = new Refusal(failure.Why, failure.Message),
            };
        }
    }

    private async Task<RestoreOutcome> MendAsync(RestoreJob job, ReplicaFault? fault)
    {
        switch (job.Task)
        {
            case RestoreTask.Look or RestoreTask.Verify:
                return RestoreOutcome.Seen;
            case RestoreTask.Heal when fault is null:
                return RestoreOutcome.Good;
            case RestoreTask.Attach when fault is null && !job.IsStripe:
                await _restorer.AttachAsync(job);
                return RestoreOutcome.Made;
            default:
                await _restorer.MakeAsync(job, fault);
                return RestoreOutcome.Made;
        }
    }

    /// <summary>A service hears every refusal at once, and decides by itself when to try again.</summary>
    private RestoreOutcome OutcomeOf(RestoreJob job, Errno why) =>
        why switch
        {
            _ when job.Order?.Lease > TimeSpan.Zero => RestoreOutcome.Failed,
            Errno.NoEntry when job.Task == RestoreTask.Heal => RestoreOutcome.Good, // the directory has no such file
            Errno.Exists when job.IsStripe => RestoreOutcome.Good, // somebody else has made the last missing one
            Errno.Busy or Errno.TryAgain when job.Target is null && job.Tries < _settings.Tries =>
                RestoreOutcome.NotNow,
            _ => RestoreOutcome.Failed,
        };

    private void OnEnded(Ended x)
    {
        var job = x.Job;
        _queue.End(job);
        if (x.Outcome == RestoreOutcome.NotNow)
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
            if (job.Task == RestoreTask.Heal && x.Outcome is RestoreOutcome.Made or RestoreOutcome.Good)
                Context.Parent.Tell(new FilesystemProtocol.MadeGood(job.File));
            if (job.Order is { } order)
                Answer(order, x);
            else
                Report(x);
        }

        StartNext();
    }

    private void Answer(ReplicaOrder order, Ended x)
    {
        var result = x.Outcome switch
        {
            RestoreOutcome.GivenUp => null,
            RestoreOutcome.Failed => OrderResult.Of(order, x.Failure!.Why, x.Failure.Text),
            RestoreOutcome.Seen => OrderResult.Of(order) with { Fault = x.Verdict.Fault, Stripe = x.Verdict.Stripe },
            _ => OrderResult.Of(order),
        };
        _orders.End(x.Job.Grant.Capability, order, result);
        if (x.Outcome == RestoreOutcome.Seen && order is { Kind: OrderKind.Verify, Token: not 0 })
            Context.Parent.Tell(new FilesystemProtocol.Examined(order.File));
        if (x.Outcome == RestoreOutcome.Failed && order.Lease == TimeSpan.Zero)
            LogFailure(x);
    }

    private void Report(Ended x)
    {
        var job = x.Job;
        _known.Remove((job.File, job.Task));
        switch (x.Outcome)
        {
            case RestoreOutcome.Seen when x.Verdict.Kind is { } fault:
                Context.Parent.Tell(new FilesystemProtocol.FoundBad(job.Grant, fault) { IsAwaited = true });
                break;
            case RestoreOutcome.Corrected when x.Correction is { } correction:
                Context.Parent.Tell(new FilesystemProtocol.Correct(correction));
                break;
            case RestoreOutcome.Made:
                Context.GetLogger().Info("filesystem {0}: file {1} is done: {2}", _fs, job.File, job.Task);
                break;
            case RestoreOutcome.Failed:
                LogFailure(x);
                break;
        }

        if (job.Task != RestoreTask.Heal)
            return;
        if (x is { Outcome: RestoreOutcome.Failed, Verdict.Kind: { } left })
            Context.Parent.Tell(new FilesystemProtocol.LeftBad(job.File, left));
        // A stripe without a record is made as the one that seems to be missing: the master sees whether it was.
        if (job.IsStripe && x is { Outcome: RestoreOutcome.Made, Verdict.Stripe: null })
            Context.Parent.Tell(new FilesystemProtocol.LeftBad(job.File, ReplicaFault.Broken));
        AnswerAskers(job.File);
        if (_foundMeanwhile.Remove(job.File, out var again) && (again.IsAwaited || x.Outcome == RestoreOutcome.Made))
            TakeFinding(again);
    }

    private void LogFailure(Ended x) =>
        Context
            .GetLogger()
            .Warning("filesystem {0}: file {1} is not done: {2}: {3}", _fs, x.Job.File, x.Job.Task, x.Failure!.Text);

    private enum RestoreOutcome
    {
        Seen = 1,
        Good = 2,
        Made = 3,
        Failed = 4,
        NotNow = 5,
        Corrected = 6,
        GivenUp = 7,
    }

    private sealed record Ended(RestoreJob Job, RestoreOutcome Outcome)
    {
        public CopyVerdict Verdict { get; init; }

        public Refusal? Failure { get; init; }

        public FstProtocol.CorrectFile? Correction { get; init; }
    }

    private sealed record CheckLeases;
}
