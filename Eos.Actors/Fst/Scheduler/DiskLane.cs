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

    /// <summary>The lane for bookkeeping that rarely touches the disk, and need not wait behind transfers.</summary>
    public DiskLane Express => Scheduler.For(IoClass.Client);

    /// <summary>
    /// Returns the lane for a piece of a stream that passes through the page cache. However small its pieces are, the
    /// stream waits for its turn once per <see cref="TurnBytes"/>.
    /// </summary>
    public DiskLane ForPiece(long at, long length) =>
        at == 0 || at / TurnBytes != (at + length) / TurnBytes ? this : Express;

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

    /// <summary>Opens a file to read. Cancellation returns even if the disk hangs, and closes the file later.</summary>
    public async Task<T> OpenAsync<T>(Func<T> open, CancellationToken cancel)
        where T : IDisposable
    {
        var opening = Start(open, cancel);
        try
        {
            return await opening.WaitAsync(cancel);
        }
        catch (OperationCanceledException)
        {
            _ = CloseLaterAsync().WhenEndedAsync();
            throw;
        }

        async Task CloseLaterAsync() => (await opening).Dispose();
    }

    /// <inheritdoc cref="IUpload.CompleteAsync"/>
    public Task CompleteAsync(IUpload upload, ReplicaRecord record) => upload.CompleteAsync(record, this);

    /// <summary>Disposes an upload, update or draft, which may delete files.</summary>
    public ValueTask CloseAsync(IDisposable? file) => file is null ? default : Express.RunAsync(file.Dispose);

    private static Func<bool> WithResult(Action call) =>
        () =>
        {
            call();
            return true;
        };
}
