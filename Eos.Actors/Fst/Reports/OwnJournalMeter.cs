using System.Diagnostics.Metrics;

namespace Eos.Fst;

/// <summary>The meter <c>Eos.Fst</c>: filesystems' writes to the local journal, one transaction each.</summary>
internal static class OwnJournalMeter
{
    private static readonly Meter Meter = new("Eos.Fst");

    private static readonly Counter<long> Writes = Meter.CreateCounter<long>(
        "akka.persistence.writes",
        "{write}",
        "Writes that are on disk."
    );

    private static readonly Counter<long> Commits = Meter.CreateCounter<long>(
        "akka.persistence.commits",
        "{commit}",
        "Transactions that are on disk."
    );

    private static readonly Counter<long> Failures = Meter.CreateCounter<long>(
        "akka.persistence.failures",
        "{write}",
        "Writes that failed."
    );

    private static readonly Histogram<double> Durations = Meter.CreateHistogram<double>(
        "akka.persistence.commit.duration",
        "s",
        "Time from a write request to its fsync."
    );

    public static void Stored(TimeSpan took)
    {
        Writes.Add(1);
        Commits.Add(1);
        Durations.Record(took.TotalSeconds);
    }

    public static void Failed() => Failures.Add(1);
}
