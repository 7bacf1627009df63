namespace Eos.Journal;

/// <summary>Keeps one timer running for the earliest retry or timeout of the calls to the Raft group.</summary>
/// <param name="resolution">The shortest delay.</param>
/// <param name="start">Replaces the timer with one that has the given delay.</param>
internal sealed class CallTimer(TimeSpan resolution, Action<TimeSpan> start)
{
    /// <summary>Limits how late a timeout is noticed after a suspend, during which timers stop.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    private TimeSpan _due = TimeSpan.MaxValue;

    /// <summary>Makes the timer fire by the given time. <see cref="TimeSpan.MaxValue"/> needs no timer.</summary>
    public void FireBy(TimeSpan time, TimeSpan now)
    {
        if (time >= _due)
            return;
        var delay = TimeSpan.FromTicks(Math.Max(resolution.Ticks, Math.Min((time - now).Ticks, MaxDelay.Ticks)));
        if (now + delay >= _due)
            return;
        _due = now + delay;
        start(delay);
    }

    /// <summary>Sets the timer for the calls that remain after it has fired.</summary>
    public void Restart(IEnumerable<KvCall> open, IEnumerable<KvCall> waiting, TimeSpan now)
    {
        _due = TimeSpan.MaxValue;
        var times = open.Select(call => call.Due < call.Deadline ? call.Due : call.Deadline)
            .Concat(waiting.Select(call => call.Deadline));
        FireBy(times.DefaultIfEmpty(TimeSpan.MaxValue).Min(), now);
    }
}
