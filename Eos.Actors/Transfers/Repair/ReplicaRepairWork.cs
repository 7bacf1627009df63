using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Runs one verification or repair job on a filesystem, and returns its outcome.</summary>
internal sealed class ReplicaRepairWork(
    IFilesystemGate gate,
    IPeers peers,
    RestoreSettings settings,
    TransferSettings transfers
)
{
    private readonly ReplicaRepairer _repairer = new(gate, peers);
    private readonly FileConverter _converter = new(gate, peers, transfers);
    private readonly OpSource _ops = OpSource.Fresh();

    /// <summary>Batches small copies. If null, each is stored immediately.</summary>
    public SmallCopyBatcher? Batcher { get; init; }

    /// <summary>Returns null if a capability is malformed.</summary>
    public RestoreJob? JobOf(RestoreTask task, string source, string target = "")
    {
        if (SignedCapability.Peek(source) is not { Places.IsEmpty: false } from)
            return null;

        var job = new RestoreJob(task, new ChainGrant(from, source, from.Locations.IndexOf(gate.Id)), null);
        if (task != RestoreTask.Convert)
            return job;
        return SignedCapability.Peek(target) is { } to ? job with { Target = new ChainGrant(to, target, 0) } : null;
    }

    public RestoreJob? JobOf(ReplicaOrder order) =>
        JobOf(TaskOf(order), order.Capability, order.Target) is { } job
            ? job with
            {
                Order = order,
                Replaces = order.Replaces,
                Ordinal = (int)order.Ordinal,
                Rate = order.Rate,
                Corrects = order.Corrects,
            }
            : null;

    public async Task<ReplicaRepairResult> RunAsync(RestoreJob job)
    {
        var verdict = default(CopyCheckResult);
        try
        {
            job.Cancel.ThrowIfCancellationRequested();
            if (job.Target is not null || job.Order?.Kind is OrderKind.Rebuild or OrderKind.Fill)
                return new ReplicaRepairResult(job, await RepairAsync(job, null));

            if (job.Task == RestoreTask.Correct)
                return new ReplicaRepairResult(job, ReplicaRepairOutcome.Corrected)
                {
                    Correction = await _repairer.CorrectAsync(job, _ops.Next()),
                };

            verdict = await _repairer.CheckAsync(
                job.Grant.Capability,
                job.Task != RestoreTask.Look,
                job.Rate,
                job.Cancel
            );
            return new ReplicaRepairResult(job, await RepairAsync(job, verdict.Kind)) { Verdict = verdict };
        }
        catch (Exception) when (job.Cancel.IsCancellationRequested)
        {
            return new ReplicaRepairResult(job, ReplicaRepairOutcome.GivenUp);
        }
        catch (EosException failure)
        {
            return new ReplicaRepairResult(job, OutcomeOf(job, failure.Why))
            {
                Verdict = verdict,
                Failure = new Refusal(failure.Why, failure.Message),
            };
        }
        catch (DiskFault failure)
        {
            return new ReplicaRepairResult(job, ReplicaRepairOutcome.Failed)
            {
                Verdict = verdict,
                Failure = new Refusal(failure.Why, failure.Message),
            };
        }
        catch (PeerFault failure)
        {
            return new ReplicaRepairResult(job, ReplicaRepairOutcome.Failed)
            {
                Verdict = verdict,
                Failure = new Refusal(failure.Why, failure.Message),
            };
        }
    }

    private static RestoreTask TaskOf(ReplicaOrder order) =>
        order.Kind switch
        {
            OrderKind.Copy or OrderKind.Rebuild or OrderKind.Fill => RestoreTask.Attach,
            OrderKind.Repair => RestoreTask.Heal,
            OrderKind.Convert => RestoreTask.Convert,
            OrderKind.Verify when order.Corrects != 0 => RestoreTask.Correct,
            OrderKind.Verify => RestoreTask.Verify,
            _ => RestoreTask.Look,
        };

    private async Task<ReplicaRepairOutcome> RepairAsync(RestoreJob job, ReplicaFault? fault)
    {
        var isOfService = job.Order?.Lease > TimeSpan.Zero;
        if (Batcher is not null && isOfService && job.Grant.Capability.Content.Size <= Capability.SmallBytes)
            job = job with { Gather = Batcher.JoinAsync };

        switch (job.Task)
        {
            case RestoreTask.Look or RestoreTask.Verify:
                return ReplicaRepairOutcome.Checked;
            case RestoreTask.Convert:
                await _converter.ConvertAsync(job, job.Target!);
                return ReplicaRepairOutcome.Written;
            case RestoreTask.Attach when job.Order?.Kind == OrderKind.Rebuild:
                await StripeRebuild.SendAsync(gate, peers, transfers, job);
                return ReplicaRepairOutcome.Written;
            case RestoreTask.Attach when job.Order?.Kind == OrderKind.Fill:
                await new Filler(gate, peers, job).RunAsync();
                return ReplicaRepairOutcome.Written;
            case RestoreTask.Heal when fault is null:
                return ReplicaRepairOutcome.Good;
            case RestoreTask.Heal when !isOfService:
                await HealAsync(job, fault);
                return ReplicaRepairOutcome.Written;
            case RestoreTask.Attach when fault is null && !job.IsStripe:
                await _repairer.AttachAsync(job);
                return ReplicaRepairOutcome.Written;
            default:
                await _repairer.MakeAsync(job, fault);
                return ReplicaRepairOutcome.Written;
        }
    }

    /// <summary>
    /// Repairs the copy of a file at rest. That of a changing one needs a fill, which the master starts.
    /// </summary>
    private async Task HealAsync(RestoreJob job, ReplicaFault? fault)
    {
        var capability = job.Grant.Capability;
        if (
            capability.Content.Size > Scheduling.FillPolicy.MaxBytesToRisk
            && await FileQuery.AskAsync(gate, capability) is { IsChanging: true }
        )
            throw Changing();
        try
        {
            await _repairer.MakeAsync(job, fault);
        }
        catch (EosException failure) when (failure.Why is Errno.NoEntry or Errno.TryAgain)
        {
            if (
                await FileQuery.AskAsync(gate, capability) is { IsChanging: true, File: { } file }
                && file.Open != capability.Open
            )
                throw Changing();
            throw;
        }

        static EosException Changing() =>
            new(Errno.Stale, "the file is being written, so the repair service takes over");
    }

    /// <summary>Maps an error to an outcome. Services get all errors immediately and retry on their own.</summary>
    private ReplicaRepairOutcome OutcomeOf(RestoreJob job, Errno why) =>
        why switch
        {
            _ when job.Order is { Kind: OrderKind.Fill } || job.Order?.Lease > TimeSpan.Zero =>
                ReplicaRepairOutcome.Failed,
            Errno.NoEntry when job.Task == RestoreTask.Heal => ReplicaRepairOutcome.Good, // The file was removed.
            Errno.Exists when job.IsStripe => ReplicaRepairOutcome.Good, // Another job rebuilt the last missing stripe.
            Errno.Busy or Errno.TryAgain when job.Target is null && job.Tries < settings.Tries =>
                ReplicaRepairOutcome.NotNow,
            _ => ReplicaRepairOutcome.Failed,
        };
}

