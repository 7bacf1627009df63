using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>
/// An Akka.NET scheduler whose thread sleeps until the next timer is due. The default scheduler wakes several threads
/// at every `akka.scheduler.tick-duration`, which here is only the resolution of short timers.
/// </summary>
internal sealed class TicklessScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    /// <summary>Limits longer delays, so that due times cannot overflow.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(36_500);

    private static readonly TimeSpan MaxSleep = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly AutoResetEvent _wakeUp = new(initialState: false);
    private readonly TimerHeap _timers;
    private readonly TimeSpan _shutdownTimeout;
    private readonly Thread _thread;

    /// <summary>The time at which the scheduler thread is due to wake up, or zero while it is awake.</summary>
    private TimeSpan _sleepsUntil;
    private bool _isStopped;

    /// <summary>Called by Akka.NET, which finds the class by `akka.scheduler.implementation`.</summary>
    public TicklessScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        var scheduler = new Kernel.Settings(config, "akka.scheduler");
        var resolution = scheduler.InRange(
            "tick-duration",
            config.GetTimeSpan("akka.scheduler.tick-duration"),
            TimeSpan.FromMilliseconds(1)
        );

        _timers = new TimerHeap(resolution);
        _shutdownTimeout = config.GetTimeSpan("akka.scheduler.shutdown-timeout");
        _thread = new Thread(Run) { IsBackground = true, Name = "scheduler" };
        _thread.UnsafeStart();
    }

    public override TimeSpan MonotonicClock => Elapsed;

    public override TimeSpan HighResMonotonicClock => Elapsed;

    protected override DateTimeOffset TimeNow => TimeProvider.System.GetUtcNow();

    private static TimeSpan Elapsed => PollGrid.Now;

    /// <summary>Stops the scheduler. Akka.NET requires each pending timer to fire once, so no caller hangs.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_isStopped)
                return;
            _isStopped = true;
            _wakeUp.Set();
        }

        if (!_thread.Join(_shutdownTimeout))
            Log.Warning("the scheduler did not stop within {0}", _shutdownTimeout);
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable
    ) => Schedule(delay, TimeSpan.Zero, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable
    ) => Schedule(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(delay, TimeSpan.Zero, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Schedule(delay, TimeSpan.Zero, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        Action action,
        ICancelable cancelable
    ) => Schedule(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        IRunnable action,
        ICancelable cancelable
    ) => Schedule(initialDelay, interval, action.Run, cancelable);

    private static TimeSpan Limit(TimeSpan time) => TimeSpan.FromTicks(Math.Clamp(time.Ticks, 0, MaxDelay.Ticks));

    private void Schedule(TimeSpan delay, TimeSpan interval, Action action, ICancelable? cancelable)
    {
        var entry = new TimerHeap.Entry(action, Limit(interval), cancelable);
        lock (_gate)
        {
            if (_isStopped)
                throw new SchedulerException("cannot enqueue after timer shutdown");
            if (_timers.Add(entry, Elapsed, Limit(delay)) >= _sleepsUntil)
                return;

            _sleepsUntil = TimeSpan.Zero;
            _wakeUp.Set();
        }
    }

    private void Run()
    {
        while (Sleep())
            FireDueTimers();

        // The heap needs no lock now, because a stopped scheduler accepts no timers.
        while (_timers.TakeDue(TimeSpan.MaxValue) is { } entry)
            TryFire(entry);
        _wakeUp.Dispose();
    }

    /// <summary>Waits until a timer may be due. Returns false if the scheduler has stopped.</summary>
    private bool Sleep()
    {
        TimeSpan time;
        lock (_gate)
        {
            if (_isStopped)
                return false;

            var now = Elapsed;
            var next = _timers.FindNextTime();
            _sleepsUntil = next < now + MaxSleep ? next.Value : now + MaxSleep;
            time = _sleepsUntil - now;
        }

        if (time > TimeSpan.Zero)
            _wakeUp.WaitOne((int)Math.Ceiling(time.TotalMilliseconds));
        return true;
    }

    private void FireDueTimers()
    {
        var now = Elapsed;
        while (TakeDue(now) is { } entry)
        {
            if (!TryFire(entry) || entry.Interval == TimeSpan.Zero)
                continue;
            lock (_gate)
                _timers.Repeat(entry, now);
        }
    }

    private TimerHeap.Entry? TakeDue(TimeSpan now)
    {
        lock (_gate)
        {
            _sleepsUntil = TimeSpan.Zero;
            return _timers.TakeDue(now);
        }
    }

    /// <summary>Runs a timer's action. Returns false if the action failed, which stops a periodic timer.</summary>
    private bool TryFire(TimerHeap.Entry entry)
    {
        try
        {
            entry.Action();
            return true;
        }
        catch (SchedulerException)
        {
            // The action tried to start another timer during shutdown.
            return false;
        }
        catch (Exception e)
        {
            Log.Error(e, "a scheduled action failed");
            return false;
        }
    }
}
