using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Holds the settings for totals: <c>eos.namespace.totals</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TotalsSettings
{
    public TotalsSettings(TimeSpan interval, TimeSpan settleAfter)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(interval, TimeSpan.FromMilliseconds(10));
        ArgumentOutOfRangeException.ThrowIfLessThan(settleAfter, interval);
        Interval = interval;
        SettleAfter = settleAfter;
    }

    public static TotalsSettings From(Settings s) => new(s.Duration("interval"), s.Duration("settle-after"));

    /// <summary>The min time between a directory's reports, and between events that store child reports.</summary>
    public TimeSpan Interval { get; }

    /// <summary>How long a directory must be idle before it records that its parent is up to date.</summary>
    public TimeSpan SettleAfter { get; }
}
