using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>Computes the values for listings and placement from the state of a view.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ViewRules
{
    /// <summary>The age shown for a node that has never reported.</summary>
    private static readonly TimeSpan NeverReportedAge = TimeSpan.FromDays(365 * 50);

    public static ImmutableArray<FsView> Filesystems(ViewState s, Instant now, TimeSpan offlineAfter) =>
        [.. s.Filesystems.Values.Select(h => ViewOf(h, now, offlineAfter))];

    /// <summary>Returns the given filesystems in the same order, skipping unknown ones.</summary>
    internal static IEnumerable<FsView> Filesystems(
        ViewState s,
        IEnumerable<FsId> wanted,
        Instant now,
        TimeSpan offlineAfter
    ) => Find(s, wanted).Select(h => ViewOf(h, now, offlineAfter));

    /// <summary>
    /// Returns all reporting or configured nodes, sorted by host and port. A node's age is that of the latest report of
    /// its filesystems.
    /// </summary>
    public static ImmutableArray<NodeView> Nodes(ViewState s, Instant now, TimeSpan offlineAfter) =>
        Nodes(s, s.Filesystems.Values, now, offlineAfter);

    /// <summary>Returns the nodes, taking only the given filesystems into account.</summary>
    internal static ImmutableArray<NodeView> Nodes(
        ViewState s,
        IEnumerable<ViewState.Heard> filesystems,
        Instant now,
        TimeSpan offlineAfter
    )
    {
        var heard = filesystems.ToLookup(h => h.Report.Identity.Node, StringComparer.Ordinal);
        return
        [
            .. s
                .Configuration.Nodes.Keys.Union(heard.Select(n => n.Key), StringComparer.Ordinal)
                .Select(name => Node(s, name, [.. heard[name]], now, offlineAfter))
                .OrderBy(n => n.Host, StringComparer.Ordinal)
                .ThenBy(n => n.Port)
                .ThenBy(n => n.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>Returns all groups that have filesystems or are configured.</summary>
    public static ImmutableArray<GroupView> Groups(ViewState s, Instant now, TimeSpan offlineAfter)
    {
        var members = s.Filesystems.Values.ToLookup(h => h.Report.Identity.Group, StringComparer.Ordinal);
        return
        [
            .. s
                .Configuration.Groups.Keys.Union(members.Select(g => g.Key), StringComparer.Ordinal)
                .Order(GroupOrder.Instance)
                .Select(name => new GroupView(
                    name,
                    s.Configuration.GroupStatus(name),
                    SumRules.Sum([.. members[name]], h => IsWritable(h, now, offlineAfter))
                )),
        ];
    }

    /// <summary>Returns all spaces that have filesystems or are configured.</summary>
    public static ImmutableArray<SpaceView> Spaces(ViewState s, Instant now, TimeSpan offlineAfter)
    {
        var members = s.Filesystems.Values.ToLookup(h => h.Report.Identity.Space, StringComparer.Ordinal);
        return
        [
            .. s
                .Configuration.Spaces.Keys.Union(members.Select(g => g.Key), StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
                .Select(name => new SpaceView(
                    name,
                    members[name].Select(h => h.Report.Identity.Group).Distinct().Count(),
                    SumRules.Sum([.. members[name]], h => IsWritable(h, now, offlineAfter)),
                    s.Configuration.SpaceKeys(name)
                )),
        ];
    }

    /// <summary>Returns the booted filesystems that have not yet been ordered to run their startup sweep.</summary>
    public static ImmutableArray<FsId> Unswept(ViewState s) =>
        [
            .. s
                .NeedingAttention.Select(h => h.Report)
                .Where(r => r.Health is { Boot: FstProtocol.BootStatus.Booted, Swept: false })
                .Select(r => r.Identity.Id),
        ];

    /// <summary>Returns the state of each space for evaluating policies.</summary>
    public static ImmutableDictionary<string, SpaceFacts> SpaceFacts(ViewState s, Instant now, TimeSpan offlineAfter)
    {
        var spaces = s.Spaces;
        return s
            .Configuration.Spaces.Keys.Union(spaces.Keys, StringComparer.Ordinal)
            .ToImmutableDictionary(
                name => name,
                name => FactsOf(name, spaces.GetValueOrDefault(name, SpaceMembers.None))
            );

        SpaceFacts FactsOf(string name, SpaceMembers members) =>
            new(
                s.Configuration.Policies(name),
                IsFull(s.Configuration.SpaceKeys(name), members.Used),
                members.WritableCount > 0 && Find(s, members.All).Any(h => IsWritable(h, now, offlineAfter))
            );
    }

    /// <summary>Returns the filesystems that placement chooses from.</summary>
    public static ImmutableArray<Candidate> Candidates(ViewState s, Instant now, TimeSpan offlineAfter) =>
        [.. Candidates(s, s.Filesystems.Keys, now, offlineAfter)];

    /// <summary>Returns the placement candidates for the given filesystems, skipping unknown ones.</summary>
    internal static IEnumerable<Candidate> Candidates(
        ViewState s,
        IEnumerable<FsId> wanted,
        Instant now,
        TimeSpan offlineAfter
    )
    {
        var rules = new CandidateRules(s, now, offlineAfter);
        return Find(s, wanted)
            .Select(h => rules.Of(PlacementEntry.Of(h), h.Report.Identity.Space, h.Report.Identity.Group));
    }

    /// <summary>Returns the given locations that can currently serve their replicas.</summary>
    public static ImmutableArray<Holder> Holders(
        ViewState s,
        ImmutableArray<FsId> locations,
        Instant now,
        TimeSpan offlineAfter
    ) =>
        [
            .. Filesystems(s, locations.Distinct().Order(), now, offlineAfter)
                .Where(IsReadable)
                .Select(f => new Holder(
                    f.Id,
                    f.Report.Identity.Geotag,
                    f.Report.Load.Disk,
                    f.Report.Load.OpenForRead + f.Report.Load.OpenForWrite
                )
                {
                    IsAvoided = s.Configuration.Drained.Contains(f.Report.Identity.Node),
                    IsSuspect = f.Report.Health.IsSuspect,
                }),
        ];

    /// <summary>Returns the endpoints of the filesystems in the same order, skipping unknown ones.</summary>
    public static ImmutableArray<ReplicaPlace> Places(ViewState s, ImmutableArray<FsId> filesystems) =>
        [
            .. filesystems
                .Where(s.Filesystems.ContainsKey)
                .Select(fs => s.Filesystems[fs].Report.Identity)
                .Select(i => new ReplicaPlace(i.Id, i.Host, i.Port)
                {
                    RootPort = i.RootPort,
                    IsEncrypted = i.IsEncrypted,
                }),
        ];

    /// <summary>Returns the endpoints of filesystems in other processes, whose ports must be probed.</summary>
    public static ImmutableArray<ReplicaPlace> RemotePlaces(ViewState s, IEnumerable<FsId> filesystems) =>
        Places(s, [.. filesystems.Where(fs => s.Filesystems.TryGetValue(fs, out var heard) && !heard.IsHere)]);

    /// <summary>
    /// Sorts filesystems by proximity to the geotag. With <c>prefersOwn</c>, local ones win ties, to avoid an extra
    /// network hop. Suspect ones come last.
    /// </summary>
    internal static ImmutableArray<FsId> WithNearestFirst(
        ViewState s,
        ImmutableArray<FsId> filesystems,
        string geotag,
        bool prefersOwn
    ) =>
        filesystems.Length < 2 || (geotag.Length == 0 && !prefersOwn)
            ? filesystems
            :
            [
                .. filesystems.OrderByDescending(fs =>
                    s.Filesystems.GetValueOrDefault(fs) is { } known
                        ? (
                            !known.Report.Health.IsSuspect,
                            Geotags.Common(geotag, PlacementEntry.Of(known).Geotag),
                            prefersOwn && known.IsHere
                        )
                        : default
                ),
            ];

    /// <summary>Returns recently lost filesystems that may still return, or that are booting again.</summary>
    public static IEnumerable<FsId> JustLost(ViewState s, Instant now, TimeSpan patience) =>
        s
            .NeedingAttention.Where(h => (h.LostAt ?? h.WasLostAt) is { } at && now - at < patience)
            .Select(h => h.Report.Identity.Id);

    /// <summary>Returns the filesystems, online or not, of nodes that are drained for a restart.</summary>
    internal static ImmutableArray<FsId> Drained(ViewState s) =>
        s.Configuration.Drained.IsEmpty
            ? []
            :
            [
                .. s
                    .Filesystems.Where(f => s.Configuration.Drained.Contains(f.Value.Report.Identity.Node))
                    .Select(f => f.Key),
            ];

    internal static bool IsSuspect(ViewState s, FsId fs) =>
        s.Filesystems.GetValueOrDefault(fs) is { Report.Health.IsSuspect: true };

    /// <inheritdoc cref="FsView.Serves"/>
    public static bool IsReadable(FsView fs) => fs.Serves;

    private static NodeView Node(
        ViewState s,
        string name,
        IReadOnlyList<ViewState.Heard> members,
        Instant now,
        TimeSpan offlineAfter
    )
    {
        var colon = name.LastIndexOf(':');
        var isPlace = colon > 0 && Digits.TryParse(name.AsSpan(colon + 1), out int _);
        var last = members.MaxBy(h => h.At);
        var age = last?.At is { } at ? now - at : NeverReportedAge;
        return new NodeView(
            name,
            isPlace ? name[..colon] : name,
            isPlace ? int.Parse(name.AsSpan(colon + 1), CultureInfo.InvariantCulture) : 0,
            members.Count > 0 ? members[0].Report.Identity.Geotag : "",
            members.Any(h => IsReporting(h, now, offlineAfter)) ? Activity.Online : Activity.Offline,
            age,
            SumRules.Sum(members, h => IsWritable(h, now, offlineAfter)),
            s.Configuration.NodeKeys(name)
        )
        {
            System = last?.System ?? FstProtocol.FsSystem.None,
            ClockOffset = last?.ClockOffset ?? TimeSpan.Zero,
        };
    }

    private static IEnumerable<ViewState.Heard> Find(ViewState s, IEnumerable<FsId> wanted) =>
        wanted.Select(fs => s.Filesystems.GetValueOrDefault(fs)).OfType<ViewState.Heard>();

    private static FsView ViewOf(ViewState.Heard h, Instant now, TimeSpan offlineAfter) =>
        new(h.Report, Active(h, now, offlineAfter)) { Configured = h.Configured };

    private static bool IsFull(ImmutableSortedDictionary<string, string> keys, ulong used) =>
        ByteCount.Parse(keys.GetValueOrDefault("nominalsize", "")) is { } nominal and > 0 && used > nominal;

    internal static bool IsWritable(ViewState.Heard h, Instant now, TimeSpan offlineAfter) =>
        Active(h, now, offlineAfter) == Activity.Online && AcceptsWrites(h);

    /// <inheritdoc cref="IsReadable(FsView)"/>
    internal static bool Serves(ViewState.Heard h, Instant now, TimeSpan offlineAfter) =>
        IsReadable(new FsView(h.Report, Active(h, now, offlineAfter)));

    internal static bool AcceptsWrites(ViewState.Heard h) =>
        !h.IsGroupDraining && h.Report.Status >= FstProtocol.ConfigStatus.WriteOnce;

    private static Activity Active(ViewState.Heard h, Instant now, TimeSpan offlineAfter) =>
        IsReporting(h, now, offlineAfter) && h.Report.Health.Boot == FstProtocol.BootStatus.Booted && h.IsOn
            ? Activity.Online
            : Activity.Offline;

    internal static bool IsReporting(ViewState.Heard h, Instant now, TimeSpan offlineAfter) =>
        h.At is { } at && !h.IsLost && now - at <= offlineAfter;
}
