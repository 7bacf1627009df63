using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>
/// One node's I/O counters over time: per second for five minutes, per minute for an hour, per 15 minutes for a day,
/// and in total.
/// </summary>
internal sealed class IoLedger
{
    /// <summary>The max key count, as clients choose app names. The rest count as <see cref="Other"/>.</summary>
    private const int MaxKeys = 20_000;
    private const string Other = "other";

    private readonly Scale[] _scales = [new(1, 300), new(60, 3600), new(900, 86_400)];
    private readonly Dictionary<TrafficKey, IoCounts> _totals = [];

    public IReadOnlyDictionary<TrafficKey, IoCounts> Totals => _totals;

    public void Add(IEnumerable<TrafficKey> keys, in IoCounts counts, Instant now)
    {
        foreach (var given in keys)
        {
            var key = _totals.Count < MaxKeys || _totals.ContainsKey(given) ? given : given with { Name = Other };
            AddToTotal(key, counts);
            foreach (var scale in _scales)
                CollectionsMarshal.GetValueRefOrAddDefault(scale.BinAt(now.Seconds), key, out _).Add(counts);
        }
    }

    public void AddToTotal(TrafficKey key, in IoCounts counts) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_totals, key, out _).Add(counts);

    /// <summary>Sums one key kind over a window of <c>seconds</c> that ended <c>ago</c> seconds ago.</summary>
    public Dictionary<string, IoCounts> Sum(string kind, Instant now, long seconds, long ago = 0)
    {
        var scale = _scales.FirstOrDefault(scale => scale.Length >= seconds + ago) ?? _scales[^1];
        var (first, last) = (now.Seconds - ago - seconds + 1, now.Seconds - ago);
        var sums = new Dictionary<string, IoCounts>();
        foreach (var (_, bin) in scale.Bins.Where(bin => bin.Start + scale.Step > first && bin.Start <= last))
        foreach (var (key, counts) in bin.Where(pair => pair.Key.Kind == kind))
            CollectionsMarshal.GetValueRefOrAddDefault(sums, key.Name, out _).Add(counts);
        return sums;
    }

    /// <param name="Step">The bin width, in seconds.</param>
    /// <param name="Length">The retention, in seconds.</param>
    private sealed record Scale(int Step, int Length)
    {
        private Dictionary<TrafficKey, IoCounts>? _newest;
        private long _newestStart;

        public Queue<(long Start, Dictionary<TrafficKey, IoCounts> Counts)> Bins { get; } = new();

        /// <summary>Returns the bin for a time, or the newest bin if the clock was set back.</summary>
        public Dictionary<TrafficKey, IoCounts> BinAt(long second)
        {
            if (_newest is not null && second < _newestStart + Step)
                return _newest;
            while (Bins.TryPeek(out var oldest) && oldest.Start + Step + Length < second)
                Bins.Dequeue();
            Bins.Enqueue((_newestStart = second - (second % Step), _newest = []));
            return _newest;
        }
    }
}