internal enum ReplicaRepairOutcome
{
    /// <summary>The replica was examined and left as it is.</summary>
    Checked = 1,

    /// <summary>No repair is needed.</summary>
    Good = 2,

    /// <summary>A replica or stripe was copied, rebuilt or converted.</summary>
    Written = 3,

    Failed = 4,
    NotNow = 5,
    Corrected = 6,
    GivenUp = 7,
}

internal sealed record ReplicaRepairResult(RestoreJob Job, ReplicaRepairOutcome Outcome)
{
    /// <summary>Whether the local replica is now good, despite earlier findings. A rebuild writes elsewhere.</summary>
    public bool LeavesGoodReplica =>
        Outcome switch
        {
            ReplicaRepairOutcome.Checked => Job.Task == RestoreTask.Verify && Verdict.Fault == CopyFault.None,
            ReplicaRepairOutcome.Written or ReplicaRepairOutcome.Good => Job
                is { Task: RestoreTask.Heal or RestoreTask.Attach, Order: not { Kind: OrderKind.Rebuild } },
            _ => false,
        };

    public CopyCheckResult Verdict { get; init; }

    public Refusal? Failure { get; init; }

    public FstProtocol.CorrectFile? Correction { get; init; }

    /// <summary>Returns null if the job was abandoned.</summary>
    public OrderResult? ResultOf(ReplicaOrder order) =>
        this switch
        {
            { Outcome: ReplicaRepairOutcome.GivenUp } => null,
            { Outcome: not ReplicaRepairOutcome.Good, Failure: { } failure } => OrderResult.Of(
                order,
                failure.Why,
                failure.Text
            ),
            { Outcome: ReplicaRepairOutcome.Checked } => OrderResult.Of(order) with
            {
                Fault = Verdict.Fault,
                Stripe = Verdict.Stripe,
                Length = Verdict.Length,
                HoleBytes = Verdict.HoleBytes,
            },
            _ => OrderResult.Of(order),
        };
}
