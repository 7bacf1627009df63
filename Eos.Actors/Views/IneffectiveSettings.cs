using System.IO.Enumeration;
using Eos.Api;
using Eos.Instance;

namespace Eos.Views;

/// <summary>
/// Warns about settings of CERN's EOS that are stored so that scripts keep working, but have no effect.
/// </summary>
internal static class IneffectiveSettings
{
    private static readonly string[] IneffectiveAttributes =
    [
        "sys.allow.oc.sync",
        "sys.altxs*",
        "sys.clone*",
        "sys.cta.*",
        "sys.http.index",
        "sys.recycle.keep*",
        "sys.redirect.*",
        "sys.s3.bucket.*",
        "sys.s3.id.*",
        "sys.s3.path.*",
        "sys.stall.*",
        "sys.tmp.etag",
        "user.stall.unavailable",
        "user.fusex.rename.version",
    ];

    /// <summary>The supported <c>sys.forced.</c> and <c>user.forced.</c> keys. Uploads are always atomic.</summary>
    private static readonly string[] SupportedForcedKeys =
    [
        "atomic",
        "blockchecksum",
        "blocksize",
        "bookingsize",
        "checksum",
        "group",
        "layout",
        "nouserlayout",
        "nouserplacementpolicy",
        "nstripes",
        "placementpolicy",
        "space",
    ];

    private static readonly string[] SupportedSysForcedKeys =
    [
        "minsize",
        "maxsize",
        "recycleid",
        "bandwidth*",
        "iopriority*",
        "iotype*",
    ];

    /// <summary>The supported keys under <c>sys.lru.</c>.</summary>
    private static readonly string[] SupportedLruKeys =
    [
        "expire.empty",
        "expire.match",
        "convert.match",
        "conversion.space",
        "lowwatermark",
        "highwatermark",
    ];

    private static readonly string[] IneffectiveFilesystemKeys =
    [
        "altxs*",
        "filestickyproxydepth",
        "max.?open",
        "proxygroup",
        "s3credentials",
        "scan_altxs_interval",
        "scan_disk_interval",
        "sharedfs",
    ];

    /// <summary>The space keys that have a default but no effect.</summary>
    private static readonly string[] UnusedDefaults =
    [
        "balancer.node.rate",
        "cache.*",
        "drainer.tx.minrate",
        "groupbalancer.file_attempts",
        "scan_disk_interval",
    ];

    /// <summary>The supported space keys that have no default.</summary>
    private static readonly string[] SupportedSpaceKeys =
    [
        "atime",
        "bandwidth:*",
        "filearchivedgc",
        DisabledBranch.Key,
        "groupbalancer.blocklist",
        "iopriority:*",
        "iotype:*",
        SpaceKeys.Lifecycle,
        "policy.altspaces",
        "policy.bandwidth*",
        "policy.blockchecksum",
        "policy.blocksize",
        "policy.checksum",
        "policy.conversion*",
        "policy.iopriority*",
        "policy.iotype*",
        "policy.layout",
        "policy.nstripes",
        "policy.space",
        "srr.status",
        "status*",
        "taperestapi.status",
        "token.generation",
        "wfe.interval",
        "wfe.keeptime",
    ];

    private static readonly string[] IneffectiveServiceKeys =
    [
        "converter.max-queue-size",
        "fsck.max-queued-jobs",
        "fsck.show-*",
    ];

    /// <summary>Returns the warning for attributes that have no effect, or an empty string.</summary>
    public static string WarnOfAttributes(IEnumerable<KeyValuePair<string, string>> set) =>
        Warn(set.Where(one => IsIneffectiveAttribute(one.Key, one.Value)).Select(one => one.Key));

    /// <summary>Returns the warning for ineffective keys in a configuration change, or an empty string.</summary>
    public static string WarnOf(Revision revision) =>
        Warn(
            revision
                .Values.Where(one => one.Value is not null && IsIneffectiveSetting(one.Key, one.Value))
                .Select(one => KeyIn(one.Key))
        );

    private static string Warn(IEnumerable<string> keys) =>
        string.Join("; ", keys.Distinct().Select(key => $"'{key}' is stored, but has no effect"));

    private static bool IsIneffectiveAttribute(string key, string value) =>
        key.Split('.', 3) switch
        {
            ["sys", "forced", var name] => !(
                MatchesAny(SupportedForcedKeys, name) || MatchesAny(SupportedSysForcedKeys, name)
            ) || IsIneffectiveValue(name, value),
            ["user", "forced", var name] => !MatchesAny(SupportedForcedKeys, name) || IsIneffectiveValue(name, value),
            ["sys", "proc"] => !AttributeKeys.NamesReport(value),
            ["sys", "lru", var name] => !MatchesAny(SupportedLruKeys, name),
            _ => MatchesAny(IneffectiveAttributes, key),
        };

    /// <param name="row"><c>SECTION:OBJECT#KEY</c> or <c>service:KEY</c>.</param>
    private static bool IsIneffectiveSetting(string row, string value)
    {
        var key = KeyIn(row);
        return row.Split('#')[0].Split(':', 2) switch
        {
            [ServiceKeys.Section, _] => MatchesAny(IneffectiveServiceKeys, key),
            [FsConfiguration.Section, _] => MatchesAny(IneffectiveFilesystemKeys, key),
            [ViewConfiguration.Section, var thing] => thing.Split('/') switch
            {
                [_, _, _, ViewConfiguration.Space, ..] => IsIneffectiveSpaceKey(key, value),
                [_, _, _, ViewConfiguration.Node, ..] => key != ViewConfiguration.StatusKey,
                _ => false,
            },
            _ => false,
        };
    }

    private static bool IsIneffectiveSpaceKey(string key, string value)
    {
        if (key.StartsWith(ViewConfiguration.AttributePrefix, StringComparison.Ordinal))
            return IsIneffectiveAttribute(key[ViewConfiguration.AttributePrefix.Length..], value.TrimStart('|'));
        var works = SpaceDefaults.All.ContainsKey(key)
            ? !MatchesAny(UnusedDefaults, key)
            : MatchesAny(SupportedSpaceKeys, key);
        return !works || IsIneffectiveValue(key, value);
    }

    /// <summary>Detects ineffective values: direct I/O is not supported, and blocks always use CRC32C.</summary>
    private static bool IsIneffectiveValue(string key, string value) =>
        key.Contains("iotype", StringComparison.Ordinal)
            ? value == "direct"
            : key.EndsWith("blockchecksum", StringComparison.Ordinal) && value != "crc32c";

    private static string KeyIn(string row) => row.Split(row.Contains('#') ? '#' : ':', 2)[^1];

    private static bool MatchesAny(string[] patterns, string key) =>
        Array.Exists(patterns, pattern => FileSystemName.MatchesSimpleExpression(pattern, key, ignoreCase: false));
}
