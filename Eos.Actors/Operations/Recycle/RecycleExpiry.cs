using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>The days that a dated directory of the bin covers.</summary>
internal readonly record struct BinPeriod(DateOnly First, DateOnly Last)
{
    /// <summary>Returns null for a whole bin, and for names that are not a date.</summary>
    /// <param name="way">The bin, year, month, day and index, of which trailing parts may be omitted.</param>
    public static BinPeriod? Of(ImmutableArray<string> way)
    {
        var (month, day) = (way.ElementAtOrDefault(2) ?? "01", way.ElementAtOrDefault(3) ?? "01");
        if (way.Length < 2 || RecycleNames.DayOf(way[1], month, day) is not { } first)
            return null;

        return way.Length switch
        {
            2 => new(first, new(first.Year, 12, 31)),
            3 => new(first, new(first.Year, first.Month, DateTime.DaysInMonth(first.Year, first.Month))),
            _ => new(first, first),
        };
    }

    public static DateOnly DayOf(Instant time) => DateOnly.FromDateTime(time.ToDateTimeOffset().UtcDateTime);
}

/// <summary>
/// Purges the items that were deleted before a time. Of the later days it enters only those since its last run, to
/// remove the directories that users have emptied on the same day.
/// </summary>
internal sealed class RecycleExpiry(
    RecyclePolicy policy,
    Instant oldest,
    OperationFacts facts,
    IOperationContext context
) : RecyclePurge(_ => true, [], item => IsExpired(item, oldest), facts, context)
{
    private readonly DateOnly _lastExpired = BinPeriod.DayOf(oldest);
    private readonly DateOnly _today = BinPeriod.DayOf(facts.Now);

    protected override bool Enters(ImmutableArray<string> way) =>
        BinPeriod.Of(way) is not { } period
        || period.First <= _lastExpired
        || (period.First < _today && _today.DayNumber - period.Last.DayNumber <= policy.CollectInterval.Days + 2);

    protected override Task VisitAsync(RecycleFolder folder) =>
        folder.Day <= _lastExpired ? base.VisitAsync(folder) : Task.CompletedTask;

    private static bool IsExpired(RecycleItem item, Instant oldest) =>
        item.Folder.Day < BinPeriod.DayOf(oldest) || item.Deleted < oldest.Seconds;
}
