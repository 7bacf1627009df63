using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>
/// Holds a node's view of all filesystems: the latest report of each, the time it was received, and the configuration.
/// </summary>
/// <param name="Reported">The reports as they were received, after <see cref="SlowDiskRules"/>.</param>
/// <param name="Filesystems">
/// The registered filesystems, both configured and self-reported, with the configuration applied.
/// </param>
/// <param name="Version">A counter that increases with each accepted report and each new configuration.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ViewState(
    ImmutableSortedDictionary<FsId, ViewState.Heard> Reported,
    ImmutableSortedDictionary<FsId, ViewState.Heard> Filesystems,
    ViewConfiguration Configuration,
    ulong Version
)
{
    public static readonly ViewState Empty = new(
        ImmutableSortedDictionary<FsId, Heard>.Empty,
        ImmutableSortedDictionary<FsId, Heard>.Empty,
        ViewConfiguration.None,
        0
    );

    /// <summary>The spaces that have filesystems.</summary>
    internal ImmutableDictionary<string, SpaceMembers> Spaces => Index.Spaces;

    internal SpaceExtent ExtentOf(string space) => Spaces.GetValueOrDefault(space, SpaceMembers.None).Extent;

    internal ViewIndex Index =>
        CachedIndex is { } kept && ReferenceEquals(kept.Of, Filesystems)
            ? kept.Index
            : ViewIndex.Of(Filesystems.Values);

    /// <summary>A token that changes whenever a filesystem is added or removed.</summary>
    internal (ViewConfiguration Configuration, int Count) MembershipToken => (Configuration, Filesystems.Count);

    /// <summary>The filesystems in <see cref="ViewIndex.NeedingAttention"/>, sorted by fsid.</summary>
    internal IEnumerable<Heard> NeedingAttention => Index.NeedingAttention.Select(fs => Filesystems[fs]);

    /// <summary>The cached index and its source. It is stale if other code replaced the filesystems.</summary>
    private (object Of, ViewIndex Index)? CachedIndex { get; init; }

    /// <summary>A filesystem's last report, timed by the local clock so that clock skew does not matter.</summary>
    /// <param name="At">The time of receipt, or null if the filesystem has not reported.</param>
    public sealed record Heard(FstProtocol.FsReport Report, Instant? At)
    {
        public Instant? At
        {
            get => Liveness?.Last.At ?? field;
            init;
        } = At;

        /// <summary>Whether the filesystem's node is on and its group is not off.</summary>
        public bool IsOn { get; init; } = true;

        /// <summary>Whether the filesystem's group is being drained.</summary>
        public bool IsGroupDraining { get; init; }

        public FsConfiguration Configured { get; init; } = FsConfiguration.None;

        /// <summary>
        /// How far the reporting node's clock was ahead of the local clock, minus the report's transit time.
        /// </summary>
        public TimeSpan Ahead { get; init; }

        /// <summary>The larger of the last two clock offsets, since one report may have been delayed.</summary>
        public TimeSpan ClockOffset
        {
            get => Liveness?.Last.ClockOffset ?? field;
            init;
        }

        /// <summary>The time since which the filesystem is known to be offline. The next report clears it.</summary>
        public Instant? LostAt { get; init; }

        public bool IsLost => LostAt is not null;

        /// <summary>The time at which the filesystem was lost, while it is booting again.</summary>
        internal Instant? WasLostAt { get; init; }

        /// <summary>Whether the filesystem runs in this process.</summary>
        public bool IsHere { get; init; }

        /// <summary>The node's heartbeat state, or null if it has no uplink and sends every report.</summary>
        internal NodeLiveness? Liveness { get; init; }

        internal FstProtocol.FsSystem System => Liveness?.Last.System ?? Report.System;
    }

    /// <summary>Applies a report, unless the view already has it or a newer one of that filesystem.</summary>
    /// <param name="isHere">Whether the report comes from this process.</param>
    public ViewState Apply(FstProtocol.FsReport report, Instant now, bool isHere = false)
    {
        var id = report.Identity.Id;
        var last = Reported.GetValueOrDefault(id);
        if (Compare(last, report) >= 0)
            return this;
        var ahead = report.At - now;
        var heard = new Heard(SlowDiskRules.Confirm(this, report), now)
        {
            Ahead = ahead,
            ClockOffset = last is not null && last.Ahead > ahead ? last.Ahead : ahead,
            LostAt = report.Health.Boot == FstProtocol.BootStatus.Down ? now : null,
            WasLostAt = WasLostAt(last, report),
            IsHere = isHere,
        };
        return With(id, heard);
    }

    /// <summary>Applies a report from a disk-only node, which resends its last reports after an outage.</summary>
    internal ViewState Apply(FstProtocol.FsReport report, NodeLiveness pulse)
    {
        var id = report.Identity.Id;
        var last = Reported.GetValueOrDefault(id);
        if (Compare(last, report) > 0)
            return this;
        var now = pulse.Last.At;
        var lostAt = report.Health.Boot == FstProtocol.BootStatus.Down ? now : default(Instant?);
        return With(
            id,
            new Heard(SlowDiskRules.Confirm(this, report), now)
            {
                Liveness = pulse,
                LostAt = lostAt,
                WasLostAt = WasLostAt(last, report),
            }
        );
    }

    /// <summary>Stops the node's heartbeats from renewing the filesystem, so that it times out.</summary>
    internal ViewState WithSilent(FsId id, NodeLiveness pulse) =>
        Reported.TryGetValue(id, out var heard) && heard.Liveness == pulse
            ? With(id, heard with { Liveness = pulse.Stopped() })
            : this;

    /// <summary>Marks filesystems as offline since a time, or clears the mark if that is null.</summary>
    public ViewState WithLost(IEnumerable<FsId> filesystems, Instant? since)
    {
        var next = this;
        foreach (var id in filesystems)
        {
            if (!next.Reported.TryGetValue(id, out var heard) || heard.IsLost == since is not null)
                continue;
            next = next.With(id, heard with { LostAt = since });
        }
        return next;
    }

    /// <summary>Applies a new configuration.</summary>
    public ViewState Apply(ViewConfiguration configuration)
    {
        var all = Reported
            .Keys.Union(configuration.Filesystems.Keys)
            .Aggregate(ImmutableSortedDictionary<FsId, Heard>.Empty, (some, id) =>
                With(some, id, ApplyConfiguration(configuration, id, Reported.GetValueOrDefault(id)))
            );
        var next = this with { Configuration = configuration, Filesystems = all, Version = Version + 1 };
        return next with { CachedIndex = (all, next.Index) };
    }

    /// <summary>Applies the configuration only if it is newer than the current one.</summary>
    public ViewState AtLeast(ViewConfiguration configuration) =>
        Configuration.Version >= configuration.Version ? this : Apply(configuration);

    private static Instant? WasLostAt(Heard? known, FstProtocol.FsReport report) =>
        report.Health.Boot == FstProtocol.BootStatus.Booting ? known?.LostAt ?? known?.WasLostAt : null;

    /// <summary>Compares the known report with a new one. The result is positive if the known one is newer.</summary>
    private static int Compare(Heard? known, FstProtocol.FsReport report) =>
        known?.Report is { } last
            ? (last.Incarnation, last.Sequence).CompareTo((report.Incarnation, report.Sequence))
            : -1;

    private ViewState With(FsId id, Heard heard)
    {
        var configured = ApplyConfiguration(Configuration, id, heard);
        var all = With(Filesystems, id, configured);
        return this with
        {
            Reported = Reported.SetItem(id, heard),
            Filesystems = all,
            CachedIndex = (all, Index.Change(id, Filesystems.GetValueOrDefault(id), configured)),
            Version = Version + 1,
        };
    }

    private static ImmutableSortedDictionary<FsId, Heard> With(
        ImmutableSortedDictionary<FsId, Heard> all,
        FsId id,
        Heard? heard
    ) => heard is null ? all.Remove(id) : all.SetItem(id, heard);

    /// <summary>
    /// Applies the configuration to a filesystem, or returns null if it is not registered. A report whose uuid differs
    /// from the one configured for its fsid is ignored.
    /// </summary>
    private static Heard? ApplyConfiguration(ViewConfiguration configuration, FsId id, Heard? heard)
    {
        var keys = configuration.Filesystems.GetValueOrDefault(id, FsConfiguration.None);
        if (keys.IsUnregistered)
            return null;
        var uuid = keys[FsConfiguration.UuidKey];
        if (heard is null || uuid.Length > 0 && heard.Report.Identity.Uuid != uuid)
        {
            if (uuid.Length == 0)
                return null;
            heard = new Heard(CreatePlaceholderReport(id, keys), null);
        }
        var identity = heard.Report.Identity;
        var group = keys[FsConfiguration.GroupKey];
        if (group.Length > 0 && (group, ViewConfiguration.SpaceOf(group)) != (identity.Group, identity.Space))
            identity = identity with { Group = group, Space = ViewConfiguration.SpaceOf(group) };
        if (keys[FsConfiguration.GeotagKey] is { Length: > 0 } geotag)
            identity = identity with { Geotag = geotag };
        var report = heard.Report;
        if (identity != report.Identity || (keys.Status ?? report.Status) != report.Status)
            report = report with { Identity = identity, Status = keys.Status ?? report.Status };
        if (report is { Health.Error: Errno.ReadOnly, Status: > FstProtocol.ConfigStatus.ReadOnly })
            report = report with { Status = FstProtocol.ConfigStatus.ReadOnly };
        if (keys.Headroom is { } headroom)
            report = report with { Usage = report.Usage with { Headroom = headroom } };
        var status = configuration.GroupStatus(identity.Group);
        var configured = heard with
        {
            Report = report,
            IsOn = status != "off" && configuration.IsNodeOn(identity.Node),
            IsGroupDraining = status is "drain" or "drained" or "drainfailed",
            Configured = keys,
        };
        return configured == heard ? heard : configured;
    }

    /// <summary>Creates a placeholder report for a configured filesystem that has not reported.</summary>
    private static FstProtocol.FsReport CreatePlaceholderReport(FsId id, FsConfiguration keys)
    {
        var place = keys[FsConfiguration.HostKey];
        var colon = place.LastIndexOf(':');
        var port = colon > 0 && Digits.TryParse(place.AsSpan(colon + 1), out int number) ? number : 0;
        return new FstProtocol.FsReport(
            new FstProtocol.FsIdentity(
                id,
                keys[FsConfiguration.UuidKey],
                port > 0 ? place[..colon] : place,
                port,
                keys[FsConfiguration.PathKey],
                "",
                "",
                ""
            ),
            FstProtocol.ConfigStatus.Off,
            new FstProtocol.FsHealth(FstProtocol.BootStatus.Down, Errno.None, ""),
            new FstProtocol.FsUsage(0, 0, 0, 0, 0, 0),
            FstProtocol.FsLoad.Idle,
            0,
            0,
            Instant.Epoch
        );
    }
}
