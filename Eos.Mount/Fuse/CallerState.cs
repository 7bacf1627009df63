using System.Globalization;

namespace Eos.Mount;

/// <summary>Finds out from <c>/proc</c> how old the thread behind a request is, and if it is being killed.</summary>
internal static class CallerState
{
    private const ulong KillSignal = 1 << 8;

    /// <summary>The kernel's <c>PF_EXITING</c>.</summary>
    private const ulong ExitingFlag = 4;

    /// <summary>The kernel's <c>PF_KTHREAD</c>.</summary>
    private const ulong KernelThreadFlag = 0x200000;

    /// <summary>The bits of an exit status that hold the fatal signal.</summary>
    private const ulong SignalBits = 0x7f;

    /// <summary>The positions of fields in <c>stat</c>, counted from the one after the program's name.</summary>
    private const int FlagsField = 6,
        StartTimeField = 19,
        ExitStatusField = 49;

    /// <summary>The unit of times in <c>stat</c>, and the resolution of <c>/proc/uptime</c>.</summary>
    private static readonly TimeSpan ClockTick = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// Returns an upper bound of a thread's age, or null if the thread is not visible. It is zero for the threads of
    /// the kernel's NFS server, which resolve no paths and do not retry.
    /// </summary>
    public static TimeSpan? AgeOf(uint thread)
    {
        var fields = ReadStat(thread);
        if (fields.Length <= StartTimeField)
            return null;
        if ((Parse(fields[FlagsField]) & KernelThreadFlag) != 0)
            return TimeSpan.Zero;

        var uptime = Parse(Read("uptime").Split(' ')[0].Replace(".", "", StringComparison.Ordinal));
        var startedAt = Parse(fields[StartTimeField]);
        return uptime >= startedAt ? ClockTick * (uptime - startedAt + 1) : null;
    }

    /// <summary>Checks for a pending fatal signal. A FUSE interrupt does not identify the signal.</summary>
    public static bool HasFatalSignal(uint thread) =>
        Read($"{thread}/status")
            .Split('\n')
            .Any(line =>
                line.Split(":\t") is ["SigPnd", var mask]
                && (ulong.Parse(mask, NumberStyles.HexNumber, CultureInfo.InvariantCulture) & KillSignal) != 0
            );

    /// <summary>
    /// Checks whether a signal has ended the process, which is now closing its files. Only the exit status tells that
    /// from a normal exit, because the kernel ends the other threads of any exiting process with SIGKILL.
    /// </summary>
    public static bool IsExitingBySignal(uint thread)
    {
        var fields = ReadStat(thread);
        return fields.Length > ExitStatusField
            && (Parse(fields[FlagsField]) & ExitingFlag) != 0
            && (Parse(fields[ExitStatusField]) & SignalBits) != 0;
    }

    private static string[] ReadStat(uint thread) =>
        Read($"{thread}/stat").Split(')')[^1].Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static ulong Parse(string number) =>
        ulong.TryParse(number, CultureInfo.InvariantCulture, out var value) ? value : 0;

    /// <returns>An empty text if the thread has exited or is not visible.</returns>
    private static string Read(string name)
    {
        try
        {
            return File.ReadAllText($"/proc/{name}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
