using Eos.Instance;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>The background service settings: <c>eos.services</c> in eos.reference.conf.</summary>
internal sealed record ServiceSettings(
    TimeSpan Tick,
    TimeSpan Interval,
    TimeSpan Grace,
    TimeSpan ReviewInterval,
    TimeSpan OrderLease
)
{
    /// <summary>The instance name, such as <c>dev</c> in <c>/eos/dev</c>.</summary>
    public string Instance { get; init; } = "";

    public ClockLimits Clocks { get; init; }

    public static ServiceSettings From(Settings s)
    {
        return new(
            AtLeast("tick", 0.01),
            AtLeast("interval", 0.05),
            AtLeast("grace", 0),
            AtLeast("review-interval", 1),
            AtLeast("order-lease", 1)
        )
        {
            Clocks = new ClockLimits(AtLeast("max-clock-error", 5), AtLeast("max-downtime", 2 * 3600)),
        };

        TimeSpan AtLeast(string key, double seconds) =>
            SettingRange.Check(s.FullName(key), s.Duration(key), TimeSpan.FromSeconds(seconds));
    }
}
