using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Repairs one file to match its layout, following <see cref="RepairPlan"/>. The file's health is reassessed before
/// each step, and no copy is dropped until the remaining copies have been read in full.
/// </summary>
internal sealed class RepairJob(SourceItem item, JobStart start) : JobOperation(item, start)
{
    /// <summary>Far more steps than the widest layout needs; only a file that keeps changing hits this limit.</summary>
    private const int MaxSteps = 100;

    /// <summary>The max number of filesystems that may fail to store a copy before the job gives up.</summary>
    private const int MaxFailedTargets = 3;

    private readonly Dictionary<FsId, (OrderResult Found, OrderKind By)> _checkResults = [];
    private readonly List<FsId> _failedTargets = [];
    private FileRecord? _checked;
    private OrderKind? _examination;
    private Refusal? _lastFailure;
    private bool _hasRebuilt;
    private bool _hasRestartedFill;

    /// <summary>The initial check of the copies, or null for none. The indexes of stripes are always queried.</summary>
    public OrderKind? Examines { get; init; }

    /// <summary>A filesystem that has probably lost its copy, which is looked for first.</summary>
    public FsId? EmptiedFilesystem { get; init; }

    /// <summary>Whether the job repairs faults. If false, it only reports its findings.</summary>
    public bool Repairs { get; init; } = true;

    /// <summary>Whether the namespace adopts the size and checksum of one replica if all replicas are bad.</summary>
    public bool IsBestEffort { get; init; }

    /// <summary>The filesystem that the file must be moved off, if any.</summary>
    public FsId? DrainedFilesystem { get; init; }

    /// <summary>Whether to record a finding if spreading the copies fails, as the index may omit the file.</summary>
    public bool RecordsCrowding { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        _examination = Examines;
        for (var steps = 0; steps < MaxSteps; steps++)
        {
            if (await FindAsync() is not { } found)
                return await IsRemovedAsync() ? Ended() with { Findings = [] } : Ended();
            // An update leaves each location as good or as bad as it was.
            if (
                found.Record.Open != _checked?.Open
                && !(
                    found.Record.Content.Generation > _checked?.Content.Generation
                    && found.Record.Content.Layout == _checked.Content.Layout
                )
            )
                _checkResults.Clear();
            _checked = found.Record;

            var health = AssessHealth(found.Record.Content);
            WasDegraded |= health.State < FileState.Crowded;
            IoClass = Repairs ? RepairPlan.ClassOf(health) : IoClass.Background;
            var result =
                Repairs
                && found.Record.Content.ActiveFill is { } fill
                && (CanFinish(fill) || !FillPolicy.NeedsFills(found.Record.Content))
                    ? await FinishFillAsync(found, health, fill)
                : NextExamination(health) is var (places, kind) ? await ExamineAsync(found, places, kind)
                : await StepAsync(found, health);
            if (result is not null)
                return result;
        }

        return Ended(new Refusal(Errno.TryAgain, "the file keeps changing"));
    }

    private bool CanFinish(Fill fill) => Places.ForJob(fill.Target).IsWritable && !_failedTargets.Contains(fill.Target);

    /// <summary>
    /// Completes the file's fill, or ends it if its target can't. A needed one is superseded by a later step.
    /// </summary>
    /// <returns>The job's result, or null if the job continues.</returns>
    private async Task<JobResult?> FinishFillAsync(FoundFile found, FileHealth health, Fill fill)
    {
        if (!CanFinish(fill))
            return await SetFillAsync(found, null) is { } refusal ? Ended(refusal) : null;

        var failure = await RunFillAsync(found, health, fill);
        // A damaged log would fail every attempt, and there may be no other target.
        if (failure?.Why == Errno.InputOutput && !_hasRestartedFill && health.Spare >= 0)
        {
            _hasRestartedFill = true;
            failure = await StartFillAsync(found, health, fill.Target, fill.Replaces);
        }
        return AfterWrite(fill.Target, failure);
    }

