using Eos.Traffic;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Traffic.TrafficProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>io history</c>: the total I/O rates of the last hour, or with <c>day</c> of the last day.
/// </summary>
internal static class IoHistory
{
    public static AdminVerdict Show(AdminFacts f)
    {
        var span = f.Has("day") ? LoadHistory.Day : LoadHistory.Hour;
        var step = LoadHistory.StepOf(span);
        var now = f.Now.Seconds;
        var first = now - (now % step) - span;
        return IoStatistics.QueryNodes(new Ask(Subject.History, Length: (ulong)span), answers =>
        {
            var sums = IoStatistics.Sum(answers);
            return Rows(
                from index in Enumerable.Range(1, span / step)
                let start = first + (index * step)
                let load = sums.TryGetValue($"{start}", out var values) ? Load.FromValues(values) : default
                select RecordOf(start, load, seconds: Math.Min(step, now + 1 - start))
            );
        });
    }

    /// <param name="seconds">The length of the bin; for the last bin, only the elapsed part.</param>
    private static AdminRecord RecordOf(long start, Load load, double seconds) =>
        AdminRecord
            .Empty.Add("time", (ulong)start)
            .Add("read_bps", (ulong)(load.BytesRead / seconds))
            .Add("write_bps", (ulong)(load.BytesWritten / seconds))
            .Add("requests/s", load.Requests / seconds)
            .Add("refused/s", load.Refused / seconds)
            .Add("failed/s", load.Failed / seconds)
            .Add("latency_ms", load.Requests == 0 ? 0 : load.Microseconds / 1000.0 / load.Requests);
}
