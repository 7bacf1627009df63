using System.Collections.Concurrent;

namespace Eos.Tests.Support;

/// <summary>
/// Counts the nodes that the gate's tests start. It reads the process table, so it also finds the nodes that scripts
/// and `eos up` start.
/// </summary>
internal static class GateNodes
{
    /// <summary>Every process that this run starts inherits this variable.</summary>
    private const string RunVariable = "EOS_TEST_RUN";

    /// <summary>Shorter than the start of a node.</summary>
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
            return false; // the process has exited, or is another user's
        }
    }
}
