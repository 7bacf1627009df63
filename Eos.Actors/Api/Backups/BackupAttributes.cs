using System.Collections.Immutable;

namespace Eos.Api;

/// <summary>
/// Selects the attributes that a backup holds and a restore accepts: those that a mirror copies, and a directory's
/// settings. The others are state of the instance, such as ids, the locks of programs and copies on tape.
/// </summary>
internal static class BackupAttributes
{
    private static readonly string[] SettingPrefixes =
    [
        "sys.audit",
        "sys.conversion.",
        "sys.force.atime",
        "sys.forced.",
        "sys.lru.",
        "sys.quota.",
        "sys.redirect.",
        "sys.stall.",
        "sys.workflow.",
        "user.forced.",
        "user.stall.",
    ];

    /// <summary>Checks whether a key is a setting of a directory that a mirror does not copy.</summary>
    public static bool IsSetting(string key) =>
        key is "sys.recycle" or "sys.recycleid"
        || SettingPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <returns>Null if no attribute remains.</returns>
    public static ImmutableSortedDictionary<string, string>? Filter(
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        attributes.RemoveRange(attributes.Keys.Where(key => !MirroredAttributes.IsMirrored(key) && !IsSetting(key)))
            is { IsEmpty: false } kept
            ? kept
            : null;
}
