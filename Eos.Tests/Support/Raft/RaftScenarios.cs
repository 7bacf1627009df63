using System.Collections.Concurrent;

namespace Eos.Tests.Support.Raft;

/// <summary>A failed simulation and its exception.</summary>
internal sealed record Failure(RaftScenario Scenario, Exception Error)
{
    public override string ToString() =>
        $"{(Error is Violation ? "violation" : "broken")}: seed {Scenario.Seed} ({Scenario.Profile}, {Scenario.Voters} voters) at {Error.Data["at"]}: {(Error is Violation ? Error.Message : Error)}";
}

/// <summary>Runs simulations in parallel, one per processor.</summary>
internal static class RaftScenarios
{
    /// <summary>Runs one simulation per seed and reports progress. Returns the first failure, or null.</summary>
    public static Failure? Run(
        IEnumerable<ulong> seeds,
        Action<long>? done = null,
        CancellationToken end = default,
        Func<Rules>? rules = null,
        Func<ulong, RaftScenario>? of = null
    )
    {
        var shown = 0L;
        Failure? first = null;
        Parallel.ForEach(
            Partitioner.Create(seeds, EnumerablePartitionerOptions.NoBuffering),
            new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
            (seed, all) =>
            {
                if (end.IsCancellationRequested)
                    all.Stop();
                if (all.IsStopped)
                    return;
                var scenario = (of ?? RaftScenario.Of)(seed);
                try
                {
                    scenario.Run(rules?.Invoke());
                    done?.Invoke(Interlocked.Increment(ref shown));
                }
                catch (Exception e)
                {
                    Interlocked.CompareExchange(ref first, new Failure(scenario, e), null);
                    all.Stop();
                }
            }
        );
        return first;
    }

    public static IEnumerable<ulong> Seeds(ulong first, ulong last = ulong.MaxValue)
    {
        for (var seed = first; seed <= last && seed != 0; seed++)
            yield return seed;
    }
}
