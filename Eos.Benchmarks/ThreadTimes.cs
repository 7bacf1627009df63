using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>
/// Splits the CPU time of a process into components by thread name, using Linux's schedstat (in nanoseconds). The
/// remainder, which is everything on other systems, is attributed to the thread pool: protocols, actors, links, garbage
/// collection and JIT compilation. Pool threads are short-lived, so their times cannot be summed directly.
/// </summary>
internal static class ThreadTimes
{
    private const string Pool = "pool";

    private static readonly (string Thread, string Part)[] NamedThreads =
    [
        (".NET Sockets", "sockets"),
        ("raft-log", "log"),
        ("kv-engine", "applying"),
        ("state-writer", "state"),
    ];

    /// <summary>The component names, in display order.</summary>
    public static IReadOnlyList<string> Components { get; } = [Pool, .. NamedThreads.Select(k => k.Part)];

    /// <summary>Returns the CPU time used so far by each component, in microseconds.</summary>
    /// <param name="spent">The total CPU time of the process.</param>
    public static IReadOnlyDictionary<string, double> Of(int process, TimeSpan spent)
    {
        var times = Components.ToDictionary(p => p, _ => 0.0);
        var tasks = $"/proc/{process}/task";
        foreach (var task in Directory.Exists(tasks) ? Directory.GetDirectories(tasks) : [])
        {
            try
            {
                var name = File.ReadAllText(Path.Combine(task, "comm")).Trim();
                if (NamedThreads.FirstOrDefault(k => k.Thread == name).Part is not { } part)
                    continue;
                times[part] +=
                    double.Parse(
                        File.ReadAllText(Path.Combine(task, "schedstat")).Split(' ')[0],
                        CultureInfo.InvariantCulture
                    ) / 1000;
            }
            catch (IOException)
            {
                // The thread has exited.
            }
        }
        times[Pool] = spent.TotalMicroseconds - times.Values.Sum();
        return times;
    }
}
