using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>When the snapshots that hold the files of a home or team will have expired, in Unix seconds.</summary>
/// <param name="First">When the first of the space returns, or null if none does by itself.</param>
/// <param name="Complete">When the excess is gone, or null if snapshots that do not expire hold some of it.</param>
internal sealed record HistoryRelease(long? First, long? Complete)
{
    private const long Never = long.MaxValue;

    public static string SpanOf(ulong firstEpoch, ulong lastEpoch) =>
        string.Create(CultureInfo.InvariantCulture, $"{firstEpoch}-{lastEpoch}");

    /// <summary>Returns when all of today's snapshots will have expired, or null if some do not expire.</summary>
    public static long? OfAll(TreeSnapshotSettings tree, long now) =>
        ExpiriesOf(tree, now).Select(one => one.Time).Append(now).Max() is not Never and var time ? time : null;

    /// <summary>Forecasts the release of an excess. A file without a span counts as part of every snapshot.</summary>
    /// <param name="excess">Physical bytes.</param>
    public static HistoryRelease Of(TreeSnapshotSettings tree, HeldHistory? held, ulong excess, long now)
    {
        var expiries = ExpiriesOf(tree, now);
        var parts = (held?.Spans?.AsEnumerable() ?? [])
            .Select(span => (Time: ExpiryOf(span.Key), Bytes: span.Value))
            .Append((Time: ExpiryOf(SpanOf(0, ulong.MaxValue)), Bytes: excess))
            .OrderBy(part => part.Time)
            .ToList();
        var complete = Never;
        foreach (var (time, bytes) in parts.TakeWhile(_ => excess > 0))
            (complete, excess) = (time, excess - Math.Min(excess, bytes));
        return new(parts[0].Time == Never ? null : parts[0].Time, complete == Never ? null : complete);

        long ExpiryOf(string span)
        {
            var ends = span.Split('-').Select(text => ulong.Parse(text, CultureInfo.InvariantCulture)).ToList();
            return expiries
                .Where(one => one.Epoch >= ends[0] && one.Epoch <= ends[1])
                .Select(one => one.Time)
                .Append(now)
                .Max();
        }
    }

    public string Describe() =>
        (First, Complete) switch
        {
            (null, _) => "the snapshots that hold this space do not expire by themselves",
            ({ } first, null) => $"expiring snapshots return some space by {UtcTime.Format(first)}, "
                + "but those that hold the rest do not expire by themselves",
            ({ } first, { } complete) when first < complete => "expiring snapshots return some space by "
                + $"{UtcTime.Format(first)}, and all of it by {UtcTime.Format(complete)}",
            (_, { } complete) => $"expiring snapshots return this space by {UtcTime.Format(complete)}",
        };

    private static List<(ulong Epoch, long Time)> ExpiriesOf(TreeSnapshotSettings tree, long now) =>
        [
            .. tree.Snapshots.Select(one =>
                (
                    one.Epoch,
                    (tree.PausedAt == 0 ? tree.Schedule.ForecastExpiry(one, tree.Snapshots, now) : null) ?? Never
                )
            ),
        ];
}
