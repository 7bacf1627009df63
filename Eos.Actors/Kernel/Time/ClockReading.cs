namespace Eos.Kernel;

/// <summary>A wall clock reading paired with the monotonic boot clock. Times are Unix seconds.</summary>
/// <param name="BootId">An id that changes when the machine restarts.</param>
/// <param name="BootTime">The wall clock time of the boot. It changes only when the clock is set.</param>
internal readonly record struct ClockReading(string BootId, long BootTime, long Time)
{
    private const string BootIdFile = "/proc/sys/kernel/random/boot_id";

    /// <summary>The kernel's boot id. If there is none, each process start counts as a reboot.</summary>
    private static readonly string ThisBoot = File.Exists(BootIdFile)
        ? File.ReadAllText(BootIdFile).Trim()
        : Guid.NewGuid().ToString();

    public static ClockReading At(Instant now) =>
        new(ThisBoot, (long)(now - BootClock.Instance.Now).TotalSeconds, now.Seconds);
}
