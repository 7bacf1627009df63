namespace Eos.Tests.Support.Raft;

/// <summary>
/// An operation on one register. An unanswered write ends at <c>long.MaxValue</c> and may not have taken effect.
/// </summary>
internal readonly record struct Call(bool IsWrite, long Value, long Start, long End);

/// <summary>
/// Checks whether the history of one register is linearizable (Lowe: a history is linearizable if each key's is). Each
/// value is written once and the initial value is 0, so every read maps to one write and no search is needed (Gibbons
/// and Korach, "Testing Shared Memories", theorem 4.4).
/// </summary>
internal static class Linearizability
{
    /// <summary>
    /// The calls for one value. If <see cref="FirstEnd"/> is before <see cref="LastStart"/>, the register holds the
    /// value for that whole interval. Otherwise all calls overlap, and one instant is enough.
    /// </summary>
    private sealed record Zone(long Value, long FirstEnd, long LastStart)
    {
        public bool Lasts => FirstEnd < LastStart;
    }

    public static bool Holds(IReadOnlyList<Call> calls) => Fault(calls) is null;

    /// <summary>Returns a description of the violation, or null if the calls are linearizable.</summary>
    public static string? Fault(IReadOnlyList<Call> calls)
    {
        var zones = new List<Zone>();
        foreach (var cluster in calls.Append(new Call(true, 0, long.MinValue, long.MinValue)).GroupBy(c => c.Value))
        {
            var writes = cluster.Where(c => c.IsWrite).ToList();
            if (writes.Count == 0)
                return $"{cluster.Key} was read and never written";
            if (writes.Count > 1)
                throw new ArgumentException($"{cluster.Key} is written twice: whom did a reader read?");
            if (cluster.Any(c => !c.IsWrite && c.End < writes[0].Start))
                return $"{cluster.Key} was read before it was written";
            // An unanswered write that was never read can be ignored.
            if (writes[0].End == long.MaxValue && cluster.Count() == 1)
                continue;
            zones.Add(new Zone(cluster.Key, cluster.Min(c => c.End), cluster.Max(c => c.Start)));
        }
        var lasting = zones.Where(z => z.Lasts).OrderBy(z => z.FirstEnd).ToList();
        for (var i = 1; i < lasting.Count; i++)
            if (lasting[i].FirstEnd < lasting[i - 1].LastStart)
                return $"{lasting[i - 1].Value} and {lasting[i].Value} were both there at one time";
        foreach (var zone in zones.Where(z => !z.Lasts))
        {
            var around = LastBefore(lasting, zone.LastStart);
            if (around is not null && zone.FirstEnd < around.LastStart)
                return $"{zone.Value} was there while {around.Value} was";
        }
        return null;
    }

    /// <summary>Returns the last of the sorted, disjoint zones that starts before the given time.</summary>
    private static Zone? LastBefore(List<Zone> lasting, long time)
    {
        var low = 0;
        var high = lasting.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (lasting[middle].FirstEnd < time)
                low = middle + 1;
            else
                high = middle;
        }
        return low == 0 ? null : lasting[low - 1];
    }
}
