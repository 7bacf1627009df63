using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// When the master looks for what directories and files lack: `eos.namespace` in eos.reference.conf.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WakeSettings
{
    public WakeSettings(TimeSpan reports, TimeSpan deletions, TimeSpan stripes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(deletions, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(stripes, TimeSpan.FromSeconds(1));
        Reports = reports;
        Deletions = deletions;
        Stripes = stripes;
    }

    public static WakeSettings From(Settings s) =>
        new(
            s.Section("totals").Duration("settle-after"),
            s.Duration("deletion-interval"),
            s.Duration("stripe-interval")
        );

    /// <summary>Between two looks at those that owe a report of their totals.</summary>
    public TimeSpan Reports { get; }

    /// <summary>Between two looks at those that have replicas to be deleted.</summary>
    public TimeSpan Deletions { get; }

    /// <summary>Between two looks at files that have too few stripes.</summary>
    public TimeSpan Stripes { get; }
}
