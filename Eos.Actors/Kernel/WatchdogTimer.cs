using System.Runtime.InteropServices;

namespace Eos.Kernel;

/// <summary>
/// A one-shot timer for deadlines that are almost always met. On Linux it is a timerfd, which is started and stopped
/// without waking a thread. Other systems use a <see cref="Timer"/>, which wakes threads even if it is stopped.
/// </summary>
/// <remarks>The callback runs on the thread pool. The timer lasts as long as the process.</remarks>
internal sealed partial class WatchdogTimer
{
    private const int MonotonicClock = 1;
    private const int CloseOnExec = 0x80000;
    private const int Interrupted = 4;

    private readonly Action _elapsed;
    private readonly int _descriptor = OperatingSystem.IsLinux() ? Create(MonotonicClock, CloseOnExec) : -1;
    private readonly Timer? _fallback;

    public WatchdogTimer(Action elapsed)
    {
        _elapsed = elapsed;
        if (_descriptor < 0)
            _fallback = new Timer(_ => elapsed());
        else
            new Thread(Run) { IsBackground = true, Name = "watchdog" }.UnsafeStart();
    }

    /// <param name="delay">A positive time, or <see cref="Timeout.InfiniteTimeSpan"/> to stop the timer.</param>
    public void Change(TimeSpan delay)
    {
        if (_fallback is not null)
        {
            _fallback.Change(delay, Timeout.InfiniteTimeSpan);
            return;
        }

        // A time of zero stops a timerfd.
        var (seconds, ticks) = Math.DivRem(Math.Max(0, delay.Ticks), TimeSpan.TicksPerSecond);
        var setting = new TimerSpec(0, 0, (nint)seconds, (nint)(ticks * TimeSpan.NanosecondsPerTick));
        if (SetTime(_descriptor, 0, in setting, 0) != 0)
            throw new IOException($"timerfd_settime failed: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    private void Run()
    {
        while (true)
        {
            if (Read(_descriptor, out _, sizeof(ulong)) > 0)
                ThreadPool.UnsafeQueueUserWorkItem(static elapsed => elapsed(), _elapsed, preferLocal: false);
            else if (Marshal.GetLastPInvokeError() != Interrupted)
                throw new IOException($"reading a timerfd failed: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [LibraryImport("libc", EntryPoint = "timerfd_create")]
    private static partial int Create(int clock, int flags);

    [LibraryImport("libc", EntryPoint = "timerfd_settime", SetLastError = true)]
    private static partial int SetTime(int descriptor, int flags, in TimerSpec setting, nint previous);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint Read(int descriptor, out ulong expirations, nuint length);

    /// <summary>Linux's struct itimerspec.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimerSpec(
        nint PeriodSeconds,
        nint PeriodNanoseconds,
        nint Seconds,
        nint Nanoseconds
    );
}
