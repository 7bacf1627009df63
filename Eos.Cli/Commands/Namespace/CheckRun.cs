using System.Diagnostics;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>Identifies the run of <c>ns check</c> that saved a position.</summary>
/// <param name="Until">The deadline for the run to save its next position, in Unix seconds.</param>
internal sealed record CheckRun(Guid Id, string Host, int Pid, long Until)
{
    public static CheckRun OfThisProcess(Guid id, Instant until) =>
        new(id, Environment.MachineName, Environment.ProcessId, until.Seconds);

    /// <summary>Checks whether the run is alive. On its own host, a killed process is detected immediately.</summary>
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
