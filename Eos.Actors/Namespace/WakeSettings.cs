using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The intervals of the master's scans for pending namespace work, from <c>eos.namespace</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WakeSettings
{
    public WakeSettings(TimeSpan reports, TimeSpan deletions, TimeSpan stripes)
    {
        Reports = reports;
        Deletions = SettingRange.Check("eos.namespace.deletion-interval", deletions, TimeSpan.FromSeconds(1));
        Stripes = SettingRange.Check("eos.namespace.stripe-interval", stripes, TimeSpan.FromSeconds(1));
    }

    public static WakeSettings From(Settings s) =>
        new(
            s.Section("totals").Duration("settle-after"),
            s.Duration("deletion-interval"),
            s.Duration("stripe-interval")
        );

    /// <summary>The interval between scans for directories that have yet to report their totals.</summary>
    public TimeSpan Reports { get; }

    /// <summary>The interval between scans for directories with replicas to delete.</summary>
    public TimeSpan Deletions { get; }

    /// <summary>The interval between scans for files that have too few stripes.</summary>
    public TimeSpan Stripes { get; }
}
