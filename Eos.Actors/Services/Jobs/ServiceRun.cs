using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;
using IndexChange = Eos.Kv.SystemProtocol.IndexChange;

namespace Eos.Services;

/// <summary>
/// Runs one service while this node is master: reads its sources page by page, and starts its jobs within the limits.
/// Mutable; owned by the runner.
/// </summary>
/// <param name="storedPasses">The passes that the previous master stored, by source name.</param>
internal sealed class ServiceRun(
    IService service,
    IJobHost host,
    ServiceStatus stored,
    Dictionary<string, PassRecord> storedPasses
)
{
    /// <summary>The max number of concurrent passes. Each one holds a page in memory.</summary>
    public const int MaxPasses = 64;

    private const int MaxShown = 20;

    /// <summary>The max number of retries of a queued job after transient failures.</summary>
    private const int MaxTries = 100;

    private readonly ServiceStatistics _statistics = new(stored);
    private readonly Dictionary<OpId, RunningJob> _running = [];
    private readonly Dictionary<string, int> _sharedLimitUsage = [];
    private readonly string _command = $"{char.ToUpperInvariant(service.Name[0])}{service.Name[1..]}Job";
    private OrderedDictionary<string, Pass> _passes = [];
    private List<Pass> _underWay = [];
    private bool _isOn;
    private bool _isPaused;
    private int _maxConcurrency;
    private int _batches;

    public string Name => service.Name;

    public ServiceStatus Status
    {
        get
        {
            var isRunning = _running.Count > 0 || _underWay.Exists(pass => pass.Report.Seen > 0);
            var counts = _passes.Values.Where(pass => !pass.Source.IsPersistent).SelectMany(pass => pass.Counts);
            var state = isRunning ? "running" : "idle";
            var stopped = _isPaused ? "paused" : "off";
            return _statistics.Read(isRunning, host.Now) with
            {
                State = _isOn ? state : stopped,
                Queued = isRunning
                    ? _underWay.DistinctBy(pass => pass.Source.Files).Aggregate(0ul, (sum, pass) => sum + pass.Queued)
                    : 0,
                Running = (ulong)_running.Count,
                Jobs = [.. _running.Values.Take(MaxShown).Select(job => job.Note)],
                Counts = counts
                    .Concat(_statistics.ReadCopyRates(isRunning, host.Now))
                    .AggregateBy(count => count.Key, 0L, (sum, count) => sum + count.Value)
                    .ToImmutableSortedDictionary(),
            };
        }
    }

    /// <summary>Updates the list of sources, and starts the passes that are due.</summary>
    public void Refresh()
    {
        var facts = host.CurrentContext;
        var isWanted = service.IsOn(facts);
        _isPaused = isWanted && !facts.DeletionPause.Allows(service.GetType());
        _isOn = isWanted && !_isPaused;
        _maxConcurrency = service.MaxConcurrency(facts);
        var before = _passes;
        _passes = [];
        foreach (var source in _isOn ? service.Sources(facts) : [])
        {
            var pass = before.GetValueOrDefault(source.Name) ?? NewPass(source);
            pass.Source = source;
            _passes[source.Name] = pass;
        }

        // Keep a pass with a waiting job: planning that job may be the reason why its source is no longer listed.
        foreach (
            var pass in before.Values.Where(pass => _isOn && pass is { Held: not null, Source.LetsJobsFinish: true })
        )
            _passes.TryAdd(pass.Source.Name, pass);
        foreach (var gone in before.Values.Where(pass => !_passes.ContainsKey(pass.Source.Name)))
            Forget(gone);
        Abandon(job => !_isOn || !(IsCurrent(job.Pass) || job.Pass.Source.LetsJobsFinish));
        if (_isOn && service.Revise(facts) is { Values.IsEmpty: false } revision)
            host.Revise(now => now.Changes == facts.Instance.Changes ? revision : Revision.None);

        BeginPasses();
        Pump();
    }

    /// <summary>Begins the walks that are almost due, since <see cref="SharedWalk"/> is starting anyway.</summary>
    public void JoinWalk(TimeSpan otherPause)
    {
        BeginPasses(pass => pass.JoinsWalk(host.Now, otherPause));
        Pump();
    }

    /// <summary>Signals that the sources of the given kind have new items.</summary>
    public void Wake(FileSource files, ulong items = 0)
    {
        foreach (var pass in _passes.Values.Where(pass => pass.Source.Files == files))
            pass.Wake(items);
    }

    /// <summary>Clears all back-offs, since failed jobs may succeed after filesystems go online or offline.</summary>
    public void ClearBackoffs()
    {
        _statistics.ClearBackoffs();
        foreach (var pass in _passes.Values)
            pass.CancelBackoff();
    }

    /// <summary>Abandons the running jobs. The next pass picks up their files again.</summary>
    public void Release()
    {
        Abandon(_ => true);
        ClearBackoffs();
    }

    /// <summary>Cancels jobs that were removed from the queue, whether they are waiting or running.</summary>
    public void Withdraw(IEnumerable<StoredJob> jobs)
    {
        var withdrawn = jobs.Select(job => (job.File, job.Slot)).ToHashSet();
        Abandon(running => running.Item.Job is { } job && withdrawn.Contains((job.File, job.Slot)));
        foreach (var pass in _passes.Values.Where(pass => pass.Source.Files is FileSource.Queue).ToList())
        {
            Forget(pass);
            _passes[pass.Source.Name] = new Pass(pass.Source, null, host.Now);
        }

        BeginPasses();
    }

    private Pass NewPass(Source source)
    {
        var pass = new Pass(source, storedPasses.Remove(source.Name, out var record) ? record : null, host.Now);
        if (source.StartsLate && !pass.IsStored)
            Store(pass);
        return pass;
    }

    private bool IsCurrent(Pass pass) => _passes.GetValueOrDefault(pass.Source.Name) == pass;

    private void Forget(Pass pass)
    {
        if (pass.Held is (_, var held))
            Skip(pass, held);
        pass.Held = null;
        if (pass.Source.IsPersistent)
            storedPasses[pass.Source.Name] = pass.Record with { Cursor = null };
        else if (pass.IsStored)
            host.Store(ServiceRows.Passes, ServiceRows.Key(Name, pass.Source.Name), null);
    }

    private void Abandon(Func<RunningJob, bool> isUnwanted)
    {
        foreach (var (op, job) in _running.Where(running => !running.Value.IsAbandoned && isUnwanted(running.Value)))
        {
            job.IsAbandoned = true;
            host.Abandon(op);
        }
    }

    private void BeginPasses() => BeginPasses(pass => pass.IsDue(host.Now));

    private void BeginPasses(Func<Pass, bool> isDue)
    {
        var room = MaxPasses - _passes.Values.Count(pass => pass.IsUnderWay);
        foreach (var pass in _passes.Values.Where(isDue).Take(room))
            pass.Begin(host.Now);
        _underWay = [.. _passes.Values.Where(pass => pass.IsUnderWay)];
    }

    private void Pump()
    {
        foreach (var pass in _underWay)
        {
            StartJobs(pass);
            if (pass is { Waiting.Count: 0, IsReading: false, Cursor: { } cursor })
                Read(pass, cursor);
        }

        var finished = _underWay.FindAll(pass => pass.IsFinished);
        if (finished.Count == 0)
            return;

        finished.ForEach(FinishPass);
        BeginPasses();
        Pump();
    }

    private void Read(Pass pass, byte[] cursor)
    {
        if (cursor.Length > 0 && host.Now - pass.StoredAt >= host.CurrentContext.Settings.Tick)
            Store(pass);

        pass.IsReading = true;
        if (pass.Source.Files is FileSource.Walk)
        {
            host.Walk.Read(service, pass, (items, next) => TakePage(pass, items, next));
            return;
        }

        var files = pass.Source.Files;
        host.Run(
            service,
            "",
            start => new SourceReader(files, cursor, start.Head, start.Facts),
            answer =>
            {
                if (answer is SourcePage page)
                    TakePage(pass, page.Items, page.Next);
                else
                    host.After(host.CurrentContext.Settings.Tick, () => TakePage(pass, [], cursor));
            }
        );
    }

    private void TakePage(Pass pass, IEnumerable<SourceItem> items, byte[]? next)
    {
        pass.IsReading = false;
        pass.Cursor = next;
        foreach (var item in items)
        {
            if (item.Correction is { } row)
                host.Store(row.Index, row.Key.ToArray(), row.Change == IndexChange.Set ? row.Value.ToArray() : null);
            else
                pass.Waiting.Enqueue(item);
        }
        Pump();
    }

    private void FinishPass(Pass pass)
    {
        pass.SourceAtStart!.Ended?.Invoke(pass.Report);
        pass.End(host.Now);
        if (pass.Source.IsPersistent)
            Store(pass);
        else
            Forget(pass);
        pass.IsStored = pass.Source.IsPersistent;
    }

    private void Store(Pass pass)
    {
        pass.IsStored = true;
        pass.StoredAt = host.Now;
        host.Store(ServiceRows.Passes, ServiceRows.Key(Name, pass.Source.Name), ServiceRows.Encode(pass.Record));
    }

    private void StartJobs(Pass pass)
    {
        List<JobBatch> ofSmall = [];
        while ((HasFreeSlot(pass) || ofSmall.Count > 0) && (pass.Held ?? PlanNext(pass)) is var (item, job))
        {
            var isSmall = service.TakesBatches && JobBatch.IsSmall(item);
            var batch = isSmall ? ofSmall.Find(begun => begun.CanAdd(job)) : null;
            pass.Held = batch is null && !(HasFreeSlot(pass) && IsWithinSharedLimits(job)) ? (item, job) : null;
            if (pass.Held is not null)
                return;

            if (item.File != default && !host.Claims.Add(item.File))
            {
                Skip(pass, job);
                continue;
            }
            if (batch is null)
            {
                batch = new JobBatch(job.SharedLimits);
                Count(pass, batch, +1);
                if (isSmall)
                    ofSmall.Add(batch);
            }
            Start(pass, item, job, batch);
            ofSmall.RemoveAll(begun => begun.Running == JobBatch.MaxJobs);
        }
    }

    private bool HasFreeSlot(Pass pass) =>
        _batches < _maxConcurrency
        && _running.Count - _batches < JobBatch.MaxPerService
        && pass.Running < pass.Source.MaxConcurrency;

    private bool IsWithinSharedLimits(Job job) =>
        job.SharedLimits.All(lane => _sharedLimitUsage.GetValueOrDefault(lane.Name) < lane.Max);

    /// <summary>Updates the concurrency counters when a batch starts or ends.</summary>
    private void Count(Pass pass, JobBatch batch, int change)
    {
        _batches += change;
        pass.Running += change;
        foreach (var (lane, _) in batch.SharedLimits)
            _sharedLimitUsage[lane] = _sharedLimitUsage.GetValueOrDefault(lane) + change;
    }

    private static void Skip(Pass pass, Job job)
    {
        pass.Report = pass.Report with { Deferred = pass.Report.Deferred + 1 };
        job.Ended?.Invoke(new Unknown(default, "the job was not started"));
    }

    private (SourceItem, Job)? PlanNext(Pass pass)
    {
        while (pass.Waiting.TryDequeue(out var item))
        {
            _statistics.NoteSeen();
            pass.Report = pass.Report with { Seen = pass.Report.Seen + 1 };
            var rests = item.Job is null && _statistics.IsBackingOff(item.File, host.Now);
            if (!rests && pass.Source.Plan(item, host.CurrentContext, pass.Tally) is { } job)
                return (item, job);
        }

        return null;
    }

    private void Start(Pass pass, SourceItem item, Job job, JobBatch batch)
    {
        var rate = (ulong)host.CurrentContext.Number($"{Name}.rate") * 1_000_000;
        var op = host.Run(
            service,
            _command,
            start => job.Start(start with { Options = start.Options with { Bandwidth = rate } }),
            End
        );
        _running[op] = new RunningJob(
            pass,
            item,
            job,
            batch,
            new JobNote(host.Now.Seconds, item.File.Value, pass.Source.Name, job.Text, Errno.None)
        );
        batch.Running++;
    }

    private void End(IFinal answer)
    {
        _running.Remove(answer.Op, out var running);
        var (pass, item, job, batch, _) = running!;
        host.Claims.Remove(item.File);
        if (--batch.Running == 0)
            Count(pass, batch, -1);

        job.Ended?.Invoke(answer);
        if (!running.IsAbandoned)
            RecordResult(pass, item, JobResult.Of(answer));
        Pump();
    }

    private void RecordResult(Pass pass, SourceItem item, JobResult result)
    {
        if (result.Findings is { } findings)
            host.Record(item, findings);
        if (result.Stray is { } stray)
            host.Store(ServiceRows.Strays, stray.Key, stray.Value);

        var failures = _statistics.Failures;
        var mayPass =
            result.Failure is { } why && JobResult.IsTransient(why.Why) && item.Job is not { Tries: >= MaxTries };
        Count(pass, item, result, mayPass);
        if (item.Job is not { } queued)
            return;

        // Store the status first, so that a caller that waits for the job sees its failure once its row is gone.
        if (failures != _statistics.Failures)
            host.StoreStatus(Status);
        var again = mayPass ? StoredJob.Codec.Encode(queued with { Tries = queued.Tries + 1 }) : null;
        host.Store(ServiceRows.Jobs, ServiceRows.Key(Name, queued.File, queued.Slot), again);
    }

    private void Count(Pass pass, SourceItem item, JobResult result, bool mayPass)
    {
        pass.Count(result, mayPass);
        if (result.Failure is not { } failure)
        {
            _statistics.NoteDone(item.File, result.Bytes, result.WasDegraded);
            return;
        }

        _statistics.NoteFailure(item.File, pass.Source.Name, failure, isFinal: !mayPass, host.Now);
        if (service.BacksOff && item.Job is null && (!mayPass || failure.Why == Errno.NetworkUnreachable))
            _statistics.BackOff(item.File, host.CurrentContext.Settings.Interval, host.Now);
    }

    private sealed record RunningJob(Pass Pass, SourceItem Item, Job Job, JobBatch Batch, JobNote Note)
    {
        public bool IsAbandoned { get; set; }
    }
}
