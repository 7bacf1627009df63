using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Runs one caller's blocking calls on a disk, each in its turn. A call must not wait for another call. Cancellation
/// only removes a call that has not started, so a call never outlives its task.
/// </summary>
internal readonly record struct DiskLane(DiskScheduler Scheduler, DiskCaller Caller)
{
    /// <summary>The bytes that a sequential stream moves in one turn, so that a seek pays off.</summary>
    public const int TurnBytes = 1 << 20;

    /// <inheritdoc cref="DiskQueue.IsFullFor"/>
    public bool IsFull => Scheduler.IsFullFor(Caller);

    /// <summary>Runs a call, possibly on the caller's thread.</summary>
    public ValueTask<T> RunAsync<T>(Func<T> call, CancellationToken cancel = default) =>
        new(Scheduler.Submit(Caller, call, mayBlockCaller: true, cancel));

    /// <inheritdoc cref="RunAsync{T}"/>
    public ValueTask RunAsync(Action call, CancellationToken cancel = default) =>
        new(Scheduler.Submit(Caller, WithResult(call), mayBlockCaller: true, cancel));

    /// <summary>Runs a call without ever blocking the caller: for actors, and for callers with a timeout.</summary>
    public Task<T> Start<T>(Func<T> call, CancellationToken cancel = default) =>
        Scheduler.Submit(Caller, call, mayBlockCaller: false, cancel);

    /// <inheritdoc cref="Start{T}"/>
    public Task Start(Action call, CancellationToken cancel = default) => Start(WithResult(call), cancel);

    /// <inheritdoc cref="IUpload.CompleteAsync"/>
    public Task CompleteAsync(IUpload upload, ReplicaRecord record) => upload.CompleteAsync(record, this);

    /// <summary>Disposes an upload, update or draft, which may delete files.</summary>
    public ValueTask CloseAsync(IDisposable? file) => file is null ? default : RunAsync(file.Dispose);

    /// <summary>Throws EAGAIN if the disk has no room for another transfer of this caller.</summary>
    public void ThrowIfFull(FsId fs)
    {
        if (IsFull)
            throw new EosException(Errno.TryAgain, $"filesystem {fs} is busy; try again");
    }

    private static Func<bool> WithResult(Action call) =>
        () =>
        {
            call();
            return true;
        };
}
