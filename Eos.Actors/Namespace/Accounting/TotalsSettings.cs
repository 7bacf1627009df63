using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Holds the settings for totals: <c>eos.namespace.totals</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TotalsSettings
{
    public TotalsSettings(TimeSpan interval, TimeSpan settleAfter)
    {
        Interval = SettingRange.Check("eos.namespace.totals.interval", interval, TimeSpan.FromMilliseconds(10));
        SettleAfter = SettingRange.Check("eos.namespace.totals.settle-after", settleAfter, interval, note: "interval");
    }

    public static TotalsSettings From(Settings s) => new(s.Duration("interval"), s.Duration("settle-after"));

    /// <summary>The min time between a directory's reports, and between events that store child reports.</summary>
    public TimeSpan Interval { get; }

    /// <summary>How long a directory must be idle before it records that its parent is up to date.</summary>
    public TimeSpan SettleAfter { get; }
}