    /// <summary>Returns the copies to check before the next step, or null if there are none.</summary>
    private (List<FsId> Places, OrderKind Kind)? NextExamination(FileHealth health)
    {
        // A filesystem reports a missing copy until the master has had it verified.
        var reported = health.All.Where(place => Item.Findings.Contains(new Finding(place.Fs, CopyFault.Missing)));
        if (
            _examination == OrderKind.Look
            && Repairs
            && Unexamined(reported, OrderKind.Verify) is { Count: > 0 } missing
        )
            return (missing, OrderKind.Verify);

        var kind = _examination ?? OrderKind.Look;
        var wanted = health.All.Where(place =>
            _examination is not null || health.Layout.IsCoded || place.Fs == EmptiedFilesystem
        );
        return Unexamined(wanted, kind) is { Count: > 0 } places ? (places, kind) : null;
    }

    private FileHealth AssessHealth(Content content)
    {
        var places = Places;
        return places.Classify(content, [.. content.Locations.Select(fs => WithVerdict(places.ForJob(fs)))]);

        CopyLocation WithVerdict(CopyLocation place) =>
            _checkResults.TryGetValue(place.Fs, out var verdict)
                ? place with
                {
                    Fault = verdict.Found.Fault,
                    Stripe = verdict.Found.Stripe,
                }
                : place;
    }

    private List<FsId> Unexamined(IEnumerable<CopyLocation> places, OrderKind kind) =>
        [
            .. from place in places
            where place.Presence == Presence.Online
            where !_checkResults.TryGetValue(place.Fs, out var verdict) || (verdict.By < kind && verdict.Found.IsGood)
            select place.Fs,
        ];

    /// <returns>The job's result, or null if the job continues.</returns>
    private async Task<JobResult?> ExamineAsync(FoundFile found, List<FsId> places, OrderKind kind)
    {
        var order = OrderFor(places[0], kind, found, places);
        var results = await Context.OrderAsync([.. places.Select(fs => order with { Fs = fs })]);
        foreach (var result in results.Where(result => result.IsDone))
            _checkResults[result.Fs] = (result, kind);
        return results.FirstOrDefault(result => !result.IsDone) is { } silent ? Ended(FailureOf(silent)) : null;
    }

    /// <returns>The job's result, or null if the job continues.</returns>
    private async Task<JobResult?> StepAsync(FoundFile found, FileHealth health)
    {
        var content = found.Record.Content;
        switch (Repairs ? await PlanAsync(found, health) : null)
        {
            case { } step when !Facts.DeletionPause.Allows(DeletionKind.Cleanup) && DestroysBytes(step, health):
                return ResultWithFindings(health, DeletionPause.Refusal);
            case RepairStep.Copy when PlanRebuild(found, health) is { Count: > 0 } stripes:
                return await RebuildAsync(found, health, stripes);
            case RepairStep.Copy copy:
                return AfterWrite(copy.Target, await CopyAsync(found, health, copy.Target, copy.Replaces));
            case RepairStep.Repair { Fs: var fs }:
                FsId[] places = [fs, .. SourcesOf(health, fs, Places.Of(fs).Node)];
                Load.Set(Op, [.. places.Take(1 + content.Layout.Needed)]);
                var order = OrderFor(fs, OrderKind.Repair, found, places);
                return AfterWrite(fs, await WriteCopyAsync(found, health, order));
            case RepairStep.Drop when Unexamined(health.Good, OrderKind.Verify) is { Count: > 0 } staying:
                return await ExamineAsync(found, staying, OrderKind.Verify);
            case RepairStep.Drop drop:
                return await DropAsync(found, health, drop.Fs) is { } refusal
                    ? ResultWithFindings(health, refusal)
                    : null;
            case RepairStep.Stuck when IsBestEffort && ChooseReference(content, health) is { } reference:
                return ResultWithFindings(health, AdoptReplica(found, reference));
            case RepairStep.Stuck stuck:
                return ResultWithFindings(health, GetStuckError(found, health, stuck.Why));
            default:
                return ResultWithFindings(health, null);
        }
    }

