using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Holds the settings of directories: <c>eos.namespace</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DirectorySettings
{
    public DirectorySettings(
        TimeSpan openExpiry,
        TimeSpan sealTimeout,
        TimeSpan tickInterval,
        int fileMode,
        int ordersPerTick,
        int snapshotEvery,
        TimeSpan handoverInterval
    )
    {
        HandoverInterval = SettingRange.Check(
            "eos.namespace.handover-interval",
            handoverInterval,
            TimeSpan.FromMilliseconds(10)
        );
        OpenExpiry = SettingRange.Check("eos.namespace.open-expiry", openExpiry, TimeSpan.FromSeconds(1));
        SealTimeout = SettingRange.Check(
            "eos.namespace.seal-timeout",
            sealTimeout,
            TimeSpan.FromMilliseconds(100),
            TimeSpan.FromMinutes(5)
        );
        TickInterval = SettingRange.Check("eos.namespace.tick-interval", tickInterval, TimeSpan.FromMilliseconds(100));
        FileMode = SettingRange.Check("eos.namespace.file-mode", fileMode, 0, (int)Modes.AllButType, format: mode =>
            Convert.ToString(mode, 8)
        );
        OrdersPerTick = SettingRange.Check("eos.namespace.orders-per-tick", ordersPerTick, 1);
        SnapshotEvery = SettingRange.Check("eos.namespace.snapshot-every", snapshotEvery, 10);
    }

    public static DirectorySettings From(Settings s) =>
        new(
            s.Duration("open-expiry"),
            s.Duration("seal-timeout"),
            s.Duration("tick-interval"),
            s.Octal("file-mode"),
            s.Int("orders-per-tick"),
            s.Int("snapshot-every"),
            s.Duration("handover-interval")
        )
        {
            Totals = TotalsSettings.From(s.Section("totals")),
            RestAfter = s.Duration("rest-after"),
        };

    /// <summary>The settings for propagating totals up the tree.</summary>
    public required TotalsSettings Totals { get; init; }

    /// <summary>How long an upload may take before its open expires.</summary>
    public TimeSpan OpenExpiry { get; }

    /// <summary>The time after which a sealed directory asks its parent for the outcome of the removal.</summary>
    public TimeSpan SealTimeout { get; }

    /// <summary>The interval for expiring opens and retrying commands.</summary>
    public TimeSpan TickInterval { get; }

    /// <summary>The interval for resending a file that is moving to another directory, until it arrives.</summary>
    public TimeSpan HandoverInterval { get; }

    /// <summary>The permission bits of a new file.</summary>
    public int FileMode { get; }

    /// <summary>The max number of files in one deletion command to a filesystem.</summary>
    public int OrdersPerTick { get; }

    /// <summary>The number of events between snapshots.</summary>
    public int SnapshotEvery { get; }

    /// <summary>The idle time after which a directory compacts its journal, or null for never.</summary>
    internal TimeSpan? RestAfter
    {
        get;
        init =>
            field = value is { } time
                ? SettingRange.Check("eos.namespace.rest-after", time, TimeSpan.FromMilliseconds(10))
                : null;
    }
}
