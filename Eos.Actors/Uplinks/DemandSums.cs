using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Traffic.TrafficProtocol;

namespace Eos.Uplinks;

/// <summary>Sums traffic shaping demand, so that a disk-only node gets one total for all other nodes.</summary>
internal sealed class DemandSums
{
    private readonly Dictionary<string, (Instant At, ImmutableArray<Row> Rows)> _nodes = [];
    private readonly Dictionary<(string Kind, string Name, string Direction), long> _sums = [];

    public void Update(Demand demand, Instant now)
    {
        Remove(demand.Node);
        _nodes[demand.Node] = (now, demand.Rows);
        Add(demand.Rows, 1);
    }

    public void RemoveExpired(Instant now)
    {
        foreach (var silent in _nodes.Where(node => now - node.Value.At > DemandLifetime).ToList())
            Remove(silent.Key);
    }

    public ImmutableArray<Row> Without(string node)
    {
        if (_sums.Count == 0)
            return [];
        var own = _nodes.TryGetValue(node, out var known) ? known.Rows : [];
        Add(own, -1);
        ImmutableArray<Row> others =
        [
            .. _sums.Select(sum => new Row([sum.Key.Kind, sum.Key.Name, sum.Key.Direction], [(ulong)sum.Value])),
        ];
        Add(own, 1);
        return others;
    }

    private void Remove(string node)
    {
        if (_nodes.Remove(node, out var known))
            Add(known.Rows, -1);
    }

    private void Add(ImmutableArray<Row> rows, int sign)
    {
        foreach (var row in rows)
        {
            var flow = (row.Keys[0], row.Keys[1], row.Keys[2]);
            _sums[flow] = _sums.GetValueOrDefault(flow) + (sign * (long)row.Values[0]);
            if (_sums[flow] == 0)
                _sums.Remove(flow);
        }
    }
}
