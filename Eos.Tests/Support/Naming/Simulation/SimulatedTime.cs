using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Eos.Tests.Support.Naming;

/// <summary>The clock and the timers of a simulated process.</summary>
internal sealed class SimulatedTime(SimulatedProcess process) : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => Start + process.World.Now;

    public override long GetTimestamp() => (TimeSpan.FromDays(1) + process.World.Now).Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SimulatedTimer(process, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class SimulatedTimer(SimulatedProcess process, Action elapsed) : ITimer
    {
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var change = ++_changes;
            if (dueTime >= TimeSpan.Zero)
                process.After(dueTime, Fire);
            return true;

            void Fire()
            {
                if (change != _changes)
                    return;
                if (period > TimeSpan.Zero)
                    process.After(period, Fire);
                elapsed();
            }
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}

/// <summary>Gives an actor system the timers of the simulated process that creates it.</summary>
internal sealed class SimulatedScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log)
{
    private readonly SimulatedProcess _process = SimulatedProcess.Current;

    public override TimeSpan MonotonicClock => _process.World.Now;

    public override TimeSpan HighResMonotonicClock => _process.World.Now;

    protected override DateTimeOffset TimeNow => _process.Time.GetUtcNow();

    protected override void InternalScheduleTellOnce(
        TimeSpan delay,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable
    ) => InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable
    ) => InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        IRunnable action,
        ICancelable cancelable
    ) => InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        _process.After(delay, () =>
        {
            if (cancelable is not { IsCancellationRequested: true })
                action();
        });

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        Action action,
        ICancelable? cancelable
    ) =>
        InternalScheduleOnce(
            initialDelay,
            () =>
            {
                action();
                InternalScheduleRepeatedly(interval, interval, action, cancelable);
            },
            cancelable
        );
}

/// <summary>Runs the mailboxes of an actor system in the simulated process that creates it.</summary>
internal sealed class SimulatedThreads(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    private readonly SimulatedProcess _process = SimulatedProcess.Current;

    public override ExecutorService Produce(string id) => new Executor(id, _process);

    private sealed class Executor(string id, SimulatedProcess process) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => process.Post(run.Run);

        public override void Shutdown() { }
    }
}
