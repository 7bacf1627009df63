using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>How many versions of a file stay.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class VersionRules
{
    /// <summary>As many as come.</summary>
    public const int All = HiddenNames.AllVersions;

    /// <summary>
    /// Where the eleven bins of age begin, in days: one for each of a week's days, then the second and the third week,
    /// the rest of the month, and what is older.
    /// </summary>
    private static readonly int[] BinsBegin = [0, 1, 2, 3, 4, 5, 6, 7, 14, 21, 30];

    /// <summary>
    /// How many versions a directory wants of its files; 0: none are made. The `sys.` attribute counts more.
    /// </summary>
    public static int Wanted(IReadOnlyDictionary<string, string> attributes) =>
        attributes.TryGetValue("sys.versioning", out var value) || attributes.TryGetValue("user.versioning", out value)
            ? Count(value)
            : 0;

    /// <summary>
    /// What goes when so many shall stay: all but the newest <paramref name="keep"/> and, of each bin of age that has
    /// none of these, the oldest. The oldest, because it is the one that reaches the next bin: else nothing would ever
    /// become a month old. Newest first; names that are no version's stay out of it.
    /// </summary>
    public static ImmutableArray<string> Superfluous(IEnumerable<FileEntry> versions, int keep, Instant now)
    {
        var newestFirst = versions
            .Select(version => (version.Name, version.File, Seconds: HiddenNames.SecondsOf(version.Name)))
            .Where(version => version.Seconds is not null)
            .OrderByDescending(version => version.Seconds)
            .ThenByDescending(version => version.File.Times.Changed)
            .ThenByDescending(version => version.File.Id)
            .Select(version => (version.Name, Bin: BinOf(now.Seconds - version.Seconds!.Value)))
            .ToList();
        if (keep <= 0)
            return [.. newestFirst.Select(version => version.Name)];

        var filledBins = newestFirst.Take(keep).Select(version => version.Bin).ToHashSet();
        var older = newestFirst.Skip(keep).ToList();
        var oldestOfBins = Enumerable
            .Reverse(older)
            .Where(version => filledBins.Add(version.Bin))
            .Select(version => version.Name)
            .ToHashSet();
        return [.. older.Select(version => version.Name).Where(name => !oldestOfBins.Contains(name))];
    }

    /// <summary>Why a directory may not have this attribute; null: it may.</summary>
    public static Refusal? Check(string key, string value) =>
        key is "sys.versioning" or "user.versioning"
        && !int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _)
            ? new Refusal(Errno.Invalid, $"'{value}' is not a number of versions")
            : null;

    private static int Count(string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : 0;

    private static int BinOf(long age) => Array.FindLastIndex(BinsBegin, begin => age >= begin * 86_400L);
}