    /// <summary>Plans a rebuild on one node, unless that would lose holes or a small file's shared syncs.</summary>
    private List<(int Stripe, RepairStep.Copy Copy)> PlanRebuild(FoundFile found, FileHealth health) =>
        _hasRebuilt
        || NeedsFill(found.Record)
        || found.Record.Content.Size <= SmallBytes
        || _checkResults.Values.Any(verdict => verdict.Found.HoleBytes > 0)
            ? []
            : RepairPlan.Rebuilds(CreatePlanQuery(found, health));

    /// <summary>
    /// Rebuilds the missing stripes on the node that holds the most stripes. Any that it fails to store are then
    /// requested from each target separately, which identifies the faulty filesystem.
    /// </summary>
    /// <returns>The job's result, or null if the job continues.</returns>
    private async Task<JobResult?> RebuildAsync(
        FoundFile found,
        FileHealth health,
        List<(int Stripe, RepairStep.Copy Copy)> stripes
    )
    {
        _hasRebuilt = true;
        var content = found.Record.Content;
        var node = SourcesOf(health, DrainedFilesystem).CountBy(fs => Places.Of(fs).Node).MaxBy(one => one.Value).Key;
        var sources = SourcesOf(health, DrainedFilesystem, node).ToList();
        Load.Set(Op, [.. sources.Take(content.Layout.Needed), .. stripes.Select(stripe => stripe.Copy.Target)]);
        var order = OrderFor(sources[0], OrderKind.Rebuild, found, sources);

        var restore = SignedCapability.Peek(order.Capability)! with { Operation = CapabilityOperation.Restore };
        var targets = new List<string>();
        var locations = content.Locations;
        foreach (var (index, (target, replaces)) in stripes)
        {
            var stripe = new RebuiltStripe(index, replaces, new PlaceCondition(locations, RepairWaitForWriter));
            var places = ViewRules.Places(Facts.View(), [target]);
            targets.Add(Facts.Sign(restore with { Places = places, Rebuilt = stripe }));
            locations = locations.RemoveAll(fs => fs == replaces).Add(target);
            _checkResults.Remove(target);
        }

        var bytes = content.Size / (ulong)content.Layout.Needed * (ulong)stripes.Count;
        var failure = await RunOrderAsync(order with { Target = string.Join('\n', targets) }, bytes);
        return failure?.Why == Errno.Busy ? Ended(failure) : null;
    }

    /// <summary>Plans the next step. If space is lacking, retries with the file's size without its holes.</summary>
    private async Task<RepairStep> PlanAsync(FoundFile found, FileHealth health)
    {
        var question = CreatePlanQuery(found, health);
        var step = RepairPlan.Next(question);
        if (step is not RepairStep.Stuck || RepairPlan.Next(question with { Size = 0 }) is not RepairStep.Copy)
            return step;

        var stored = await MeasureStoredSizeAsync(found, SourcesOf(health, DrainedFilesystem));
        return RepairPlan.Next(question with { Size = stored });
    }

    /// <summary>Picks the replica to trust if all are verified bad: one of the file's size, else the largest.</summary>
    private FsId? ChooseReference(Content content, FileHealth health)
    {
        if (content.Layout.IsCoded || health.Bad.Length < content.Locations.Length || _examination != OrderKind.Verify)
            return null;

        return content
            .Locations.Select(fs => _checkResults[fs].Found)
            .Where(copy => copy.Length > 0)
            .OrderByDescending(copy => (copy.Length == content.Size, copy.Length))
            .FirstOrDefault()
            ?.Fs;
    }

    /// <summary>Adopts a replica's size and checksum. There is no reply; the next job copies that replica.</summary>
    private Refusal AdoptReplica(FoundFile found, FsId fs)
    {
        var capability = Capability(found.Path, found.Parent, found.Record, [fs]);
        var corrects = FstProtocol.Correction.Size | FstProtocol.Correction.Checksum;
        Context.Order([new FstProtocol.VerifyReplica(fs, capability, Whole: true) { Corrects = corrects }]);
        return new Refusal(
            Errno.TryAgain,
            $"best effort: no replica is valid; the replica on filesystem {fs} is now treated as correct"
        );
    }

