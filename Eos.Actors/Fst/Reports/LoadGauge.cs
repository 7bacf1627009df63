using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Measures the load of a filesystem between two readings.</summary>
internal sealed class LoadGauge(FilesystemMeter meter, Instant start)
{
    /// <summary>The fraction of its time that an unused disk may spend on its own upkeep.</summary>
    private const double IdleShare = 0.1;

    private DiskActivity _activity;
    private Instant _at = start;
    private (long Read, long Written, TimeSpan Busy) _before;
    private FstProtocol.FsLoad _last = FstProtocol.FsLoad.Idle;

    /// <summary>
    /// Returns the transfer rates in MB/s and the device utilization since the last call. Returns the previous values
    /// if less than 0.1 seconds have passed.
    /// </summary>
    public FstProtocol.FsLoad Since(DiskSpace space, Instant now)
    {
        var seconds = (now - _at).TotalSeconds;
        if (seconds < 0.1)
            return _last;
        var current = (Read: meter.BytesRead, Written: meter.BytesWritten, space.Busy);
        var busy =
            _before.Busy > TimeSpan.Zero ? Math.Clamp((current.Busy - _before.Busy).TotalSeconds / seconds, 0, 1) : 0;
        _last = new FstProtocol.FsLoad(
            busy,
            (current.Read - _before.Read) / seconds / 1e6,
            (current.Written - _before.Written) / seconds / 1e6,
            0,
            0
        );
        _last = WithCalls(_last, seconds);
        _at = now;
        _before = current;
        return _last;
    }

    /// <summary>The figures of an idle disk stay zero, because disk-only nodes send only reports that differ.</summary>
    private FstProtocol.FsLoad WithCalls(FstProtocol.FsLoad load, double seconds)
    {
        var before = _activity;
        _activity = meter.Scheduler.Activity;
        var time = _activity.CallTime - before.CallTime;
        load = load with { Errors = _activity.Errors };
        if (load is { ReadRate: 0, WriteRate: 0 } && (time + _activity.OldestCall).TotalSeconds < IdleShare * seconds)
            return load;

        return load with
        {
            Latency = time / Math.Max(1, _activity.Calls - before.Calls),
            Running = (uint)Math.Round(time.TotalSeconds / seconds),
            Queued = (uint)_activity.Queued,
            OldestCall = _activity.OldestCall,
        };
    }
}
