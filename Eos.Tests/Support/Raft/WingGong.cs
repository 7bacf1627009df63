using System.Collections;

namespace Eos.Tests.Support.Raft;

/// <summary>
/// Wing and Gong's linearizability search with memoization, for one register. It is too slow for many overlapping
/// writes, so it only cross-checks <see cref="Linearizability"/> on short histories.
/// </summary>
internal static class WingGong
{
    public static bool Holds(IReadOnlyList<Call> calls)
    {
        var seen = new HashSet<(string Done, long Value)>();
        return Search(calls, new BitArray(calls.Count), 0, 0, seen);
    }

    private static bool Search(
        IReadOnlyList<Call> calls,
        BitArray done,
        int first,
        long value,
        HashSet<(string, long)> seen
    )
    {
        while (first < calls.Count && done[first])
            first++;
        var earliestEnd = long.MaxValue;
        for (var i = first; i < calls.Count; i++)
            if (!done[i])
                earliestEnd = Math.Min(earliestEnd, calls[i].End);
        if (earliestEnd == long.MaxValue)
            return true;
        for (var i = first; i < calls.Count && calls[i].Start <= earliestEnd; i++)
        {
            // A matching read can always go first: it changes nothing, and no call has to precede it.
            if (done[i] || calls[i].IsWrite || calls[i].Value != value)
                continue;
            done[i] = true;
            if (Search(calls, done, first, value, seen))
                return true;
            done[i] = false;
            return false;
        }
        if (!seen.Add((Key(done, first), value)))
            return false;
        for (var i = first; i < calls.Count && calls[i].Start <= earliestEnd; i++)
        {
            if (done[i] || !calls[i].IsWrite)
                continue;
            done[i] = true;
            if (Search(calls, done, first, calls[i].Value, seen))
                return true;
            done[i] = false;
        }
        return false;
    }

    private static string Key(BitArray done, int first)
    {
        var text = new System.Text.StringBuilder().Append(first).Append(':');
        for (var i = first; i < done.Count; i++)
            text.Append(done[i] ? '1' : '0');
        return text.ToString().TrimEnd('0');
    }
}
