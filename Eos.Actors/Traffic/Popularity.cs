using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>Counts the reads and bytes read below each directory on one node, over the last days.</summary>
internal sealed class Popularity
{
    public const int Days = 7;

    /// <summary>The max number of directories per day. At the limit, the less read half is dropped.</summary>
    private const int MaxDirectories = 50_000;
    private const int SecondsOfDay = 86_400;

    private readonly SortedDictionary<long, Dictionary<string, (long Reads, long Bytes)>> _days = [];

    public void Add(string path, long bytes, Instant now)
    {
        var day = now.Seconds / SecondsOfDay;
        if (!_days.TryGetValue(day, out var counts))
        {
            foreach (var old in _days.Keys.Where(old => old <= day - Days).ToList())
                _days.Remove(old);
            _days[day] = counts = [];
        }
        if (counts.Count >= MaxDirectories)
            _days[day] = counts = counts.OrderByDescending(c => c.Value).Take(MaxDirectories / 2).ToDictionary();
        for (var end = path.IndexOf('/'); end >= 0; end = path.IndexOf('/', end + 1))
        {
            ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(counts, path[..(end + 1)], out _);
            count = (count.Reads + 1, count.Bytes + bytes);
        }
    }

    /// <param name="days">The number of UTC days to include, counting today.</param>
    public IEnumerable<(string Directory, long Reads, long Bytes)> Of(int days, Instant now) =>
        _days
            .Where(day => day.Key > (now.Seconds / SecondsOfDay) - days)
            .SelectMany(day => day.Value)
            .GroupBy(count => count.Key, count => count.Value)
            .Select(all => (all.Key, all.Sum(count => count.Reads), all.Sum(count => count.Bytes)));
}
