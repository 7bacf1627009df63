using System.Runtime.ExceptionServices;
using Eos.Kernel;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support.Files;

/// <summary>
/// Runs tasks on one thread in simulated time, so that the seed determines their order. Outside of <see cref="Run"/>
/// there are no delays, pauses complete immediately, and no timer fires.
/// </summary>
internal sealed class SimLoop(NamespaceInMemory clock, SimRandom chances) : SynchronizationContext
{
    private readonly Queue<(SendOrPostCallback Call, object? State)> _ready = [];
    private readonly PriorityQueue<Action, (long Time, long Order)> _agenda = new();
    private long _planned;
    private int? _thread;
    private volatile ExceptionDispatchInfo? _fault;

    /// <summary>The probability that a message is delayed.</summary>
    public double DelayProbability { get; set; }

    /// <summary>The probability that a delay may exceed the timeouts.</summary>
    public double StallProbability { get; set; }

    public void Run(Func<Task> main)
    {
        var outer = Current;
        SetSynchronizationContext(this);
        _thread = Environment.CurrentManagedThreadId;
        try
        {
            var running = main();
            for (var limit = clock.Now + TimeSpan.FromDays(1); !running.IsCompleted; Step())
                Assert.True(clock.Now < limit, "something waits for ever");
            running.GetAwaiter().GetResult();
            ThrowFault();
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    /// <summary>Starts work in the background. If the work throws, the run fails.</summary>
    public void Start(Func<Task> work) => _ = WatchAsync(work);

    public void ThrowFault() => _fault?.Throw();

    public void After(TimeSpan time, Action act) => _agenda.Enqueue(act, ((clock.Now + time).Nanoseconds, _planned++));

    public Task PauseAsync(TimeSpan time)
    {
        if (_thread is null)
        {
            clock.Now += time;
            return Task.CompletedTask;
        }
        var over = new TaskCompletionSource();
        After(time, over.SetResult);
        return over.Task;
    }

    public Task LagAsync() =>
        chances.Chance(DelayProbability)
            ? PauseAsync(chances.Between(0, chances.Chance(StallProbability) ? 20_000 : 20))
            : Task.CompletedTask;

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (Environment.CurrentManagedThreadId == _thread)
            _ready.Enqueue((d, state));
        else
            _fault ??= ExceptionDispatchInfo.Capture(
                new InvalidOperationException($"code has left the simulation's thread:\n{Environment.StackTrace}")
            );
    }

    private void Step()
    {
        ThrowFault();
        if (_ready.TryDequeue(out var next))
        {
            next.Call(next.State);
            return;
        }
        Assert.True(_agenda.TryDequeue(out var act, out var due), "everything waits");
        clock.Now = new Instant(Math.Max(due.Time, clock.Now.Nanoseconds));
        act();
    }

    private async Task WatchAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception fault)
        {
            _fault ??= ExceptionDispatchInfo.Capture(fault);
        }
    }
}
