using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>The compaction settings: <c>eos.upkeep</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UpkeepSettings
{
    public UpkeepSettings(TimeSpan settle, TimeSpan nodeTimeout, long minEvents, int mostAtOnce, TimeSpan patience)
    {
        MinEvents = SettingRange.Check("eos.upkeep.min-events", minEvents, 1);
        MostAtOnce = SettingRange.Check("eos.upkeep.max-concurrent", mostAtOnce, 1, 1000);
        Patience = SettingRange.Check("eos.upkeep.timeout", patience, TimeSpan.FromSeconds(1));
        Settle = SettingRange.Check("eos.upkeep.settle", settle, TimeSpan.Zero);
        NodeTimeout = SettingRange.Check("eos.upkeep.node-timeout", nodeTimeout, TimeSpan.FromSeconds(1));
    }

    public static UpkeepSettings From(Settings s) =>
        new(
            s.Duration("settle"),
            s.Duration("node-timeout"),
            s.Int("min-events"),
            s.Int("max-concurrent"),
            s.Duration("timeout")
        );

    /// <summary>The number of events since its last snapshot at which a directory takes a new one.</summary>
    public long MinEvents { get; }

    /// <summary>The max number of concurrent snapshot requests.</summary>
    public int MostAtOnce { get; }

    /// <summary>The timeout after which an unresponsive directory is skipped.</summary>
    public TimeSpan Patience { get; }

    /// <summary>The time allowed for directories to store their snapshots before the files are compacted.</summary>
    public TimeSpan Settle { get; }

    /// <summary>The timeout for one node to compact its files.</summary>
    public TimeSpan NodeTimeout { get; }
}
