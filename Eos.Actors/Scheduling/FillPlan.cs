namespace Eos.Scheduling;

/// <summary>The usage and capacity of a filesystem, group or geotag, in bytes.</summary>
internal sealed record FillLevel(string Name, double Used, double Capacity)
{
    public bool AcceptsData { get; init; } = true;

    public double Filled => Used / Capacity;
}

/// <summary>
/// Plans moves between fill levels until all are between a low and a high mark. Planned moves are counted at once,
/// without waiting for reports. No move crosses the opposite mark, so balancing terminates.
/// </summary>
internal sealed class FillPlan
{
    /// <summary>The factor that puts the marks just inside the threshold, so the result stays within it.</summary>
    private const double Margin = 0.98;

    private readonly Dictionary<string, FillLevel> _levels;
    private readonly double _sourceAbove;
    private readonly double _targetBelow;

    /// <summary>The bytes that underfull levels need beyond the excess of the overfull ones.</summary>
    private double _deficit;

    /// <param name="middle">The fill that splits in-range levels into sources and targets; null for neither.</param>
    public FillPlan(IReadOnlyCollection<FillLevel> levels, double low, double high, double? middle)
    {
        _levels = levels.ToDictionary(level => level.Name);
        _sourceAbove = middle ?? high;
        _targetBelow = middle ?? low;
        Low = low;
        High = high;
        _deficit =
            Under.Where(level => level.AcceptsData).Sum(level => (low - level.Filled) * level.Capacity)
            - Over.Sum(level => (level.Filled - high) * level.Capacity);
    }

    public double Low { get; }

    public double High { get; }

    public IReadOnlyCollection<FillLevel> Levels => _levels.Values;

    public IEnumerable<FillLevel> Over => Levels.Where(level => level.Filled > High);

    public IEnumerable<FillLevel> Under => Levels.Where(level => level.Filled < Low);

    /// <summary>Creates a plan with marks at these distances from the mean; 0.05 is five percentage points.</summary>
    public static FillPlan Around(IReadOnlyCollection<FillLevel> levels, double below, double above)
    {
        var mean = levels.Select(level => level.Filled).DefaultIfEmpty().Average();
        var isWithin = levels.All(level => level.Filled >= mean - below && level.Filled <= mean + above);
        var margin = isWithin ? 1 : Margin;
        return new FillPlan(levels, mean - (below * margin), mean + (above * margin), mean);
    }

    public bool IsSource(string name) =>
        _levels.TryGetValue(name, out var level)
        && (level.Filled > High || (_deficit > 0 && level.Filled > _sourceAbove));

    /// <summary>Reserves a move to the emptiest level that can accept it.</summary>
    /// <returns>The name of that level, or null if there is none.</returns>
    public string? Reserve(string from, double bytes, Func<string, bool> allows)
    {
        if (bytes <= 0 || !IsSource(from))
            return null;

        var source = _levels[from];
        if ((source.Used - bytes) / source.Capacity < Low)
            return null;

        var below = source.Filled > High ? _targetBelow : Low;
        var target = Levels
            .Where(level => level.AcceptsData && level.Filled < below && (level.Used + bytes) / level.Capacity <= High)
            .OrderBy(level => level.Filled)
            .FirstOrDefault(level => allows(level.Name));
        if (target is null)
            return null;

        if (source.Filled <= High)
            _deficit -= bytes;
        Move(from, target.Name, bytes);
        return target.Name;
    }

    /// <summary>Cancels the reservation of a move that did not happen.</summary>
    public void Cancel(string from, string to, double bytes)
    {
        Move(to, from, bytes);
        if (_levels[from].Filled <= High)
            _deficit += bytes;
    }

    private void Move(string from, string to, double bytes)
    {
        _levels[from] = _levels[from] with { Used = _levels[from].Used - bytes };
        _levels[to] = _levels[to] with { Used = _levels[to].Used + bytes };
    }
}
