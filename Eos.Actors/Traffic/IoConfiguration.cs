using System.Collections.Immutable;
using System.Globalization;
using Eos.Instance;

namespace Eos.Traffic;

/// <summary>The settings made with <c>io enable</c> and <c>io shaping</c>.</summary>
internal sealed class IoConfiguration(ImmutableSortedDictionary<string, string> keys)
{
    public const string Section = "io";

    /// <summary>The configuration keys and key prefixes.</summary>
    public const string Statistics = "stat",
        Reports = "report",
        Popular = "popularity",
        ByPath = "reportnamespace",
        Shaping = "shaping",
        Limits = "shaping.limits",
        Reservations = "shaping.reservations",
        MinRate = "shaping.controller-min-limit",
        MinPressure = "shaping.io-pressure-threshold",
        Target = "udp.",
        Policy = "policy.";

    public static IoConfiguration Of(InstanceState instance) => new(instance.Section(Section));

    public IEnumerable<string> Targets => WithPrefix(Target).Select(pair => pair.Key);

    public ImmutableDictionary<TrafficKey, ShapingPolicy> Policies =>
        WithPrefix(Policy)
            .Where(pair => pair.Key.Contains('.'))
            .ToImmutableDictionary(
                pair => new TrafficKey(pair.Key.Split('.', 2)[0], pair.Key.Split('.', 2)[1]),
                pair => ShapingPolicy.Parse(pair.Value)
            );

    /// <summary>The effective policies, without disabled limits and reservations.</summary>
    public ImmutableDictionary<TrafficKey, ShapingPolicy> EffectivePolicies =>
        IsOn(Shaping) ? Policies.ToImmutableDictionary(pair => pair.Key, pair => EffectivePolicyOf(pair.Value)) : [];

    public ThrottleThresholds Thresholds => new(Number(MinRate) ?? 1 << 20, Number(MinPressure) ?? 0.5);

    public static string KeyOf(TrafficKey policy) => $"{Policy}{policy.Kind}.{policy.Name}";

    public bool IsOn(string key) =>
        keys.TryGetValue(key, out var value) ? value == "on" : key is Statistics or Popular or Limits or Reservations;

    private ShapingPolicy EffectivePolicyOf(ShapingPolicy policy)
    {
        if (!IsOn(Limits))
            policy = policy with { ReadLimit = 0, WriteLimit = 0 };
        return IsOn(Reservations) ? policy : policy with { ReadReserve = 0, WriteReserve = 0 };
    }

    private double? Number(string key) =>
        double.TryParse(keys.GetValueOrDefault(key), CultureInfo.InvariantCulture, out var number) ? number : null;

    private IEnumerable<KeyValuePair<string, string>> WithPrefix(string prefix) =>
        keys.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(pair => KeyValuePair.Create(pair.Key[prefix.Length..], pair.Value));
}

/// <summary>The thresholds for throttling unreserved applications in favor of one with a reservation.</summary>
/// <param name="MinRate">The min rate left to unreserved applications per node, in bytes per second.</param>
/// <param name="MinPressure">The I/O pressure below which a reserved application is assumed to need no more.</param>
internal readonly record struct ThrottleThresholds(double MinRate, double MinPressure);

/// <summary>Instance-wide rates for one user, group or application, in bytes per second. 0 means not set.</summary>
internal sealed record ShapingPolicy(
    ulong ReadLimit,
    ulong WriteLimit,
    ulong ReadReserve,
    ulong WriteReserve,
    bool IsOn
)
{
    public static readonly ShapingPolicy None = new(0, 0, 0, 0, IsOn: true);

    public ulong Limit(bool isWrite) => isWrite ? WriteLimit : ReadLimit;

    public ulong Reserve(bool isWrite) => isWrite ? WriteReserve : ReadReserve;

    public string Write() => $"{ReadLimit},{WriteLimit},{ReadReserve},{WriteReserve},{(IsOn ? "on" : "off")}";

    /// <summary>Parses a policy. Malformed values impose no limit.</summary>
    public static ShapingPolicy Parse(string text)
    {
        return text.Split(',') is [var a, var b, var c, var d, var state]
            ? new ShapingPolicy(Number(a), Number(b), Number(c), Number(d), state == "on")
            : None;

        static ulong Number(string part) => ulong.TryParse(part, CultureInfo.InvariantCulture, out var n) ? n : 0;
    }
}
