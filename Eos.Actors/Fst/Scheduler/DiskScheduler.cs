using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Owns the time of one data disk: runs every call that can wait for it, in the order that <see cref="DiskQueue"/>
/// chooses. Thread-safe; no member waits for the disk's other calls.
/// </summary>
internal sealed class DiskScheduler(DiskSchedulerSettings settings, IDiskThreads threads, TimeProvider time)
{
    /// <summary>EUCLEAN, with which ext4 and XFS report corrupt metadata.</summary>
    private const int CorruptFileSystem = 117;

    private readonly Lock _lock = new();
    private readonly DiskQueue _queue = new(settings);
    private readonly IDiskThreads _threads = threads;
    private readonly long _created = time.GetTimestamp();
    private ITimer? _pauseTimer;

    public DiskScheduler(DiskSchedulerSettings settings)
        : this(settings, DiskThreads.Instance, TimeProvider.System) { }

    public DiskActivity Activity
    {
        get
        {
            lock (_lock)
                return _queue.Timing.Activity(Now) with { Queued = _queue.Count };
        }
    }

    /// <inheritdoc cref="DiskTiming.IsSlow"/>
    public bool IsSlow => _queue.Timing.IsSlow;

    /// <inheritdoc cref="DiskTiming.HedgeDelay"/>
    public TimeSpan HedgeDelay
    {
        get
        {
            lock (_lock)
                return _queue.Timing.HedgeDelay(Now);
        }
    }

    private TimeSpan Now => time.GetElapsedTime(_created);

    /// <summary>Returns the lane for the node's own work. It never counts as a client that moves data.</summary>
    public DiskLane For(IoClass kind) => new(this, new DiskCaller(kind));

    public DiskLane For(Capability capability) =>
        capability.IoClass == IoClass.Client
            ? new(
                this,
                DiskCaller.ForUser(capability.Grant.Uid, capability.Client?.Host) with
                {
                    Weight = capability.Pace.DiskWeight,
                }
            )
            : For(capability.IoClass);

    /// <summary>
    /// Throws EAGAIN if the disk cannot take a transfer. A long queue refuses only reads and new uploads. Refusing the
    /// rest of an admitted write would cost it a copy, and the node's own work has its own limits.
    /// </summary>
    public void Admit(FsId fs, Capability transfer)
    {
        var isNewUpload =
            transfer is { Operation: CapabilityOperation.Write, Updates: null, Places: [var head, ..] }
            && head.Fs == fs;
        var mayWait =
            transfer.IoClass == IoClass.Client
            && (isNewUpload || transfer.HasDraft || transfer.Operation == CapabilityOperation.Read);
        var caller = For(transfer).Caller;
        lock (_lock)
            if (mayWait ? _queue.IsFullFor(caller, Now) : _queue.IsStalledFor(caller, Now))
                throw DiskBusy.CreateError(fs);
    }

    public bool IsFullFor(DiskCaller caller)
    {
        lock (_lock)
            return _queue.IsFullFor(caller, Now);
    }

    /// <summary>Runs a call in its turn. Use a <see cref="DiskLane"/> instead.</summary>
    public Task<T> Submit<T>(DiskCaller caller, Func<T> work, bool mayBlockCaller, CancellationToken cancel)
    {
        if (cancel.IsCancellationRequested)
            return Task.FromCanceled<T>(cancel);

        var call = new Call<T>(this, caller, work);
        bool hasStarted;
        lock (_lock)
            hasStarted = _queue.StartOrAdd(call, Now);
        if (!hasStarted)
        {
            StartWaitingCalls();
            return cancel.CanBeCanceled ? WaitAsync(call, cancel) : call.Done.Task;
        }

        call.IsOnSharedThread = !IsSlow && _threads.TryBorrowShared();
        call.IsInline = call.IsOnSharedThread && mayBlockCaller;
        if (call.IsInline)
            call.Execute();
        else if (call.IsOnSharedThread)
            _threads.RunShared(call);
        else
            _threads.RunDedicated(call);
        return call.Done.Task;
    }

    private async Task<T> WaitAsync<T>(Call<T> call, CancellationToken cancel)
    {
        await using var registration = cancel.Register(() =>
        {
            lock (_lock)
                if (!_queue.Remove(call))
                    return;
            StartWaitingCalls();

            // An actor may be cancelling, and the caller's cleanup may block on the disk.
            ThreadPool.UnsafeQueueUserWorkItem(done => done.SetCanceled(cancel), call.Done, preferLocal: false);
        });
        return await call.Done.Task;
    }

    private void End(DiskCall call, Exception? error)
    {
        lock (_lock)
        {
            _queue.End(call, IsDeviceError(error), Now);
            if (_queue.Count == 0)
                return;
        }
        StartWaitingCalls();
    }

    private void StartWaitingCalls()
    {
        while (StartNext() is IThreadPoolWorkItem call)
            _threads.RunDedicated(call);
    }

    private DiskCall? StartNext()
    {
        lock (_lock)
        {
            var now = Now;
            if (_pauseTimer is null && _queue.RemainingPause(now) is { } pause)
                _pauseTimer = time.CreateTimer(_ => EndPause(), null, pause, Timeout.InfiniteTimeSpan);
            return _queue.StartNext(now);
        }
    }

    private void EndPause()
    {
        lock (_lock)
        {
            _pauseTimer?.Dispose();
            _pauseTimer = null;
        }
        StartWaitingCalls();
    }

    /// <summary>Checks for an error of the operating system that blames the disk.</summary>
    private static bool IsDeviceError(Exception? error) =>
        error is IOException { HResult: (int)Errno.InputOutput or CorruptFileSystem }
        || (error is not null && IsDeviceError(error.InnerException));

    private sealed class Call<T>(DiskScheduler scheduler, DiskCaller caller, Func<T> work)
        : DiskCall(caller),
            IThreadPoolWorkItem
    {
        /// <summary>Carries the caller's trace to the thread that runs the call.</summary>
        private readonly ExecutionContext? _context = ExecutionContext.Capture();
        private T _result = default!;
        private Exception? _error;

        public TaskCompletionSource<T> Done { get; } = new();

        public bool IsOnSharedThread { get; set; }

        public bool IsInline { get; set; }

        public void Execute()
        {
            try
            {
                using var blocking = IsInline ? default : WorkQueue.EnterBlockingSection();
                if (IsInline || _context is null)
                    Run();
                else
                    ExecutionContext.Run(_context, static call => ((Call<T>)call!).Run(), this);
            }
            catch (Exception error)
            {
                _error = error;
            }

            scheduler.End(this, _error);
            if (IsOnSharedThread)
            {
                scheduler._threads.ReturnShared();
                Complete();
            }
            else
                ThreadPool.UnsafeQueueUserWorkItem(static call => call.Complete(), this, preferLocal: false);
        }

        private void Run() => _result = work();

        private void Complete()
        {
            if (_error is null)
                Done.SetResult(_result);
            else
                Done.SetException(_error);
        }
    }
}
