using System.ComponentModel;

namespace Eos.Gateway;

/// <summary>
/// Tracks each user's and group's request rate per command over the last five seconds. Mutable; owned by one gateway,
/// which counts only while limits are set.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RateWatch
{
    private const int Seconds = 5;
    private const int MaxRows = 100_000;
    private readonly Dictionary<(bool IsGroup, uint Id, string Command), (long Second, int[] Counts)> _rows = [];

    /// <summary>Counts a request. Returns the user's and the group's requests per second for the command.</summary>
    public (double User, double Group) Count(uint uid, uint gid, string command, long second)
    {
        if (_rows.Count > MaxRows)
            _rows.Clear();
        return (CountAndGetRate((false, uid, command), second), CountAndGetRate((true, gid, command), second));
    }

    private double CountAndGetRate((bool, uint, string) key, long second)
    {
        var (last, counts) = _rows.TryGetValue(key, out var row) ? row : (second, new int[Seconds]);
        for (var s = Math.Max(last + 1, second - Seconds + 1); s <= second; s++)
            counts[s % Seconds] = 0;
        counts[second % Seconds]++;
        _rows[key] = (second, counts);
        return counts.Sum() / (double)Seconds;
    }
}
