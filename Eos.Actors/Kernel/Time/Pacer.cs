using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>Limits the byte rate of one or more transfers that run outside actors. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Pacer
{
    private readonly Lock _gate = new();
    private readonly TimeProvider _clock;
    private readonly long _start;
    private TokenBucket? _bucket;

    /// <param name="rate">Bytes per second, or 0 for no limit.</param>
    /// <param name="burst">How far transfers may run ahead of the rate.</param>
    /// <param name="clock">The clock, or null for the system clock.</param>
    public Pacer(ulong rate, TimeSpan burst, TimeProvider? clock = null)
    {
        _clock = clock ?? TimeProvider.System;
        _start = _clock.GetTimestamp();
        if (rate > 0)
            _bucket = TokenBucket.Full(rate, burst, TimeSpan.Zero);
    }

    /// <summary>Records transferred bytes and waits until the rate allows more.</summary>
    public ValueTask WentAsync(long bytes, CancellationToken cancel)
    {
        TimeSpan wait;
        lock (_gate)
        {
            if (_bucket is not { } bucket)
                return ValueTask.CompletedTask;
            (_bucket, wait) = bucket.Take(bytes, _clock.GetElapsedTime(_start));
        }
        return wait > TimeSpan.Zero ? new ValueTask(Task.Delay(wait, _clock, cancel)) : ValueTask.CompletedTask;
    }
}
