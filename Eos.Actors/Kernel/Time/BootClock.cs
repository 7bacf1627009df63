using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Eos.Kernel;

/// <summary>
/// A monotonic clock that counts from boot and includes suspended time (CLOCK_BOOTTIME). Use it for leases and
/// timeouts; its values are not dates.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class BootClock : IClock
{
    public static readonly BootClock Instance = new();

    private const int BootTime = 7;

    public Instant Now =>
        Ambient.SimulatedTime is null && OperatingSystem.IsLinux() && ReadClock(BootTime, out var time) == 0
            ? new Instant(time.Seconds * 1_000_000_000 + time.Nanoseconds)
            : Instant.Epoch + Ambient.Time.GetElapsedTime(0);

    private struct Time
    {
        public long Seconds;
        public long Nanoseconds;
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, out Time time);
}
