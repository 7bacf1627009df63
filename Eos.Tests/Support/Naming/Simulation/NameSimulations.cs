namespace Eos.Tests.Support.Naming;

/// <summary>Implements <c>./eos chaos --sim --names</c>.</summary>
internal static class NameSimulations
{
    /// <summary>The simulated time in which new rounds and faults begin.</summary>
    public static TimeSpan Duration { get; } = TimeSpan.FromSeconds(20);

    /// <summary>Runs seeds until the last one or until the time is up. A single seed also prints its faults.</summary>
    public static int Execute(ulong first, ulong last, TimeSpan time)
    {
        var began = TimeProvider.System.GetTimestamp();
        var failed = 0;
        for (var seed = first; seed <= last && TimeProvider.System.GetElapsedTime(began) < time; seed++)
        {
            var report = SimulatedSite.Run(seed, Duration, first == last ? Console.WriteLine : _ => { });
            Console.WriteLine($"{report} (seed {seed})");
            failed += report.HasPassed ? 0 : 1;
        }

        Console.WriteLine(
            failed == 0 ? "every call has acted on the right file" : $"FAULT: {failed} seeds have failed"
        );
        return failed == 0 ? 0 : 1;
    }
}