    /// <summary>Checks whether a step loses data. After a restore, a surplus or bad copy may be the newest.</summary>
    private static bool DestroysBytes(RepairStep step, FileHealth health)
    {
        var overwritten = (step as RepairStep.Repair)?.Fs ?? (step as RepairStep.Copy)?.Replaces;
        return step is RepairStep.Drop
            || health.Bad.Any(bad => bad.Fs == overwritten && bad.Fault != CopyFault.Missing);
    }

    private RepairContext CreatePlanQuery(FoundFile found, FileHealth health)
    {
        var groups = health.All.Select(place => place.Group).ToHashSet();
        var candidates = Facts.Candidates.Where(candidate => groups.Contains(candidate.Group));
        return new RepairContext(health, found.Record.Content.Size, [.. candidates], Facts.Turn)
        {
            MoveOff = DrainedFilesystem,
            LoadOf = Load.Of,
            Excluded = [.. _failedTargets, .. found.Entry.Unlinked],
        };
    }

    /// <summary>Handles a write's result. An I/O error may mean a bad source, so all copies get verified.</summary>
    private JobResult? AfterWrite(FsId target, Refusal? failure)
    {
        JobResult? end = null;
        if (failure is null)
            _checkResults.Remove(target);
        else if (JobResult.IsTransient(failure.Why) || _failedTargets.Count == MaxFailedTargets)
            end = Ended(failure);
        else if (failure.Why == Errno.InputOutput && _examination != OrderKind.Verify)
            _examination = OrderKind.Verify;
        else
            _failedTargets.Add(target);

        _lastFailure = failure ?? _lastFailure;
        return end;
    }

    private async Task<Refusal?> DropAsync(FoundFile found, FileHealth health, FsId fs)
    {
        var file = found.Record;
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.DropReplica(
            found.Parent,
            call,
            found.Entry.Name,
            fs
        )
        {
            Keeping = new(file.Id, file.Open, file.Content.Generation, [.. health.Good.Select(place => place.Fs)]),
            Condition = new PlaceCondition(
                file.Content.Locations,
                health.State == FileState.Degraded ? RepairWaitForWriter : MoveWaitForWriter
            ),
        });
        return reply is DirectoryProtocol.Refused { Why: not Errno.NoEntry } refused
            ? new Refusal(refused.Why, refused.Text)
            : null;
    }

    private Refusal GetStuckError(FoundFile found, FileHealth health, Refusal why)
    {
        if (health.Spare < 0)
            return why;
        if (_failedTargets.Count > 0)
            return _lastFailure!;

        var places = Places;
        var isDeleting = found.Entry.Unlinked.Any(fs => places.Of(fs).IsWritable);
        return isDeleting ? new Refusal(Errno.Busy, "an earlier copy has not been deleted yet") : why;
    }

    /// <summary>
    /// Builds the result with its findings. A stripe rebuilt while another was offline may duplicate it, so an Offline
    /// finding schedules a recheck. The same finding tracks a poorly spread file until it can be moved.
    /// </summary>
    private JobResult ResultWithFindings(FileHealth health, Refusal? failure)
    {
        var wasInDoubt = Item.Findings.Any(found => found.Fault == CopyFault.Offline);
        if ((RecordsCrowding || wasInDoubt) && health.State == FileState.Crowded)
            return Ended(failure) with { Findings = [new Finding(health.Misplaced!.Fs, CopyFault.Offline)] };

        var isInDoubt = health.Layout.IsCoded && (Written > 0 || wasInDoubt);
        var bad = health.Bad.Select(place => new Finding(place.Fs, place.Fault));
        var unseen = health.Offline.Select(place =>
            Item.Findings.FirstOrDefault(found => found.Fs == place.Fs, new Finding(place.Fs, CopyFault.Offline))
        );
        return Ended(failure) with
        {
            Findings = [.. bad, .. unseen.Where(found => isInDoubt || found.Fault != CopyFault.Offline)],
        };
    }
}
