using System.Collections.Concurrent;

namespace Eos.Tests.Support;

/// <summary>
/// Counts the nodes that the smoke tests start. Scans the process table, so it also finds nodes started by scripts and
/// <c>eos up</c>.
/// </summary>
internal static class GateNodes
{
    /// <summary>An environment variable that all processes started by this run inherit.</summary>
    private const string RunVariable = "EOS_TEST_RUN";

    /// <summary>The polling interval, which is shorter than a node's startup time.</summary>
    private static readonly TimeSpan ScanInterval = TimeSpan.FromMilliseconds(500);

    private static readonly ConcurrentDictionary<string, bool> Found = new();

    public static int Count => Found.Count;

    public static async Task<T> CountDuringAsync<T>(Func<Task<T>> run)
    {
        Environment.SetEnvironmentVariable(RunVariable, $"{Environment.ProcessId}");
        using var timer = new PeriodicTimer(ScanInterval);
        var running = run();
        while (await Task.WhenAny(running, timer.WaitForNextTickAsync().AsTask()) != running)
        {
            foreach (var process in Directory.EnumerateDirectories("/proc").Where(IsOwnNode))
                Found[process] = true;
        }
        return await running;
    }

    private static bool IsOwnNode(string process)
    {
        try
        {
            var arguments = File.ReadAllText($"{process}/cmdline").Split('\0').Select(Path.GetFileName).ToList();
            var program = arguments.FindIndex(name => name is "Eos.Host" or "Eos.Host.dll" or "eos" or "eos.dll");
            return program >= 0
                && (arguments[program] is "Eos.Host" or "Eos.Host.dll" || arguments[program + 1] == "server")
                && File.ReadAllText($"{process}/environ")
                    .Split('\0')
                    .Contains($"{RunVariable}={Environment.ProcessId}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // The process has exited or belongs to another user.
        }
    }
}
