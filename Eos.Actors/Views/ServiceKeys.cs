using System.Globalization;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>Defines the allowed values of a configuration key.</summary>
/// <param name="Description">A description of the allowed values, for error messages.</param>
internal sealed record ValueRule(string Description, Func<string, bool> Allows)
{
    public static readonly ValueRule Switch = OneOf("on", "off");

    public static ValueRule OneOf(params string[] parts) =>
        new($"{string.Join(", ", parts[..^1])} or {parts[^1]}", parts.Contains);

    public static ValueRule Integer(int least, int max = int.MaxValue) =>
        new(max == int.MaxValue ? $"a number of at least {least}" : $"a number from {least} to {max}", text =>
            Digits.TryParse(text, out int n) && n >= least && n <= max
        );

    public static ValueRule Decimal(double max) => new($"a number from 0 to {max}", text => ParseDecimal(text) <= max);

    /// <summary>Returns null if the text is not a number or has a sign.</summary>
    public static double? ParseDecimal(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var n)
        && double.IsFinite(n)
            ? n
            : null;

    public Refusal? Check(string key, string value) =>
        Allows(value) ? null : new Refusal(Errno.Invalid, $"'{key}' must be {Description}, not '{value}'");
}

/// <summary>
/// Defines the keys of instance-wide services, such as <c>repair.status</c>, in the configuration section
/// <c>service</c>. The keys of per-space services are in <see cref="SpaceKeys"/>.
/// </summary>
internal static class ServiceKeys
{
    public const string Section = "service";

    /// <summary>The default and rule of each key. An empty default means that the node's settings apply.</summary>
    private static readonly Dictionary<string, (string Default, ValueRule Rule)> All = new()
    {
        ["repair.status"] = ("on", ValueRule.Switch),
        ["repair.grace"] = ("", ValueRule.Integer(0)),
        ["repair.ntx"] = ("0", ValueRule.Integer(0, 5000)),
        ["repair.rate"] = ("0", ValueRule.Integer(0)),
        ["drain.max-fs-per-node"] = ("0", ValueRule.Integer(0)),
        ["drain.max-thread-pool-size"] = ("0", ValueRule.Integer(0, 5000)),
        ["drain.rate"] = ("0", ValueRule.Integer(0)),
        ["groupdrain.rate"] = ("0", ValueRule.Integer(0)),
        ["converter.status"] = ("off", ValueRule.Switch),
        ["converter.max-thread-pool-size"] = ("100", ValueRule.Integer(1, 5000)),
        ["converter.max-queue-size"] = ("1000", ValueRule.Integer(1)),
        ["converter.rate"] = ("0", ValueRule.Integer(0)),
        ["fsck.collect"] = ("off", ValueRule.Switch),
        ["fsck.collect-interval-min"] = ("30", ValueRule.Decimal(1_000_000)),
        ["fsck.repair"] = ("off", ValueRule.Switch),
        ["fsck.repair-category"] = ("all", ValueRule.OneOf(["all", .. Finding.Tags])),
        ["fsck.best-effort"] = ("off", ValueRule.Switch),
        ["fsck.max-thread-pool-size"] = ("20", ValueRule.Integer(1, 5000)),
        ["fsck.max-queued-jobs"] = ("1000", ValueRule.Integer(1)),
        ["fsck.show-dark-files"] = ("off", ValueRule.Switch),
        ["fsck.show-offline"] = ("off", ValueRule.Switch),
        ["fsck.show-no-replica"] = ("off", ValueRule.Switch),
        ["balancer.rate"] = ("0", ValueRule.Integer(0)),
        ["groupbalancer.rate"] = ("0", ValueRule.Integer(0)),
        ["geobalancer.rate"] = ("0", ValueRule.Integer(0)),
        ["lru.ntx"] = ("16", ValueRule.Integer(1, 5000)),
        ["lru.rate"] = ("0", ValueRule.Integer(0)),
        ["tracker.status"] = ("on", ValueRule.Switch),
        ["tracker.interval"] = ("3600", ValueRule.Integer(1)),
        ["tracker.age"] = ("172800", ValueRule.Integer(0)),
        ["clone.ntx"] = ("32", ValueRule.Integer(1, 5000)),
        ["clone.rate"] = ("0", ValueRule.Integer(0)),
    };

    public static IEnumerable<string> KeysOf(string service) =>
        All
            .Keys.Where(key => key.StartsWith(service + ".", StringComparison.Ordinal))
            .Select(key => key[(service.Length + 1)..]);

    /// <summary>Returns EINVAL if the key is unknown or the value is invalid, otherwise null.</summary>
    public static Refusal? Check(string service, string key, string value) =>
        All.TryGetValue($"{service}.{key}", out var known)
            ? known.Rule.Check(key, value)
            : new Refusal(
                Errno.Invalid,
                $"'{key}' is not a key of {service}; valid keys: {string.Join(", ", KeysOf(service).DefaultIfEmpty("none"))}"
            );

    /// <summary>Returns the revision that sets a validated value. Fsck repair requires collection to be on.</summary>
    public static Revision Set(InstanceState now, string service, string key, string value)
    {
        var revision = Revision.Set(Section, $"{service}.{key}", value);
        return (service, key, value) switch
        {
            ("fsck", "repair", "on") when !IsOn(now, "fsck.collect") => Revision.Refuse(
                Errno.Invalid,
                "fsck repair requires collection: run 'fsck config collect on' first"
            ),
            ("fsck", "collect", "off") => revision.And(Section, "fsck.repair", "off"),
            _ => revision,
        };
    }

    /// <summary>Returns the configured value or the default, or an empty string for an unknown key.</summary>
    public static string Text(InstanceState instance, string key)
    {
        if (!All.TryGetValue(key, out var known))
            return "";
        return instance[Section, key] is { } set && known.Rule.Allows(set) ? set : known.Default;
    }

    public static bool IsOn(InstanceState instance, string key) => Text(instance, key) == "on";

    public static double? Number(InstanceState instance, string key) => ValueRule.ParseDecimal(Text(instance, key));
}
