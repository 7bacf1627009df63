using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Decides which versions of a file are kept.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class VersionRules
{
    /// <summary>The version count that keeps all versions.</summary>
    public const int All = HiddenNames.AllVersions;

    /// <summary>
    /// The start of each of the eleven age buckets, in days: one for each day of the first week, then the second week,
    /// the third week, the rest of the month, and everything older.
    /// </summary>
    private static readonly int[] AgeBucketStartDays = [0, 1, 2, 3, 4, 5, 6, 7, 14, 21, 30];

    /// <summary>
    /// Returns the number of versions to keep, or 0 for none. <c>sys.versioning</c> overrides <c>user.versioning</c>.
    /// </summary>
    public static int Wanted(IReadOnlyDictionary<string, string> attributes) =>
        attributes.TryGetValue("sys.versioning", out var value) || attributes.TryGetValue("user.versioning", out value)
            ? ParseCount(value)
            : 0;

    /// <summary>
    /// Returns the versions to purge, newest first. Keeps the newest <paramref name="keep"/> and, in each age bucket
    /// without one of those, the oldest, so that versions can age into the next bucket. Names that are not versions are
    /// ignored, and so are those with <see cref="VersionProtection"/> unless none is to be kept.
    /// </summary>
    public static ImmutableArray<string> Superfluous(IEnumerable<FileEntry> versions, int keep, Instant now)
    {
        var newestFirst = versions
            .Select(version => (version.Name, version.File, Seconds: HiddenNames.SecondsOf(version.Name)))
            .Where(version => version.Seconds is not null)
            .Where(version => keep <= 0 || !VersionProtection.IsActive(version.File, now))
            .OrderByDescending(version => version.Seconds)
            .ThenByDescending(version => version.File.Times.Changed)
            .ThenByDescending(version => version.File.Id)
            .Select(version => (version.Name, Bin: AgeBucketOf(now.Seconds - version.Seconds!.Value)))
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

    /// <summary>Returns an error if the attribute is a version count with an invalid value, or null.</summary>
    public static Refusal? Check(string key, string value) =>
        key is "sys.versioning" or "user.versioning" && !Digits.TryParse(value, out int _)
            ? new Refusal(Errno.Invalid, $"'{value}' is not a number of versions")
            : null;

    private static int ParseCount(string value) => Digits.Parse<int>(value) ?? 0;

    private static int AgeBucketOf(long age) =>
        Array.FindLastIndex(AgeBucketStartDays, begin => age >= begin * 86_400L);
}
