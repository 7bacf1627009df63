using Eos.Fst;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Scheduler;

/// <summary>Fills all slots of a disk with calls that hang until disposal.</summary>
internal sealed class HungDisk : IAsyncDisposable
{
    private readonly ManualResetEventSlim _released = new();
    private readonly Task[] _calls;
    private int _onPoolThreads;
    private int _started;

    public HungDisk(DiskScheduler scheduler, int calls = 20)
    {
        var lane = scheduler.For(IoClass.Repair);
        _calls = [.. Enumerable.Range(0, calls).Select(_ => lane.Start(Hang))];
        _calls = [.. _calls, scheduler.For(IoClass.UrgentRepair).Start(Hang)];
    }

    public int Started => _started;

    public int OnPoolThreads => _onPoolThreads;

    public async ValueTask DisposeAsync()
    {
        _released.Set();
        await Task.WhenAll(_calls);
        _released.Dispose();
    }

    private void Hang()
    {
        Interlocked.Add(ref _onPoolThreads, Thread.CurrentThread.IsThreadPoolThread ? 1 : 0);
        Interlocked.Increment(ref _started);
        Assert.True(_released.Wait(Eventually.Timeout), "the test waited for the hung disk");
    }
}
