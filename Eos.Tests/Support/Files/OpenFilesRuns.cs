using System.Collections.Concurrent;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support.Files;

/// <summary><c>./eos chaos --sim --files</c>: runs the simulations of open files on all processors.</summary>
internal static class OpenFilesRuns
{
    private const int MaxViolations = 20;

    /// <summary>Runs a range of seeds and prints those that fail. For a single seed, prints the whole trace.</summary>
    public static int Execute(ulong first, ulong last, TimeSpan time)
    {
        var end = DateTime.UtcNow + time;
        var shown = 0L;
        var violations = 0;
        var work = new ConcurrentDictionary<string, int>();
        var seeds = RaftScenarios
            .Seeds(first, last)
            .TakeWhile(_ => DateTime.UtcNow < end && violations < MaxViolations);
        Parallel.ForEach(
            Partitioner.Create(seeds, EnumerablePartitionerOptions.NoBuffering),
            new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
            seed =>
            {
                try
                {
                    FillWorld.RunSeed(seed);
                    foreach (var kind in OpenFilesRun.Execute(seed).World.Work)
                        work.AddOrUpdate(kind, 1, (_, count) => count + 1);
                }
                catch (Violation violation)
                {
                    Interlocked.Increment(ref violations);
                    Console.WriteLine(first == last ? violation.Message : violation.Message.Split('\n')[0]);
                }
                Interlocked.Increment(ref shown);
            }
        );
        foreach (var (kind, count) in work.OrderBy(kind => kind.Key, StringComparer.Ordinal))
            Console.WriteLine($"{count, 8} seeds with: {kind}");
        Console.WriteLine(
            $"{shown} seeds done, {(violations == 0 ? "no violation" : $"{violations} with a violation")}"
        );
        return violations == 0 ? 0 : 1;
    }
}
