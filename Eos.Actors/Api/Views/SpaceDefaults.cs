using System.Collections.Frozen;
using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Api;

/// <summary>
/// The default values for the settings of a space, as <c>space status</c> shows them. A filesystem copies the
/// per-filesystem settings when it is added or moved to the space.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SpaceDefaults
{
    /// <summary>The keys for the max filesystems per group (0 for no limit) and the number of groups.</summary>
    public const string GroupSizeKey = "groupsize",
        GroupModKey = "groupmod";

    public static readonly FrozenDictionary<string, string> All = new Dictionary<string, string>
    {
        [GroupSizeKey] = "0",
        [GroupModKey] = "0",
        ["nominalsize"] = "0",
        ["quota"] = "off",
        ["balancer"] = "off",
        ["balancer.threshold"] = "20",
        ["balancer.node.rate"] = "25",
        ["balancer.node.ntx"] = "0",
        ["drainer.tx.minrate"] = "25",
        ["graceperiod"] = "86400",
        ["drainperiod"] = "86400",
        ["scanrate"] = "0",
        ["scaninterval"] = "604800",
        ["scan_rain_interval"] = "2419200",
        ["scan_disk_interval"] = "14400",
        ["scan_ns_rate"] = "0",
        ["scan_ns_interval"] = "259200",
        ["groupbalancer"] = "off",
        ["groupbalancer.ntx"] = "10",
        ["groupbalancer.threshold"] = "5",
        ["groupbalancer.min_file_size"] = "1G",
        ["groupbalancer.max_file_size"] = "16G",
        ["groupbalancer.file_attempts"] = "50",
        ["groupbalancer.engine"] = "std",
        ["groupbalancer.min_threshold"] = "0",
        ["groupbalancer.max_threshold"] = "0",
        ["geobalancer"] = "off",
        ["geobalancer.ntx"] = "10",
        ["geobalancer.threshold"] = "5",
        ["balancer.max-thread-pool-size"] = "0",
        ["balancer.update.interval"] = "60",
        ["drainer.fs.ntx"] = "0",
        ["groupdrainer"] = "off",
        ["groupdrainer.ntx"] = "0",
        ["groupdrainer.threshold"] = "0",
        ["groupdrainer.retry_interval"] = "14400",
        ["groupdrainer.retry_count"] = "5",
        ["inspector"] = "off",
        ["inspector.interval"] = "14400",
        ["inspector.price.disk.tbyear"] = "20",
        ["inspector.price.tape.tbyear"] = "10",
        ["inspector.price.currency"] = "0",
        ["scheduler.type"] = "geo",
        ["lru"] = "off",
        ["lru.interval"] = "3600",
        ["wfe"] = "off",
        ["wfe.ntx"] = "1",
        ["cache.low_watermark"] = "70",
        ["cache.high_watermark"] = "85",
    }.ToFrozenDictionary();

    private static readonly string[] FilesystemKeys =
    [
        "scaninterval",
        "scan_rain_interval",
        "scanrate",
        "scan_disk_interval",
        "scan_ns_interval",
        "scan_ns_rate",
        "graceperiod",
        "drainperiod",
    ];

    /// <summary>Returns the defaults, overridden by the configured settings of a space.</summary>
    public static ImmutableSortedDictionary<string, string> Under(
        ImmutableSortedDictionary<string, string> configured
    ) => ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, All).SetItems(configured);

    /// <summary>Returns the settings that a filesystem copies from a space when it joins the space.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ForFilesystem(
        ImmutableSortedDictionary<string, string> configured
    )
    {
        var values = Under(configured);
        return FilesystemKeys.Select(key => KeyValuePair.Create(key, values[key]));
    }
}
