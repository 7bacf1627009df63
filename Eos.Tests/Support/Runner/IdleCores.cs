using System.Diagnostics;
using System.Globalization;

namespace Eos.Tests.Support;

/// <summary>Measures how much processor time the tests leave unused.</summary>
internal sealed class IdleCores
{
    private const string KernelCounters = "/proc/stat";
    private const double TicksPerSecond = 100;

    private Reading _last = Read();

    private readonly record struct Reading(long Timestamp, double MachineIdleSeconds, double OwnSeconds);

    /// <summary>Returns the mean number of idle cores since the last call, or 0 if the system does not tell.</summary>
    public double Measure()
    {
        var before = _last;
        _last = Read();
        var seconds = Stopwatch.GetElapsedTime(before.Timestamp, _last.Timestamp).TotalSeconds;
        var ofMachine = (_last.MachineIdleSeconds - before.MachineIdleSeconds) / seconds;

        // A container may be allowed fewer cores than its machine has idle.
        var ofQuota = Environment.ProcessorCount - (_last.OwnSeconds - before.OwnSeconds) / seconds;
        return Math.Min(ofMachine, ofQuota);
    }

    private static Reading Read() =>
        new(Stopwatch.GetTimestamp(), ReadIdleTicks() / TicksPerSecond, Environment.CpuUsage.TotalTime.TotalSeconds);

    private static long ReadIdleTicks()
    {
        if (!File.Exists(KernelCounters))
            return 0;

        // The fields are: cpu user nice system idle iowait.
        var fields = File.ReadLines(KernelCounters).First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields[4..6].Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture));
    }
}
