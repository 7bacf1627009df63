using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>Announces the early purge of the entries from a size upward that were deleted up to one of them.</summary>
/// <param name="LastDeleted">The time of that entry's deletion. Times are Unix seconds.</param>
/// <param name="LastId">The id in its restore key, which orders the deletions of one second.</param>
internal sealed record BinNotice(ulong MinBytes, long LastDeleted, ulong LastId, long Due)
{
    public bool Covers(ulong bytes, long deleted, ulong id) => bytes >= MinBytes && IsUpToLast(deleted, id);

    /// <summary>Returns this notice without the entries that another one does not cover.</summary>
    public BinNotice Within(BinNotice other)
    {
        var earlier = IsUpToLast(other.LastDeleted, other.LastId) ? other : this;
        return earlier with { MinBytes = Math.Max(MinBytes, other.MinBytes), Due = Due };
    }

    private bool IsUpToLast(long deleted, ulong id) => (deleted, id).CompareTo((LastDeleted, LastId)) <= 0;
}

/// <summary>The notices of one home or team, earliest first. Each covers the entries of those before it.</summary>
/// <param name="Count">The number of entries that the notices cover.</param>
/// <param name="Bytes">The size of these entries.</param>
internal sealed record BinNotices(ImmutableArray<BinNotice> Notices, ulong Count, ulong Bytes)
{
    public static readonly BinNotices None = new([], 0, 0);

    /// <summary>The min time between a notice and its purge.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromDays(1);

    private const int SecondsPerHour = 3600,
        MaxNotices = 48;

    /// <summary>The physical size of the bins that the last notice was made for, or 0 if it is out of date.</summary>
    public ulong Held { get; init; }

    /// <summary>The excess that the last notice was made for.</summary>
    public ulong Excess { get; init; }

    /// <summary>Returns the due time of a new notice. It is a full hour, so that a busy bin has few notices.</summary>
    public static long DueAfter(Instant now) =>
        ((now + Period).Seconds + SecondsPerHour - 1) / SecondsPerHour * SecondsPerHour;

    /// <summary>Returns the time of an entry's early purge, or null if none is announced.</summary>
    public long? DueOf(ulong bytes, long deleted, ulong id) =>
        Notices.FirstOrDefault(notice => notice.Covers(bytes, deleted, id))?.Due;

    /// <summary>
    /// Returns the notices for a new plan. An entry that stays covered keeps its date. Any other entry loses it, so
    /// that a later plan must give it a full notice again.
    /// </summary>
    public ImmutableArray<BinNotice> Renew(BinNotice plan) =>
        [
            .. Notices
                .Where(notice => notice.Due < plan.Due)
                .Select(notice => notice.Within(plan))
                .Append(plan)
                .DistinctBy(notice => notice with { Due = 0 })
                .TakeLast(MaxNotices),
        ];
}

/// <summary>An entry that was purged before it had expired.</summary>
/// <param name="Bin">The name of the bin that stored it.</param>
internal sealed record LostEntry(
    string Bin,
    string Path,
    Owner Owner,
    bool IsTree,
    ulong Bytes,
    long Deleted,
    long? Remover,
    long Purged
);

/// <summary>What a home or team has lost by early purges that were less than <see cref="Lifetime"/> apart.</summary>
/// <param name="First">The time of the first of these purges. Times are Unix seconds.</param>
/// <param name="Latest">As many of the latest entries as fit into a row.</param>
internal sealed record BinLosses(long First, long Last, ulong Count, ulong Bytes, ImmutableArray<LostEntry> Latest)
{
    public static readonly BinLosses None = new(0, 0, 0, 0, []);

    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    private const int MaxEntries = 100,
        MaxPathCharacters = 16_000;

    public bool HasExpired(Instant now) => Last < (now - Lifetime).Seconds;

    public BinLosses With(LostEntry entry)
    {
        var latest = Latest.Add(entry);
        while (latest.Length > MaxEntries || latest.Sum(one => one.Path.Length) > MaxPathCharacters)
            latest = latest.RemoveAt(0);
        return new(Count > 0 ? First : entry.Purged, entry.Purged, Count + 1, Bytes + entry.Bytes, latest);
    }
}
