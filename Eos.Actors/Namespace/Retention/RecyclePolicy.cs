using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// The recycle bin's settings (<c>recycle config</c>), stored as text by key so that unset keys keep their defaults.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecyclePolicy
{
    /// <summary>The default lifetime of recycled entries: half a year, as in EOS.</summary>
    public static readonly TimeSpan UsualLifetime = TimeSpan.FromDays(180);

    private static readonly TimeSpan MinLifetime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);

    /// <summary>The distance between the ratio at which purging starts and the low mark at which it stops.</summary>
    private const double LowMarkGap = 0.1;

    internal const string AllowanceKey = "allowance";

    /// <summary>The allowance that a new instance stores: as much as the quota.</summary>
    internal static readonly HistoryAllowance DefaultAllowance = new(0, 100);

    public static readonly RecyclePolicy Usual = new();

    /// <summary>Whether the bin is enabled. If not, every removal is permanent.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>Whether all removals use the bin, not only those below a directory with <c>sys.recycle</c>.</summary>
    public bool Enforced { get; init; }

    /// <summary>Whether the cleaner only reports what it would purge.</summary>
    public bool DryRun { get; init; }

    public TimeSpan Lifetime { get; init; } = UsualLifetime;

    /// <summary>The fraction of the bin in use above which old entries are purged, or null for always.</summary>
    public double? Ratio { get; init; }

    /// <summary>The capacity of the bin in bytes, or 0 for unlimited.</summary>
    public ulong Size { get; init; }

    /// <summary>The max number of entries in the bin, or 0 for unlimited.</summary>
    public ulong Inodes { get; init; }

    /// <summary>How much the bin of each home and team may hold, or null for unlimited.</summary>
    internal HistoryAllowance? Allowance { get; init; }

    /// <summary>The interval between scans for expired entries.</summary>
    public TimeSpan CollectInterval { get; init; } = TimeSpan.FromDays(1);

    /// <summary>The interval between purges of the entries that a scan has found.</summary>
    public TimeSpan RemoveInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The fraction of the bin in use at which purging stops.</summary>
    public double? LowMark => Ratio is { } ratio ? Math.Max(0, ratio - LowMarkGap) : null;

    public static RecyclePolicy Parse(IEnumerable<KeyValuePair<string, string>> values) =>
        values.Aggregate(Usual, (policy, value) => policy.With(value.Key, value.Value).Policy ?? policy);

    /// <summary>Returns the policy with one setting changed, or EINVAL for an invalid key or value.</summary>
    public (RecyclePolicy? Policy, Refusal? Refusal) With(string key, string value)
    {
        switch (key)
        {
            case "enable":
                return OnOff(value) is { } on ? (this with { Enabled = on }, null) : Bad("on or off");
            case "enforce":
                return OnOff(value) is { } all ? (this with { Enforced = all }, null) : Bad("on or off");
            case "dry-run":
                return OnOff(value) is { } dry ? (this with { DryRun = dry }, null) : Bad("yes or no");
            case "lifetime":
                return LongSpan.Parse(value) is { } life && life >= MinLifetime
                    ? (this with { Lifetime = life }, null)
                    : Bad("a duration of at least 60 s");
            case "collect-interval":
                return LongSpan.Parse(value) is { } collect && collect >= MinInterval
                    ? (this with { CollectInterval = collect }, null)
                    : Bad("a duration of at least 10 s");
            case "remove-interval":
                return LongSpan.Parse(value) is { } remove && remove >= MinInterval
                    ? (this with { RemoveInterval = remove }, null)
                    : Bad("a duration of at least 10 s");
            case "size":
                return ByteCount.Parse(value) is { } size
                    ? (this with { Size = size }, null)
                    : Bad("a number of bytes");
            case AllowanceKey:
                var allowance = HistoryAllowance.Parse(value);
                return allowance is not null || value == "off"
                    ? (this with { Allowance = allowance }, null)
                    : Bad($"a size, a percentage of up to {HistoryAllowance.MaxPercent}%, or 'off'");
            case "inodes":
                return ByteCount.Parse(value) is { } inodes ? (this with { Inodes = inodes }, null) : Bad("a number");
            case "ratio":
                return
                    double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var ratio)
                    && ratio is > 0 and < 1
                    ? (this with { Ratio = ratio }, null)
                    : Bad("a number above 0 and below 1");
            default:
                return (null, new Refusal(Errno.Invalid, $"the recycle bin has no setting '{key}'"));
        }

        (RecyclePolicy?, Refusal?) Bad(string wanted) =>
            (null, new Refusal(Errno.Invalid, $"{key} must be {wanted}, not '{value}'"));
    }

    /// <summary>Returns the values for <c>recycle config --dump</c>. Purging stops at the watermarks.</summary>
    public ImmutableArray<KeyValuePair<string, string>> Dump() =>
        [
            new("enabled", YesNo(Enabled)),
            new("enforced", YesNo(Enforced)),
            new("dry_run", YesNo(DryRun)),
            new("keep_time_sec", Seconds(Lifetime)),
            new("space_keep_ratio", (Ratio ?? 0).ToString(CultureInfo.InvariantCulture)),
            new("low_space_watermark", FormatLowMark(Size)),
            new("low_inode_watermark", FormatLowMark(Inodes)),
            new("collect_interval_sec", Seconds(CollectInterval)),
            new("remove_interval_sec", Seconds(RemoveInterval)),
            new(AllowanceKey, Allowance?.ToString() ?? "off"),
        ];

    private static bool? OnOff(string text) =>
        text switch
        {
            "on" or "yes" or "1" or "true" => true,
            "off" or "no" or "0" or "false" => false,
            _ => null,
        };

    private string FormatLowMark(ulong whole) =>
        ((ulong)(whole * (LowMark ?? 0))).ToString(CultureInfo.InvariantCulture);

    private static string YesNo(bool value) => value ? "yes" : "no";

    private static string Seconds(TimeSpan time) => ((long)time.TotalSeconds).ToString(CultureInfo.InvariantCulture);
}
