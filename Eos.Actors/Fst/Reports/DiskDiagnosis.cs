using Eos.Api;

namespace Eos.Fst;

/// <summary>
/// Decides from a disk's calls and probes whether it is suspect, and when to probe it. A long call proves nothing, as
/// it may do much work or wait for a processor, so it only causes a probe.
/// </summary>
/// <remarks>
/// All periods are counted in samples, which are a second apart, so a process that was suspended does not blame its
/// disks. Mutable, but without I/O or a clock.
/// </remarks>
internal sealed class DiskDiagnosis
{
    public static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1);

    /// <summary>The probe time from which a disk may be slow. A healthy hard disk takes about a quarter.</summary>
    public static readonly TimeSpan SlowProbeTime = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan SlowCallTime = TimeSpan.FromMilliseconds(20);

    private const int ErrorLimit = 3;
    private const int ProbesToRecover = 3;
    private const int SlowSamples = 6;
    private const int HungSamples = 10;
    private const int OfflineSamples = 300;
    private const int RecentSamples = 60;
    private const int MaxProbePause = 20;
    private const int MinProbation = 5;
    private const int MaxProbation = 600;
    private const long Never = int.MinValue;

    private DiskActivity _last;
    private long _now;
    private long _errorAt = Never;
    private long _probedAt = Never;
    private long _slowProbeAt = Never;
    private long _recoveredAt = Never;
    private long _probeWantedAt;
    private long _suspectedAt;
    private long? _slowSince;
    private ulong _recentErrors;
    private int _stalledSamples;
    private int _goodProbes;

    /// <summary>The samples without an error that a recovery needs. It grows with each relapse.</summary>
    private int _probation = MinProbation;

    public Suspicion Suspicion { get; private set; }

    public bool WantsProbe { get; private set; }

    /// <summary>Whether the disk hangs now. Its suspicion lasts until it has recovered.</summary>
    public bool IsHung => _stalledSamples >= HungSamples;

    /// <summary>Whether the disk has hung for so long that its files should be repaired elsewhere.</summary>
    public bool IsOffline => _stalledSamples >= OfflineSamples;

    /// <inheritdoc cref="FstProtocol.FsLoad.SlowProbe"/>
    public TimeSpan SlowProbe
    {
        get => Suspicion == Suspicion.Slow || _now - _slowProbeAt <= RecentSamples ? field : TimeSpan.Zero;
        private set;
    }

    /// <param name="probe">The result of the wanted probe, or null if none has ended since the last sample.</param>
    public void Add(DiskActivity activity, ProbeResult? probe)
    {
        _now++;
        var errors = activity.Errors - _last.Errors;
        var callTime = activity.CallTime - _last.CallTime;
        var hasSlowCalls = callTime >= SlowProbeTime && callTime >= SlowCallTime * (activity.Calls - _last.Calls);
        var isStalled = activity.OldestCall >= SampleInterval && callTime < SampleInterval;
        _last = activity;

        if (errors > 0)
            AddErrors(errors);
        if (probe is not null)
            AddProbe(probe);
        _stalledSamples = isStalled && probe is null ? _stalledSamples + 1 : 0;
        if (IsHung)
            Suspect(Suspicion.Hung);

        if (!WantsProbe)
        {
            WantsProbe = IsProbeDue(errors > 0, hasSlowCalls || isStalled);
            _probeWantedAt = _now;
        }
    }

    /// <summary>A disk that stays suspect is probed less and less often, until a probe passes.</summary>
    private bool IsProbeDue(bool hasErrors, bool hasLongCalls)
    {
        var pause = _now - _probedAt;
        if (_stalledSamples >= HungSamples / 2)
            return true;
        if (Suspicion != Suspicion.None)
            return _goodProbes is > 0 and < ProbesToRecover
                || pause >= Math.Min((_now - _suspectedAt) / 8, MaxProbePause);
        return hasErrors || _slowSince is not null || (hasLongCalls && pause >= MaxProbePause);
    }

    private void AddErrors(ulong count)
    {
        _recentErrors = _now - _errorAt <= RecentSamples ? _recentErrors + count : count;
        _errorAt = _now;
        if (_recentErrors >= ErrorLimit)
            Suspect(Suspicion.Errors);
    }

    private void AddProbe(ProbeResult probe)
    {
        WantsProbe = false;
        _probedAt = _now;
        var isSlow = probe.Time >= SlowProbeTime;
        if (isSlow)
        {
            SlowProbe = probe.Time;
            _slowProbeAt = _now;
        }

        var isOutlier = isSlow && probe.Time >= probe.NeighborTime * Suspicions.OutlierFactor;
        var wasOutlier = _slowSince is not null;
        _slowSince = isOutlier ? _slowSince ?? _probeWantedAt : null;
        _goodProbes = isOutlier ? 0 : _goodProbes + 1;
        if (probe.HasFailed)
            AddErrors(ErrorLimit);
        if (Suspicion == Suspicion.Errors && _now - _errorAt < _probation)
            return;

        if (wasOutlier && _now - _slowSince >= SlowSamples)
            Suspect(Suspicion.Slow);
        else if (Suspicion != Suspicion.None && _goodProbes >= ProbesToRecover)
            Recover();
    }

    private void Suspect(Suspicion reason)
    {
        if (Suspicion == Suspicion.None)
        {
            _suspectedAt = _now;
            _probation = _now - _recoveredAt <= MaxProbation ? Math.Min(2 * _probation, MaxProbation) : MinProbation;
        }
        Suspicion = reason;
        _goodProbes = 0;
    }

    private void Recover()
    {
        Suspicion = Suspicion.None;
        _recoveredAt = _now;
        _recentErrors = 0;
    }
}
