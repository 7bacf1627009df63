namespace Eos.Fst;

/// <summary>
/// Chooses which of a disk's waiting calls starts next. Classes that wait divide the disk's time by their shares. Only
/// background work ever waits for an idle disk. Has no clock and no threads, and is not thread-safe.
/// </summary>
internal sealed class DiskQueue(DiskSchedulerSettings settings)
{
    /// <summary>
    /// The number of concurrent calls while callers compete for a slow disk. More would move the queue into the kernel,
    /// where nobody takes turns. A caller without a running call may exceed it by one.
    /// </summary>
    private const int ContendedDepth = 2;

    /// <summary>The unused disk time that a class can save, in seconds. A copy pauses between its calls.</summary>
    private const double MaxCredit = 1;

    /// <summary>How long a caller counts as active after its last call.</summary>
    private static readonly TimeSpan ActivityWindow = TimeSpan.FromSeconds(5);

    /// <summary>Shorter pauses add up, since timers cannot measure them.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(4);

    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(10);

    private static readonly DiskCaller Background = new(IoClass.Background);

    /// <summary>The node's bookkeeping for clients. It has its own slot, so it never waits for transfers.</summary>
    private static readonly DiskCaller Express = new(IoClass.Client);

    private readonly ClassQueue[] _classes = [.. Enum.GetValues<IoClass>().Select(_ => new ClassQueue())];
    private double _currentUsage;
    private (DiskCaller Caller, TimeSpan ActiveUntil) _lastCaller;
    private TimeSpan _contendedUntil;
    private TimeSpan _clientsActiveUntil;
    private TimeSpan _backgroundPausedUntil;

    public DiskTiming Timing { get; } = new();

    public int Count { get; private set; }

    /// <summary>
    /// Checks whether to refuse a new transfer. A flood must not shut others out, so callers with less than their part
    /// of the queue are admitted up to twice its length. A queue that has stopped moving admits nobody.
    /// </summary>
    public bool IsFullFor(DiskCaller caller, TimeSpan now)
    {
        if (Count >= 2 * settings.MaxQueued || IsStalledFor(caller, now))
            return true;
        return Count >= settings.MaxQueued
            && QueueOf(caller).CountOf(caller) * _classes.Sum(queue => queue.Callers) >= settings.MaxQueued;
    }

    /// <summary>Checks whether all slots that the caller could use are taken by calls that hang.</summary>
    /// <remarks>Only one bookkeeping call has its own slot. Further ones take the same slots as transfers.</remarks>
    public bool IsStalledFor(DiskCaller caller, TimeSpan now)
    {
        if (HasSlotFor(caller, now))
            return false;
        var recent = Timing.Running.Where(call => now - call.StartedAt <= StallTimeout).ToList();
        return recent is [] || (recent is [var only] && only.Caller == Express);
    }

    /// <summary>Starts the call and returns true if nothing is in its way; otherwise queues it.</summary>
    public bool StartOrAdd(DiskCall call, TimeSpan now)
    {
        call.QueuedAt = now;
        RecordActivity(call.Caller, now);
        var queue = QueueOf(call.Caller);
        queue.Usage = Math.Max(queue.Usage, _currentUsage - (MaxCredit / settings.ShareOf(call.Caller.Class)));
        var isNext = call.Caller == Express ? queue.CountOf(Express) == 0 : FindNextClass(now) is null;
        if (isNext && IsEligible(queue, now) && HasSlotFor(call.Caller, now))
        {
            Start(call, now);
            return true;
        }

        queue.Add(call);
        Count++;
        return false;
    }

    /// <summary>Starts and returns the next call, or returns null if none may start now.</summary>
    public DiskCall? StartNext(TimeSpan now)
    {
        var express = IsRunning(Express) ? null : QueueOf(Express).FindFirstOf(Express);
        var call = express ?? FindNextClass(now)?.Peek(IsRunning);
        if (call is null || !HasSlotFor(call.Caller, now))
            return null;

        Remove(call);
        Start(call, now);
        return call;
    }

    /// <summary>Removes a waiting call. Returns false if it has started.</summary>
    public bool Remove(DiskCall call)
    {
        if (!QueueOf(call.Caller).Remove(call))
            return false;
        Count--;
        return true;
    }

    public void End(DiskCall call, bool hasFailed, TimeSpan now)
    {
        var cost = Timing.End(call, hasFailed, now);
        QueueOf(call.Caller).Usage += cost.TotalSeconds / settings.ShareOf(call.Caller.Class);
        RecordActivity(call.Caller, now);
        if (call.Caller != Background || now >= _clientsActiveUntil)
            return;

        var from = _backgroundPausedUntil > call.StartedAt ? _backgroundPausedUntil : call.StartedAt;
        _backgroundPausedUntil = from + cost + (cost * settings.ClientShare / settings.BackgroundShare);
    }

    /// <summary>Returns the rest of the pause that holds back a background call, or null if none does.</summary>
    public TimeSpan? RemainingPause(TimeSpan now) =>
        QueueOf(Background).Callers > 0 && IsBackgroundPaused(now)
            ? (_backgroundPausedUntil < _clientsActiveUntil ? _backgroundPausedUntil : _clientsActiveUntil) - now
            : null;

    private ClassQueue QueueOf(DiskCaller caller) => _classes[(int)caller.Class];

    private ClassQueue? FindNextClass(TimeSpan now)
    {
        ClassQueue? next = null;
        foreach (var queue in _classes)
            if (queue.Callers > 0 && IsEligible(queue, now) && (next is null || queue.Usage < next.Usage))
                next = queue;
        return next;
    }

    /// <summary>While clients are active, background calls run one at a time, with pauses between them.</summary>
    private bool IsEligible(ClassQueue queue, TimeSpan now) =>
        queue != QueueOf(Background)
        || now >= _clientsActiveUntil
        || (!IsBackgroundPaused(now) && !IsRunning(Background));

    private bool IsBackgroundPaused(TimeSpan now) =>
        now + MinPause < _clientsActiveUntil && now + MinPause < _backgroundPausedUntil;

    private bool HasSlotFor(DiskCaller caller, TimeSpan now)
    {
        var isExpressBusy = IsRunning(Express);
        if (caller == Express && !isExpressBusy)
            return true;

        var running = Timing.Running.Count - (isExpressBusy ? 1 : 0);
        if (running >= settings.MaxRunning)
            return false;

        var isContended = Timing.IsSlow && now < _contendedUntil;
        return !isContended || running < ContendedDepth || (running == ContendedDepth && !IsRunning(caller));
    }

    private bool IsRunning(DiskCaller caller)
    {
        for (var i = 0; i < Timing.Running.Count; i++)
            if (Timing.Running[i].Caller == caller)
                return true;
        return false;
    }

    private void Start(DiskCall call, TimeSpan now)
    {
        _currentUsage = Math.Max(_currentUsage, QueueOf(call.Caller).Usage);
        Timing.Start(call, now);
    }

    private void RecordActivity(DiskCaller caller, TimeSpan now)
    {
        // Measurements and maintenance run all the time, and compete with nobody.
        if (caller is { Class: IoClass.Client or IoClass.Background, Uid: null })
            return;

        if (caller.Class == IoClass.Client)
            _clientsActiveUntil = now + ActivityWindow;
        if (caller != _lastCaller.Caller)
            _contendedUntil = _lastCaller.ActiveUntil;
        _lastCaller = (caller, now + ActivityWindow);
    }
}
