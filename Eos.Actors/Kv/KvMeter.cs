using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Eos.Kv;

/// <summary>The meter <c>Eos.Qdb</c>: the load on the threads of a metadata store member.</summary>
internal static class KvMeter
{
    private static readonly Meter Meter = new("Eos.Qdb");

    private static readonly Counter<double> Applying = Meter.CreateCounter<double>(
        "eos_qdb_apply_seconds",
        description: "Time that the thread which applies the log was busy"
    );

    private static readonly Counter<double> Reading = Meter.CreateCounter<double>(
        "eos_qdb_read_seconds",
        description: "Time that the reading threads were busy"
    );

    private static readonly Counter<long> Reads = Meter.CreateCounter<long>(
        "eos_qdb_reads",
        description: "Queries that the reading threads have run"
    );

    /// <param name="start">The <see cref="Stopwatch"/> timestamp at which the round began.</param>
    public static void CountRound(long start) => Applying.Add(Stopwatch.GetElapsedTime(start).TotalSeconds);

    /// <param name="start">The <see cref="Stopwatch"/> timestamp at which the query began.</param>
    public static void CountRead(long start)
    {
        Reading.Add(Stopwatch.GetElapsedTime(start).TotalSeconds);
        Reads.Add(1);
    }
}
