using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>Settings of compaction: `eos.upkeep` in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UpkeepSettings
{
    public UpkeepSettings(TimeSpan settle, TimeSpan nodeTimeout, long minEvents, int mostAtOnce, TimeSpan patience)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(minEvents, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(mostAtOnce, 1, "max-concurrent");
        ArgumentOutOfRangeException.ThrowIfGreaterThan(mostAtOnce, 1000, "max-concurrent");
        ArgumentOutOfRangeException.ThrowIfLessThan(patience, TimeSpan.FromSeconds(1), "timeout");
        MinEvents = minEvents;
        MostAtOnce = mostAtOnce;
        Patience = patience;
        ArgumentOutOfRangeException.ThrowIfLessThan(settle, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(nodeTimeout, TimeSpan.FromSeconds(1));
        Settle = settle;
        NodeTimeout = nodeTimeout;
    }

    public static UpkeepSettings From(Settings s) =>
        new(
            s.Duration("settle"),
            s.Duration("node-timeout"),
            s.Int("min-events"),
            s.Int("max-concurrent"),
            s.Duration("timeout")
        );

    /// <summary>A directory with so many events since its last snapshot is condensed.</summary>
    public long MinEvents { get; }

    /// <summary>So many directories are told at a time.</summary>
    public int MostAtOnce { get; }

    /// <summary>Directories that have not answered in this time are left out.</summary>
    public TimeSpan Patience { get; }

    /// <summary>For so long directories store their states before the files are compacted.</summary>
    public TimeSpan Settle { get; }

    /// <summary>A node that has not compacted its files in this time is given up.</summary>
    public TimeSpan NodeTimeout { get; }
}
