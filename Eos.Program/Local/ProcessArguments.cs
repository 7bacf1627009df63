using System.Diagnostics;
using System.Globalization;

namespace Eos.Program;

/// <summary>Reads the command line of another process on Linux.</summary>
internal static class ProcessArguments
{
    private const uint KernelThread = 0x0020_0000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the arguments, or an empty array if the process has exited. Linux also reports none during <c>exec</c>
    /// and while the last threads exit and still hold files and ports, so this method waits in both cases.
    /// </summary>
    public static string[] Of(int pid)
    {
        for (var watch = Stopwatch.StartNew(); ; Thread.Sleep(1))
        {
            if (TextFile.Read($"/proc/{pid}/cmdline") is { } text)
                return text.Split('\0');
            if (!IsProgram(pid) || watch.Elapsed > Timeout)
                return [];
        }
    }

    private static bool IsProgram(int pid) =>
        TextFile.Read($"/proc/{pid}/stat")?.Split(") ")[^1].Split(' ') is { Length: > 17 } fields
        && (State: fields[0], Threads: fields[17]) is not ("Z" or "X", "1")
        && (uint.Parse(fields[6], CultureInfo.InvariantCulture) & KernelThread) == 0;
}
