using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Eos.Host;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

public sealed class TicklessSchedulerTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly TicklessScheduler _scheduler = new(
        ConfigurationFactory.ParseString("akka.scheduler { tick-duration = 10ms, shutdown-timeout = 60s }"),
        NoLogger.Instance
    );

    private IActionScheduler Actions => _scheduler;

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public void Nodes_are_configured_to_use_the_tickless_scheduler()
    {
        using var folder = new TemporaryFolder();
        using var data = DataFolder.Take(folder.Of("data"));
        var config = NodeConfig.Build(new HostOptions(data.Path, "node1", ["qdb", "mgm", "fst"], [], null, []), data);
        Assert.Equal(typeof(TicklessScheduler), Type.GetType(config.GetString("akka.scheduler.implementation")));
    }

    [Fact]
    public async Task An_earlier_timer_wakes_the_sleeping_scheduler()
    {
        var late = FireAfter(TimeSpan.MaxValue);
        for (var i = 0; i < 5; i++)
            await FireAfter(Soon).WaitAsync(Timeout);
        Assert.False(late.IsCompleted);
    }

    [Fact]
    public async Task A_periodic_timer_fires_until_it_is_canceled()
    {
        using var cancelable = new Cancelable(Actions);
        var canceled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var count = 0;
        Actions.ScheduleRepeatedly(Soon, Soon, Fire, cancelable);

        await canceled.Task.WaitAsync(Timeout);
        _scheduler.Dispose();
        Assert.Equal(3, count);

        void Fire()
        {
            if (++count != 3)
                return;
            cancelable.Cancel();
            canceled.SetResult();
        }
    }

    [Fact]
    public async Task An_action_that_throws_stops_only_its_own_timer()
    {
        var count = 0;
        Actions.ScheduleRepeatedly(Soon, Soon, () => throw new InvalidOperationException($"failure {++count}"));

        await FireAfter(Soon).WaitAsync(Timeout);
        _scheduler.Dispose();
        Assert.Equal(1, count);
    }

    [Fact]
    public void Stopping_fires_pending_timers_and_rejects_new_ones()
    {
        var pending = FireAfter(TimeSpan.FromDays(1));
        _scheduler.Dispose();
        Assert.True(pending.IsCompleted);
        Assert.Throws<SchedulerException>(() => Actions.ScheduleOnce(Soon, () => { }));
    }

    private Task FireAfter(TimeSpan delay)
    {
        var fired = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Actions.ScheduleOnce(delay, fired.SetResult);
        return fired.Task;
    }
}
