namespace Eos.Kernel;

/// <summary>The wall clock beside the boot clock, which never jumps. Times are seconds since 1970.</summary>
/// <param name="BootId">Changes when the machine restarts.</param>
/// <param name="BootTime">When the machine started, by the wall clock. It changes only when that clock is set.</param>
internal readonly record struct ClockReading(string BootId, long BootTime, long Time)
{
    private const string BootIdFile = "/proc/sys/kernel/random/boot_id";

    /// <summary>Without an id from the kernel, each process counts as a restart of the machine.</summary>
    private static readonly string ThisBoot = File.Exists(BootIdFile)
        ? File.ReadAllText(BootIdFile).Trim()
        : Guid.NewGuid().ToString();

    public static ClockReading At(Instant now) =>
        new(ThisBoot, (long)(now - BootClock.Instance.Now).TotalSeconds, now.Seconds);
}
