using System.Text.Json.Serialization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// How many hours, days, weeks and months keep their first scheduled snapshot. Periods are in UTC, and weeks start on
/// Monday.
/// </summary>
internal sealed record TreeSnapshotSchedule(int Hourly, int Daily, int Weekly, int Monthly)
{
    public static readonly TreeSnapshotSchedule None = new(0, 0, 0, 0);

    /// <summary>The schedule of a new instance.</summary>
    public static readonly TreeSnapshotSchedule Default = new(Hourly: 24, Daily: 30, 0, 0);

    private const long Hour = 3600,
        Day = 24 * Hour;

    /// <summary>How long each scheduled snapshot cannot be removed, in seconds.</summary>
    public long LockSeconds { get; init; }

    /// <summary>The max number of snapshots that the schedule keeps at a time, including the one being added.</summary>
    [JsonIgnore]
    public long Capacity =>
        Periods.Select((period, i) => Math.Max(period.Count, i == 0 ? LockSeconds / period.MinSeconds : 0) + 1).Sum();

    /// <summary>The periods in use, shortest first.</summary>
    private IEnumerable<Period> Periods =>
        new Period[]
        {
            new("hourly", Hourly, Hour, time => time / Hour, index => index * Hour),
            new("daily", Daily, Day, time => time / Day, index => index * Day),
            new("weekly", Weekly, 7 * Day, time => ((time / Day) + 3) / 7, index => ((index * 7) - 3) * Day),
            new("monthly", Monthly, 28 * Day, MonthOf, StartOfMonth),
        }.Where(period => period.Count > 0);

    /// <summary>Parses arguments such as <c>hourly=24</c>, or the single argument <c>off</c>.</summary>
    public static (TreeSnapshotSchedule Schedule, Refusal? Error) Parse(IReadOnlyList<string> arguments)
    {
        if (arguments is ["off"])
            return (None, null);

        var counts = new Dictionary<string, int>();
        foreach (var argument in arguments.DefaultIfEmpty(""))
        {
            if (
                argument.Split('=') is not [("hourly" or "daily" or "weekly" or "monthly") and var period, var text]
                || !Digits.TryParse(text, out int count)
                || count is < 1 or >= TreeSnapshotSettings.MaxSnapshots
                || !counts.TryAdd(period, count)
            )
                return (
                    None,
                    new(
                        Errno.Invalid,
                        $"'{PlainText.OneLine(argument)}' is not valid in a schedule; specify 'off', or each of "
                            + "hourly=N, daily=N, weekly=N and monthly=N at most once, with N from 1 to "
                            + $"{TreeSnapshotSettings.MaxSnapshots - 1}"
                    )
                );
        }

        return (new(Count("hourly"), Count("daily"), Count("weekly"), Count("monthly")), null);

        int Count(string period) => counts.GetValueOrDefault(period);
    }

    /// <summary>Checks whether a new period has begun since the last scheduled snapshot.</summary>
    public bool IsDue(long lastAt, long now) => Periods.Any(period => period.Index(lastAt) != period.Index(now));

    /// <summary>
    /// Returns the scheduled snapshots that are no longer kept, whether locked or not. Only periods with a snapshot
    /// count, so that an outage expires none. Without a schedule, all are kept.
    /// </summary>
    /// <param name="snapshots">The snapshots, oldest first.</param>
    /// <param name="otherTimes">Further times whose periods count as having a snapshot.</param>
    public IEnumerable<TreeSnapshot> FindExpired(
        IEnumerable<TreeSnapshot> snapshots,
        IEnumerable<long>? otherTimes = null
    )
    {
        var scheduled = snapshots.Where(snapshot => snapshot.IsScheduled && Periods.Any()).ToList();
        var times = scheduled.Select(snapshot => snapshot.CreatedAt).ToList();
        // Sorting would put the snapshots of a clock that was ahead after all later ones.
        foreach (var time in otherTimes ?? [])
            times.Insert(times.FindLastIndex(other => other <= time) + 1, time);

        var kept = Periods.SelectMany(period =>
            scheduled.IntersectBy(period.Latest(times).Select(period.Index), snapshot =>
                period.Index(snapshot.CreatedAt)
            )
        );
        return scheduled.Except(kept);
    }

    /// <summary>Returns when a snapshot will expire if the schedule keeps running, or null if it will not.</summary>
    /// <param name="snapshots">All snapshots of the tree, oldest first.</param>
    public long? ForecastExpiry(TreeSnapshot snapshot, IEnumerable<TreeSnapshot> snapshots, long now)
    {
        if (!snapshot.IsScheduled || !Periods.Any())
            return null;

        var times = snapshots.Where(one => one.IsScheduled).Select(one => one.CreatedAt).ToList();
        var expiry = Math.Max(now, snapshot.EarliestExpiry);
        foreach (var period in Periods)
        {
            var kept = period.Latest(times).ToList();
            if (kept.IndexOf(snapshot.CreatedAt) is not (>= 0 and var position))
                continue;

            var next = Math.Max(period.Index(now), period.Index(kept[^1]) + 1);
            expiry = Math.Max(expiry, period.Start(next + period.Count - (kept.Count - position)));
        }
        return expiry;
    }

    /// <summary>Returns the ascending times without those that can no longer affect an expiry.</summary>
    public List<long> Trim(IReadOnlyList<long> times) =>
        [.. times.Intersect(Periods.SelectMany(period => period.Latest(times)))];

    public override string ToString() =>
        string.Join(' ', Periods.Select(period => $"{period.Name}={period.Count}").DefaultIfEmpty("off"));

    private static long MonthOf(long time)
    {
        var date = DateTimeOffset.FromUnixTimeSeconds(time);
        return (date.Year * 12) + date.Month;
    }

    private static long StartOfMonth(long index) =>
        new DateTimeOffset(
            (int)((index - 1) / 12),
            (int)((index - 1) % 12) + 1,
            1,
            0,
            0,
            0,
            default
        ).ToUnixTimeSeconds();

    /// <param name="Index">Returns the number of the period that contains a time.</param>
    /// <param name="Start">Returns the time at which the period with a number begins.</param>
    private sealed record Period(
        string Name,
        int Count,
        long MinSeconds,
        Func<long, long> Index,
        Func<long, long> Start
    )
    {
        /// <summary>Returns the first time in each of the periods that are kept.</summary>
        public IEnumerable<long> Latest(IEnumerable<long> times) => times.DistinctBy(Index).TakeLast(Count);
    }
}
