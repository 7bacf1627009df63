using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>
/// One pass that adds up a tree's preserved files, and then charges the homes and teams. It runs in short steps, and a
/// step that fails can be repeated. Only format 7, which has no <see cref="HistoryLedger"/>, needs it.
/// </summary>
/// <param name="charged">The holders that may have a charge, or null if any may.</param>
internal sealed class HistoryCensus(HistoryAllowance? allowance, IEnumerable<HistoryHolder>? charged, Instant began)
{
    private const int ChargesPerStep = 32;

    private readonly Dictionary<HistoryHolder, HeldHistory> _held = [];
    private readonly Dictionary<ulong, ulong> _exclusive = [];
    private (int Shard, string After) _cursor = (0, "");
    private Queue<HistoryHolder>? _uncharged;

    public IEnumerable<HistoryHolder> Charged => allowance is null ? [] : _held.Keys;

    /// <returns>The result, or null if more steps are needed.</returns>
    public async Task<HistoryReport?> StepAsync(HistoryMeter meter)
    {
        if (_cursor.Shard < TreeSnapshotIds.StoreDirectories)
        {
            var (files, next) = await meter.MeasureAsync(_cursor.Shard, _cursor.After);
            files.ForEach(Add);
            _cursor = next is null ? (_cursor.Shard + 1, "") : (_cursor.Shard, next);
            return null;
        }

        _uncharged ??= new((charged ?? meter.Quota.Holders).Union(Charged));
        for (var i = 0; i < ChargesPerStep && _uncharged.TryPeek(out var holder); i++)
        {
            var held = await meter.Quota.ChargeAsync(HeldBy(holder), allowance);
            if (held.Files > 0)
                _held[holder] = held;
            _uncharged.Dequeue();
        }
        if (_uncharged.Count > 0)
            return null;

        return new(began.Seconds, HistoryReport.Largest(_held.Values), _exclusive.ToImmutableDictionary());
    }

    private HeldHistory HeldBy(HistoryHolder holder) => _held.GetValueOrDefault(holder) ?? new(holder, 0, 0, 0);

    private void Add(MeasuredFile file)
    {
        var (holder, usage, onlyEpoch) = file;
        var sum = HeldBy(holder);
        _held[holder] = new(holder, sum.Files + 1, sum.Bytes + usage.Logical, sum.Physical + usage.Physical);
        if (onlyEpoch > 0)
            _exclusive[onlyEpoch] = _exclusive.GetValueOrDefault(onlyEpoch) + usage.Logical;
    }
}
