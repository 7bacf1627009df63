namespace Eos.Scheduling;

/// <summary>A filesystem, a group or a geotag, and how full it is. Bytes.</summary>
internal sealed record FillLevel(string Name, double Used, double Capacity)
{
    public bool Takes { get; init; } = true;

    public double Filled => Used / Capacity;
}

/// <summary>
/// Which of some levels give bytes and which take them, until all are between two marks. It books the moves that it has
/// granted, so they need not show in reports first. No move crosses the other mark, so balancing ends.
/// </summary>
internal sealed class FillPlan
{
    /// <summary>The marks lie a little inside the threshold, so that the result is below it and stays so.</summary>
    private const double Margin = 0.98;

    private readonly Dictionary<string, FillLevel> _levels;
    private readonly double _givesAbove;
    private readonly double _takesBelow;

    /// <summary>Bytes that the emptiest need beyond what the fullest have to give.</summary>
    private double _wanted;

    /// <param name="middle">Levels between the marks give above it and take below it. Null: they do neither.</param>
    public FillPlan(IReadOnlyCollection<FillLevel> levels, double low, double high, double? middle)
    {
        _levels = levels.ToDictionary(level => level.Name);
        _givesAbove = middle ?? high;
        _takesBelow = middle ?? low;
        Low = low;
        High = high;
        _wanted =
            Under.Where(level => level.Takes).Sum(level => (low - level.Filled) * level.Capacity)
            - Over.Sum(level => (level.Filled - high) * level.Capacity);
    }

    public double Low { get; }

    public double High { get; }

    public IReadOnlyCollection<FillLevel> Levels => _levels.Values;

    public IEnumerable<FillLevel> Over => Levels.Where(level => level.Filled > High);

    public IEnumerable<FillLevel> Under => Levels.Where(level => level.Filled < Low);

    /// <summary>With marks so far from the mean of all levels; 0.05 is five points of fill.</summary>
    public static FillPlan Around(IReadOnlyCollection<FillLevel> levels, double below, double above)
    {
        var mean = levels.Select(level => level.Filled).DefaultIfEmpty().Average();
        var isWithin = levels.All(level => level.Filled >= mean - below && level.Filled <= mean + above);
        var margin = isWithin ? 1 : Margin;
        return new FillPlan(levels, mean - (below * margin), mean + (above * margin), mean);
    }

    public bool Gives(string name) =>
        _levels.TryGetValue(name, out var level)
        && (level.Filled > High || (_wanted > 0 && level.Filled > _givesAbove));

    /// <summary>Books a move to the emptiest level that may take it.</summary>
    /// <returns>The name of that level; null: there is none.</returns>
    public string? Book(string from, double bytes, Func<string, bool> allows)
    {
        if (bytes <= 0 || !Gives(from))
            return null;

        var source = _levels[from];
        if ((source.Used - bytes) / source.Capacity < Low)
            return null;

        var below = source.Filled > High ? _takesBelow : Low;
        var target = Levels
            .Where(level => level.Takes && level.Filled < below && (level.Used + bytes) / level.Capacity <= High)
            .OrderBy(level => level.Filled)
            .FirstOrDefault(level => allows(level.Name));
        if (target is null)
            return null;

        if (source.Filled <= High)
            _wanted -= bytes;
        Move(from, target.Name, bytes);
        return target.Name;
    }

    /// <summary>Takes back a move that has not happened.</summary>
    public void Cancel(string from, string to, double bytes)
    {
        Move(to, from, bytes);
        if (_levels[from].Filled <= High)
            _wanted += bytes;
    }

    private void Move(string from, string to, double bytes)
    {
        _levels[from] = _levels[from] with { Used = _levels[from].Used - bytes };
        _levels[to] = _levels[to] with { Used = _levels[to].Used + bytes };
    }
}
