using System.ComponentModel;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>Defines and validates the configuration keys of a space, which are set as <c>space.KEY</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SpaceKeys
{
    /// <summary>The switch of the default space for the service that applies the lifecycle rules of buckets.</summary>
    internal const string Lifecycle = "lifecycle";

    private static readonly HashSet<string> Switches =
    [
        "quota",
        "balancer",
        "groupbalancer",
        "geobalancer",
        "converter",
        "lru",
        Lifecycle,
        AutoGroups.Key,
        "tracker",
        "inspector",
        "wfe",
        "altxs",
        "drainer",
        "groupdrainer",
    ];

    private static readonly HashSet<string> Sizes =
    [
        "nominalsize",
        "headroom",
        "filestickyproxydepth",
        "groupbalancer.min_file_size",
        "groupbalancer.max_file_size",
    ];

    private static readonly HashSet<string> Numbers =
    [
        "groupsize",
        "groupmod",
        "graceperiod",
        "drainperiod",
        "scanrate",
        "scaninterval",
        "scan_rain_interval",
        "scan_disk_interval",
        "scan_ns_rate",
        "scan_ns_interval",
        "scan_altxs_interval",
        "max.ropen",
        "max.wopen",
        "atime",
        "token.generation",
        "balancer.node.rate",
        "drainer.tx.minrate",
        "cache.low_watermark",
        "cache.high_watermark",
    ];

    /// <summary>The rules for the keys that per-space services read.</summary>
    private static readonly Dictionary<string, ValueRule> ServiceRules = new()
    {
        ["wfe"] = ValueRule.OneOf("on", "off", "paused"),
        ["wfe.interval"] = ValueRule.Integer(1, 86_400),
        ["wfe.ntx"] = ValueRule.Integer(1, 9999),
        ["wfe.keeptime"] = ValueRule.Integer(1, int.MaxValue),
        ["balancer.threshold"] = ValueRule.Decimal(100),
        ["balancer.node.ntx"] = ValueRule.Integer(0),
        ["balancer.max-thread-pool-size"] = ValueRule.Integer(0, 9999),
        ["balancer.update.interval"] = ValueRule.Integer(1, 300),
        ["groupbalancer.engine"] = ValueRule.OneOf("std", "minmax", "freespace"),
        ["groupbalancer.ntx"] = ValueRule.Integer(1, 9999),
        ["groupbalancer.threshold"] = ValueRule.Decimal(100),
        ["groupbalancer.min_threshold"] = ValueRule.Decimal(100),
        ["groupbalancer.max_threshold"] = ValueRule.Decimal(100),
        ["geobalancer.ntx"] = ValueRule.Integer(1, 9999),
        ["geobalancer.threshold"] = ValueRule.Decimal(100),
        ["drainer.fs.ntx"] = ValueRule.Integer(0, 9999),
        ["groupdrainer.ntx"] = ValueRule.Integer(0, 9999),
        ["groupdrainer.threshold"] = ValueRule.Decimal(100),
        ["groupdrainer.group_refresh_interval"] = ValueRule.Integer(1),
        ["groupdrainer.retry_interval"] = ValueRule.Integer(1),
        ["groupdrainer.retry_count"] = ValueRule.Integer(0),
        ["lru.interval"] = ValueRule.Integer(1),
        ["inspector.interval"] = ValueRule.Integer(1),
        ["inspector.price.disk.tbyear"] = ValueRule.Decimal(1e9),
        ["inspector.price.tape.tbyear"] = ValueRule.Decimal(1e9),
        ["inspector.price.currency"] = ValueRule.Integer(0, 5),
        ["scheduler.type"] = ValueRule.OneOf([.. Strategies.Names]),
    };

    private static readonly string[] KeyPrefixes =
    [
        "policy.",
        "attr.",
        "balancer.",
        "groupbalancer.",
        "geobalancer.",
        "drainer.",
        "lru.",
        "tracker.",
        "inspector.",
        "wfe.",
        "scheduler.",
        "geo.",
        "geotag.",
        "cache.",
        "iotype:",
        "iopriority:",
        "bandwidth:",
        "schedule:",
        "altxs",
        "token.",
        "stall",
        "fuse",
        "taperestapi.",
        "srr.",
        "scitoken",
    ];

    private static readonly HashSet<string> TextKeys =
    [
        "status",
        "cachespace",
        "filearchivedgc",
        "autorepair",
        "statuscomment",
    ];

    private static readonly HashSet<string> LayoutPolicies = ["layout", "nstripes", "checksum", "blocksize"];

    private static readonly HashSet<string> Policies =
    [
        "space",
        "altspaces",
        "blockchecksum",
        "localredirect",
        "readconversion",
        "updateconversion",
        "recycle",
        "conversion",
        "conversion.creation",
        "conversion.injection",
        "conversion.access",
        "conversion.creation.size",
        "conversion.injection.size",
        "conversion.access.size",
    ];

    /// <summary>Checks whether the key takes the values <c>on</c> and <c>off</c>.</summary>
    public static bool IsSwitch(string key) => Switches.Contains(key);

    /// <summary>Returns EINVAL if the key is unknown or the value is invalid, otherwise null.</summary>
    public static Refusal? Check(string key, string value)
    {
        if (value.Length is 0 or > 4096 || value.Any(char.IsControl))
            return Invalid(
                $"the value of '{key}' is empty, is longer than 4096 characters or contains control characters"
            );
        if (key.StartsWith(ViewConfiguration.PolicyPrefix, StringComparison.Ordinal))
            return CheckPolicy(key[ViewConfiguration.PolicyPrefix.Length..], value);
        if (key.StartsWith(ViewConfiguration.AttributePrefix, StringComparison.Ordinal))
            return CheckAttribute(key[ViewConfiguration.AttributePrefix.Length..]);
        if (IoPolicy.Names.Any(policy => key.StartsWith(policy + ":", StringComparison.Ordinal)))
            return IsIoPolicy(key)
                ? IoPolicy.Check(key, value)
                : Invalid(
                    $"'{key}' is not a valid policy; use NAME:r or NAME:w, optionally followed by .group:, .user: or .app: and a name"
                );
        if (ServiceRules.TryGetValue(key, out var rule))
            return rule.Check(key, value);
        if (Switches.Contains(key))
            return value is "on" or "off" ? null : Invalid($"'{key}' must be on or off, not '{value}'");
        if (Sizes.Contains(key))
            return ByteCount.Parse(value) is null ? Invalid($"'{key}' must be a size, not '{value}'") : null;
        if (Numbers.Contains(key))
            return Digits.TryParse(value, out ulong _) ? null : Invalid($"'{key}' must be a number, not '{value}'");
        return
            TextKeys.Contains(key)
            || KeyPrefixes.Any(f => key.StartsWith(f, StringComparison.Ordinal) && key.Length > f.Length)
                && key.All(IsKeyCharacter)
            ? null
            : Invalid($"'{key}' is not a configuration key of a space");
    }

    /// <summary>
    /// Returns the configured value, or the default if it is unset or an earlier release stored an invalid one.
    /// </summary>
    internal static string TextOf(ViewConfiguration configuration, string space, string key) =>
        configuration.SpaceKeys(space).GetValueOrDefault(key) is { } set && Check(key, set) is null
            ? set
            : SpaceDefaults.All.GetValueOrDefault(key, "");

    internal static double NumberOf(ViewConfiguration configuration, string space, string key) =>
        TextOf(configuration, space, key) is var text && Sizes.Contains(key)
            ? ByteCount.Parse(text) ?? 0
            : ValueRule.ParseDecimal(text) ?? 0;

    /// <summary>Returns the value to store. Sizes are converted to a plain number of bytes.</summary>
    public static string Stored(string key, string value) =>
        Sizes.Contains(key) && ByteCount.Parse(value) is { } bytes
            ? bytes.ToString(CultureInfo.InvariantCulture)
            : value;

    private static Refusal? CheckPolicy(string name, string value)
    {
        if (LayoutPolicies.Contains(name))
            return LayoutPolicy.CheckWord(name, value);
        if (IsIoPolicy(name))
            return IoPolicy.Check(name, value);
        if (!Policies.Contains(name))
            return Invalid($"'{name}' is not a known policy");

        var key = ViewConfiguration.PolicyPrefix + name;
        return key.StartsWith(ConversionPolicy.Key, StringComparison.Ordinal)
            ? ConversionPolicy.Check(key, value)
            : null;
    }

    /// <summary>
    /// Checks for an I/O policy name, such as <c>iotype</c>, <c>iotype:r</c> or <c>iotype:w.group:atlas</c>.
    /// </summary>
    private static bool IsIoPolicy(string name) =>
        IoPolicy.Names.Any(policy =>
            name == policy
            || name.StartsWith(policy + ":", StringComparison.Ordinal)
                && name[(policy.Length + 1)..].Split('.', 2) is [("r" or "w"), .. var scope]
                && (scope.Length == 0 || scope[0].Split(':', 2) is [("group" or "user" or "app"), { Length: > 0 }])
        );

    private static Refusal? CheckAttribute(string key) =>
        (key.StartsWith("sys.", StringComparison.Ordinal) || key.StartsWith("user.", StringComparison.Ordinal))
        && key.All(IsKeyCharacter)
            ? null
            : Invalid($"'{key}' is not a valid attribute name; use sys.NAME or user.NAME");

    private static bool IsKeyCharacter(char c) =>
        !char.IsWhiteSpace(c) && !char.IsControl(c) && c is not ('=' or '"' or '#' or '/');

    private static Refusal Invalid(string text) => new(Errno.Invalid, text);
}
