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
        ("kv-reader", "reading"),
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

    /// <summary>Returns the voluntary context switches and the CPU nanoseconds of each thread so far.</summary>
    public static Dictionary<string, (long WakeUps, long CpuTime)> Read(IEnumerable<ServerProcess> servers)
    {
        var threads = new Dictionary<string, (long, long)>();
        foreach (var thread in servers.SelectMany(server => Directory.GetDirectories($"/proc/{server.Id}/task")))
        {
            try
            {
                var switches = File.ReadLines(Path.Combine(thread, "status"))
                    .First(line => line.StartsWith("voluntary_ctxt_switches:", StringComparison.Ordinal))
                    .Split(':')[1];
                var cpuTime = File.ReadAllText(Path.Combine(thread, "schedstat")).Split(' ')[0];
                threads[thread] = (
                    long.Parse(switches, CultureInfo.InvariantCulture),
                    long.Parse(cpuTime, CultureInfo.InvariantCulture)
                );
            }
            catch (IOException)
            {
                // The thread has ended.
            }
        }

        return threads;
    }
}
