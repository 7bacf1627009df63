using System.Diagnostics;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The run of `ns check` that has stored a position.</summary>
/// <param name="Until">Seconds since 1970. If it still runs, it stores another position before.</param>
internal sealed record CheckRun(Guid Id, string Host, int Pid, long Until)
{
    public static CheckRun OfThisProcess(Guid id, Instant until) =>
        new(id, Environment.MachineName, Environment.ProcessId, until.Seconds);

    /// <summary>On its own machine, a check that was killed is known at once.</summary>
    public bool IsRunning(Instant now) => now.Seconds <= Until && (Host != Environment.MachineName || HasProcess());

    private bool HasProcess()
    {
        try
        {
            using var process = Process.GetProcessById(Pid);
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}
