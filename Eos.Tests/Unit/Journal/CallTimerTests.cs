using Eos.Journal;

namespace Eos.Tests.Unit.Journal;

public sealed class CallTimerTests
{
    private readonly List<TimeSpan> _started = [];
    private readonly CallTimer _timer;

    public CallTimerTests() => _timer = new CallTimer(Ms(20), _started.Add);

    [Fact]
    public void Only_an_earlier_time_replaces_the_timer()
    {
        _timer.FireBy(TimeSpan.MaxValue, Ms(0));
        _timer.FireBy(Ms(60_000), Ms(0));
        _timer.FireBy(Ms(1000), Ms(0));
        _timer.FireBy(Ms(1500), Ms(100));
        _timer.FireBy(Ms(0), Ms(100));
        _timer.FireBy(Ms(0), Ms(110));
        Assert.Equal([Ms(2000), Ms(1000), Ms(20)], _started);
    }

    [Fact]
    public void After_firing_the_timer_is_set_for_the_earliest_retry_or_timeout()
    {
        _timer.Restart([], [], Ms(0));
        _timer.Restart([Call(due: 900, deadline: 5000), Call(due: 1000, deadline: 700)], [], Ms(100));
        _timer.Restart([Call(due: 900, deadline: 5000)], [Call(due: 0, deadline: 800)], Ms(700));
        Assert.Equal([Ms(600), Ms(100)], _started);
    }

    private static KvCall Call(int due, int deadline) =>
        new(null, null, null, _ => { }) { Due = Ms(due), Deadline = Ms(deadline) };

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
