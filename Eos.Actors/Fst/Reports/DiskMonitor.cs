using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Akka.Event;
using Eos.Api;
using Eos.Kernel;
using static Eos.Fst.FstProtocol;

namespace Eos.Fst;

/// <summary>
/// Feeds a disk's <see cref="DiskDiagnosis"/>, runs its probes, and publishes the results in reports and metrics.
/// Owned by the filesystem's actor. No member waits for the disk.
/// </summary>
/// <param name="node">The object that the monitors of one node have in common.</param>
internal sealed class DiskMonitor(object node, FsId id, IDisk disk, FilesystemMeter meter)
{
    /// <summary>Enough for a few uploads, each of which needs several inodes.</summary>
    private const ulong MinFreeInodes = 16;

    private static readonly ConcurrentDictionary<DiskMonitor, FsId> Running = new();
    private static readonly Meter Metrics = new("Eos.Disks");

    private readonly object _node = node;
    private readonly DiskDiagnosis _diagnosis = new();
    private readonly Lock _probing = new();
    private Task<ProbeResult>? _probe;
    private Task<ProbeResult>? _examination;
    private volatile bool _isHealthy;
    private uint _neighborTurn;

    static DiskMonitor()
    {
        Counter("eos_disk_calls", "Calls that a data disk has completed", a => a.Calls);
        Counter("eos_disk_errors", "Calls that ended with a device error", a => a.Errors);
        Counter("eos_disk_call_seconds", "Duration of the calls, without the queue", a => a.CallTime.TotalSeconds);
        Gauge("eos_disk_queued", "Calls that wait for their turn", a => a.Queued);
        Gauge("eos_disk_oldest_call_seconds", "Age of the oldest running call", a => a.OldestCall.TotalSeconds);

        static void Counter(string name, string description, Func<DiskActivity, double> read) =>
            Metrics.CreateObservableCounter(name, () => Measure(read), null, description);

        static void Gauge(string name, string description, Func<DiskActivity, double> read) =>
            Metrics.CreateObservableGauge(name, () => Measure(read), null, description);
    }

    private Suspicion Suspicion => _diagnosis.Suspicion;

    private DiskActivity Activity => meter.Scheduler.Activity;

    public void Start() => Running[this] = id;

    public void Stop() => Running.TryRemove(this, out _);

    /// <summary>Takes the next sample, and returns whether the views need a report at once.</summary>
    /// <param name="mayProbe">Whether the disk is attached, so that it may be written to.</param>
    public bool Sample(bool mayProbe, ILoggingAdapter log)
    {
        var before = (Suspicion, _diagnosis.SlowProbe > TimeSpan.Zero);
        var result = _examination is { IsCompleted: true } ? _examination.GetAwaiter().GetResult() : null;
        if (result is not null)
            _examination = null;
        _diagnosis.Add(Activity, result);
        meter.Hang.Set(_diagnosis.IsHung);
        if (Suspicion != before.Suspicion)
            log.Info("filesystem {0} reports suspect={1}", id, Suspicion.Name());
        _isHealthy = mayProbe && Suspicion == Suspicion.None;
        if (mayProbe && _diagnosis.WantsProbe)
            _examination ??= ExamineAsync();
        return before != (Suspicion, _diagnosis.SlowProbe > TimeSpan.Zero);
    }

    /// <summary>Adds the diagnosis and the progress of the scan to a report.</summary>
    public FsReport Complete(FsReport report)
    {
        var lacksInodes = report.Usage is { Inodes: > 0, InodesFree: < MinFreeInodes };
        var reason = lacksInodes && Suspicion is Suspicion.None or Suspicion.Slow ? Suspicion.Inodes : Suspicion;
        var health = report.Health with { Suspicion = reason };
        if (_diagnosis.IsOffline && health.Boot == BootStatus.Booted)
            health = health with
            {
                Boot = BootStatus.OperationError,
                Error = Errno.InputOutput,
                Text = reason.Explain(),
            };

        var scan = meter.Scan;
        var usage = report.Usage with { Scanned = scan.Files, LastFullScan = scan.LastFullPass };
        var load = report.Load with { SlowProbe = _diagnosis.SlowProbe };
        return report with { Health = health, Usage = usage, Load = load };
    }

    private static IEnumerable<Measurement<double>> Measure(Func<DiskActivity, double> read) =>
        Running.Select(one => new Measurement<double>(
            read(one.Key.Activity),
            new KeyValuePair<string, object?>("fsid", one.Value.ToString())
        ));

    /// <summary>Probes the disk. Before it becomes suspect, a slow result is compared with another disk's.</summary>
    private async Task<ProbeResult> ExamineAsync()
    {
        var own = await ProbeAsync().ConfigureAwait(false);
        if (own.Time < DiskDiagnosis.SlowProbeTime || !_isHealthy || NextNeighbor() is not { } neighbor)
            return own;

        try
        {
            var other = await neighbor.ProbeAsync().WaitAsync(DiskDiagnosis.SampleInterval).ConfigureAwait(false);
            return own with { NeighborTime = other.Time };
        }
        catch (TimeoutException)
        {
            return own with { NeighborTime = own.Time };
        }
    }

    private DiskMonitor? NextNeighbor()
    {
        var others = Running.Keys.Where(other => other != this && other._node == _node && other._isHealthy).ToList();
        return others.Count == 0 ? null : others[(int)(_neighborTurn++ % others.Count)];
    }

    /// <summary>Starts a probe or joins the running one. Neighbors call this from any thread.</summary>
    private Task<ProbeResult> ProbeAsync()
    {
        lock (_probing)
            return _probe = _probe is { IsCompleted: false } ? _probe : DiskProbe.RunAsync(disk, meter.Scheduler);
    }
}
