using System.Runtime;
using System.Runtime.InteropServices;

namespace Eos.Host;

/// <summary>
/// Selects the server garbage collector for a node on a large machine. The runtime chooses its collector before the
/// program starts, and commands and mounts are the same program, so the process replaces itself with a new setting.
/// </summary>
/// <remarks>
/// The number of heaps is left to the runtime, which adapts it to the load and stays within the memory limit.
/// </remarks>
internal static partial class ServerCollector
{
    private const string Variable = "DOTNET_gcServer";
    private const int MinCores = 16;

    /// <summary>Call it before the process reads or changes anything. It returns if the collector stays.</summary>
    public static void Select()
    {
        var setting = Environment.GetEnvironmentVariable(Variable)
            ?? Environment.GetEnvironmentVariable("COMPlus_gcServer");
        if (GCSettings.IsServerGC)
            Environment.SetEnvironmentVariable(Variable, null); // Programs that the node starts must not inherit it.
        else if (OperatingSystem.IsLinux() && IsWanted(Environment.ProcessorCount, setting))
            Restart();
    }

    /// <param name="cores">The cores that the process may use.</param>
    /// <param name="setting">The administrator's choice of collector, or null if there is none.</param>
    public static bool IsWanted(int cores, string? setting) => cores >= MinCores && setting is null;

    private static void Restart()
    {
        var arguments = File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1];
        if (Environment.ProcessPath is not { } program || SetVariable(Variable, "1", overwrite: 1) != 0)
            return;

        _ = Execute(program, [.. arguments, null]);
        Console.Error.WriteLine(
            $"warning: the server garbage collector can't be selected: {Marshal.GetLastPInvokeErrorMessage()}"
        );
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, string?[] arguments);
}
