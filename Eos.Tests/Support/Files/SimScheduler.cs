using Eos.Fst;

namespace Eos.Tests.Support.Files;

/// <summary>Makes a real disk scheduler deterministic: its calls take no time and run on the caller's thread.</summary>
internal sealed class SimScheduler : TimeProvider, IDiskThreads
{
    private static readonly SimScheduler Instance = new();

    public static DiskScheduler Create() => new(new DiskSchedulerSettings(), Instance, Instance);

    public override long GetTimestamp() => 0;

    public bool TryBorrowShared() => true;

    public void ReturnShared() { }

    public void RunShared(IThreadPoolWorkItem work) => work.Execute();

    public void RunDedicated(IThreadPoolWorkItem work) => throw new InvalidOperationException("a call had to wait");
}
