using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Schedules retries and the request deadline. One timer is reused across requests, because the scheduler holds
/// cancelled timers for seconds, and a timer per request would burden the garbage collector.
/// </summary>
internal sealed partial class RequestWorker
{
    private Instant _repeatAt;
    private Instant _giveUpAt;

    /// <summary>The time at which the timer fires, or null if it is not running.</summary>
    private Instant? _alarmAt;

    private sealed record Alarm;

    private void StartDeadline() => _giveUpAt = _parts.SteadyClock.Now + _settings.RequestDeadline;

    void IOperationContext.NoteProgress() => StartDeadline();

    private void RepeatAfter(TimeSpan pause)
    {
        var now = _parts.SteadyClock.Now;
        _repeatAt = now + pause;
        SetAlarm(now);
    }

    private void SetAlarm(Instant now)
    {
        var due = _repeatAt < _giveUpAt ? _repeatAt : _giveUpAt;
        if (_alarmAt <= due)
            return;
        _alarmAt = due;
        Timers.StartSingleTimer(nameof(Alarm), new Alarm(), due > now ? due - now : TimeSpan.Zero);
    }

    private void HandleAlarm()
    {
        _alarmAt = null;
        if (_request is not { } request)
            return;
        var now = _parts.SteadyClock.Now;
        if (now >= _giveUpAt)
            Answer(request, new Unknown(request.Op, "the request timed out"));
        else if (now >= _repeatAt)
            Repeat();
        else
            SetAlarm(now);
    }
}
