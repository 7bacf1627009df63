using System.Globalization;

namespace Eos.Mount;

/// <summary>Finds out from <c>/proc</c> whether the thread that has made a request is being killed.</summary>
internal static class CallerState
{
    private const ulong KillSignal = 1 << 8;

    /// <summary>The kernel's <c>PF_EXITING</c>.</summary>
    private const ulong ExitingFlag = 4;

    /// <summary>The bits of an exit status that hold the fatal signal.</summary>
    private const ulong SignalBits = 0x7f;

    /// <summary>The positions of fields in <c>stat</c>, counted from the one after the program's name.</summary>
    private const int FlagsField = 6,
        ExitStatusField = 49;

    /// <summary>Checks for a pending fatal signal. A FUSE interrupt does not identify the signal.</summary>
    public static bool HasFatalSignal(uint thread) =>
        Read(thread, "status")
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
        var fields = Read(thread, "stat").Split(')')[^1].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length > ExitStatusField
            && (Parse(fields[FlagsField]) & ExitingFlag) != 0
            && (Parse(fields[ExitStatusField]) & SignalBits) != 0;
    }

    private static ulong Parse(string number) =>
        ulong.TryParse(number, CultureInfo.InvariantCulture, out var value) ? value : 0;

    /// <returns>An empty text if the thread has exited or is not visible.</returns>
    private static string Read(uint thread, string name)
    {
        try
        {
            return File.ReadAllText($"/proc/{thread}/{name}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
