using System.Globalization;
using Eos.Api;

namespace Eos.Operations;

/// <summary>
/// Names the entries that a mirror sets aside, <c>KEY.TIME.NUMBER[-SERIES].NAME</c>, and decides how long they stay.
/// The key lets a rename find its entry again. A series holds the successive states of the file at one path.
/// </summary>
internal static class ReplacedNames
{
    public const long KeepSeconds = 7 * TimeSpan.SecondsPerDay;

    /// <summary>The number of a file's latest states that stay besides the first of each day.</summary>
    public const int KeptLatest = 3;

    private const int MaxName = 40;

    /// <param name="series">The path of a file whose states may be thinned out, or null to keep the entry.</param>
    public static string Of(string key, long seconds, ulong number, string name, string? series)
    {
        var kept = string.Concat(EntryRoles.VisibleName(name).EnumerateRunes().Take(MaxName));
        var suffix = series is null ? "" : $"-{MirrorKeys.Digest(series)}";
        return string.Create(CultureInfo.InvariantCulture, $"{key}.{seconds}.{number}{suffix}.{kept}");
    }

    /// <summary>Returns the names that are no longer kept. Names of another form are never returned.</summary>
    public static IEnumerable<string> Expired(IEnumerable<string> names, long now) =>
        names
            .Select(Parse)
            .OfType<Parsed>()
            .Where(entry => entry.Time <= now)
            .GroupBy(entry => entry.Series)
            .SelectMany(series => Expired([.. series.OrderBy(entry => (entry.Time, entry.Number))], now));

    private static IEnumerable<string> Expired(List<Parsed> series, long now) =>
        series
            .Where(
                (entry, index) =>
                    entry.Time < now - KeepSeconds
                    || (
                        entry.Series.Length > 0
                        && index > 0
                        && series[index - 1].Day == entry.Day
                        && index < series.Count - KeptLatest
                    )
            )
            .Select(entry => entry.Name);

    private static Parsed? Parse(string name) =>
        name.Split('.') is [_, var time, var third, ..]
        && long.TryParse(time, CultureInfo.InvariantCulture, out var seconds)
        && third.Split('-') is var parts
        && ulong.TryParse(parts[0], CultureInfo.InvariantCulture, out var number)
            ? new(name, seconds, number, parts is [_, var series] ? series : "")
            : null;

    private sealed record Parsed(string Name, long Time, ulong Number, string Series)
    {
        public long Day => Time / TimeSpan.SecondsPerDay;
    }
}
