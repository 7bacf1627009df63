using System.ComponentModel;
using Eos.Instance;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Operations;

/// <summary>The gateway's settings: <c>eos.gateway</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GatewaySettings
{
    private const int MaxAutoWalkWidthPerNode = 4;

    public GatewaySettings(Settings s, string instance, TimeSpan offlineAfter, string geotag)
    {
        Instance =
            instance.Length > 0 && instance.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
                ? instance
                : throw new ArgumentException(
                    $"eos.instance must be a name of letters, digits, - and _, but is '{instance}'"
                );
        OfflineAfter = offlineAfter;
        Geotag = geotag;
        PathCacheTtl = AtLeast(s, "path-cache-ttl", TimeSpan.Zero);
        PathCacheGrace = AtLeast(s, "path-cache-grace", TimeSpan.Zero);
        PathPatience = AtLeast(s, "path-timeout", TimeSpan.FromMilliseconds(1));
        PathCacheSize = Between(s, "path-cache-size", 16, 100_000_000);
        MaxRequests = Between(s, "max-requests", 1, 1_000_000);
        MaxRequestsPerClient = Between(s, "max-requests-per-client", 1, MaxRequests);
        UserWindow = Between(s, "user-window", 1, 1_000_000);
        MaxWaiting = Between(s, "max-waiting", 0, 10_000_000);
        RequestDeadline = AtLeast(s, "request-deadline", TimeSpan.FromSeconds(1));
        RetryInterval = AtLeast(s, "retry-interval", TimeSpan.FromMilliseconds(10));
        NodePatience = AtLeast(s, "node-timeout", TimeSpan.FromMilliseconds(10));
        WalkWidth = Between(s, "walk-width", 1, 1024);
        WalkWidthPerNode = Between(s, "walk-width-per-node", 0, 1024) is var width and > 0
            ? width
            : Math.Clamp(Environment.ProcessorCount / 2, 1, MaxAutoWalkWidthPerNode);
        WalkWindow = Between(s, "walk-window", 1, 1024);
        WalkPart = (int)
            SettingRange.Check(
                "eos.gateway.walk-part",
                s.Bytes("walk-part"),
                1024,
                100_000,
                format: SettingRange.FormatSize
            );
        RecycleInterval = AtLeast(s, "recycle-interval", TimeSpan.FromMilliseconds(100));
        WalkPause = AtLeast(s, "walk-pause", TimeSpan.FromMilliseconds(10));
        FindFiles = (ulong)Between(s, "find-files", 0, int.MaxValue);
        FindDirectories = (ulong)Between(s, "find-directories", 0, int.MaxValue);
        IdBlock = Between(s, "id-block", 1, 1_000_000);
        UsersRefresh = AtLeast(s, "users-refresh", TimeSpan.FromSeconds(1));
        Learning = AtLeast(s, "learning", TimeSpan.Zero);
        LossPatience = AtLeast(s, "node-loss-timeout", TimeSpan.Zero);
        PortPatience = AtLeast(s, "port-timeout", TimeSpan.FromMilliseconds(10));
        CapabilityLife = AtLeast(s, "capability-ttl", TimeSpan.FromSeconds(1));
        HasAutomaticReplicas = s.Text("replicas") == "auto";
        var replicas = HasAutomaticReplicas ? 1 : Between(s, "replicas", 1, LayoutPolicy.MaxStripes);
        var checksum = ChecksumNames.TryParse(s.Text("checksum"), out var type)
            ? type
            : throw new ArgumentException(
                $"eos.gateway.checksum must name a checksum such as adler, but is '{s.Text("checksum")}'"
            );
        Usual = new LayoutChoice(
            replicas == 1 ? LayoutType.Plain : LayoutType.Replica,
            replicas,
            checksum,
            0,
            s.Text("space")
        );
        MaxFileSize = (ulong)s.Bytes("max-file-size");
        SchedulesSnapshots = s.Flag("snapshots");
        AllowsAnonymous = s.Flag("anonymous");
        WantsDefaultAdmin = s.Flag("default-admin");
    }

    /// <param name="geotag">The node's location, which is assumed for its clients too.</param>
    public static GatewaySettings From(Settings gateway, string instance, TimeSpan offlineAfter, string geotag = "") =>
        new(gateway, instance, offlineAfter, geotag);

    /// <summary>The instance name, as in <c>/eos/&lt;instance&gt;</c>.</summary>
    public string Instance { get; }

    /// <summary>The time without a report after which a filesystem is no longer used.</summary>
    public TimeSpan OfflineAfter { get; }

    /// <summary>The interval at which the user and group files are reloaded.</summary>
    public TimeSpan UsersRefresh { get; }

    public TimeSpan PathCacheTtl { get; }

    /// <summary>How long stale cache entries may be used for directories that do not respond.</summary>
    public TimeSpan PathCacheGrace { get; }

    /// <summary>The timeout for a directory on a path, after which its cached entry is used.</summary>
    public TimeSpan PathPatience { get; }

    public int PathCacheSize { get; }
    public int MaxRequests { get; }
    public int MaxRequestsPerClient { get; }
    internal int UserWindow { get; }
    public int MaxWaiting { get; }
    public TimeSpan RequestDeadline { get; }
    public TimeSpan RetryInterval { get; }

    /// <summary>The timeout for a query to all nodes; nodes that have not replied are left out.</summary>
    public TimeSpan NodePatience { get; }

    public int WalkWidth { get; }

    /// <summary>The max number of concurrent page reads of a walk on one node's directories.</summary>
    public int WalkWidthPerNode { get; }

    /// <summary>The max number of unacknowledged response parts before a walk waits for the client.</summary>
    public int WalkWindow { get; }

    /// <summary>The approximate size of a response part, in bytes.</summary>
    public int WalkPart { get; }

    /// <summary>The time after which a response part is sent even if it is small.</summary>
    public TimeSpan WalkPause { get; }

    /// <summary>The interval at which the recycle bin cleaner checks whether a run is due.</summary>
    public TimeSpan RecycleInterval { get; }

    /// <summary>
    /// The max number of files or directories that one <c>find</c> returns to a user; 0 means no limit.
    /// </summary>
    public ulong FindFiles { get; }

    /// <inheritdoc cref="FindFiles"/>
    public ulong FindDirectories { get; }

    public int IdBlock { get; }

    /// <summary>The time after startup during which a gateway may not know all filesystems yet.</summary>
    public TimeSpan Learning { get; }

    /// <summary>How long requests that need a lost filesystem are retried instead of rejected.</summary>
    public TimeSpan LossPatience { get; }

    /// <summary>The timeout for probing a data port.</summary>
    public TimeSpan PortPatience { get; }

    public TimeSpan CapabilityLife { get; }

    /// <summary>The assumed location of the gateway's clients; nearby replicas are read first.</summary>
    public string Geotag { get; }

    /// <summary>The node's defaults for new files. <see cref="UsualIn"/> has the number of replicas.</summary>
    public LayoutChoice Usual { get; }

    /// <summary>Returns <see cref="Usual"/> with the number of replicas that currently applies.</summary>
    public LayoutChoice UsualIn(ViewState view)
    {
        var (count, isInherited) = ReplicasIn(view.Configuration);
        if (isInherited && count > 1 && !HasSeveralNodes(view))
            count = 1;
        return Usual with { Type = count == 1 ? LayoutType.Plain : LayoutType.Replica, Stripes = count };
    }

    /// <summary>Returns the stored number of replicas, or else the one that an earlier release would use.</summary>
    internal DefaultReplicas ReplicasIn(ViewConfiguration configuration)
    {
        var isRedundant = HasAutomaticReplicas && configuration.IsOn(Usual.Space, DefaultReplicas.RedundantKey);
        return configuration.Replicas ?? new(isRedundant ? 2 : Usual.Stripes, IsInherited: true);
    }

    /// <summary>The number of replicas that this node stores if it creates the instance.</summary>
    internal DefaultReplicas ReplicasOfNewInstance =>
        new(HasAutomaticReplicas ? DefaultReplicas.OfNewInstance : Usual.Stripes, IsInherited: false);

    private bool HasAutomaticReplicas { get; }

    public ulong MaxFileSize { get; }

    /// <summary>Whether a new instance gets the default schedule of snapshots.</summary>
    internal bool SchedulesSnapshots { get; }

    /// <summary>Whether a new instance serves clients without credentials.</summary>
    internal bool AllowsAnonymous { get; }

    /// <summary>Whether a new instance records that the container image may add its default administrator.</summary>
    internal bool WantsDefaultAdmin { get; }

    private static bool HasSeveralNodes(ViewState view) =>
        view.Filesystems.Values.DistinctBy(fs => fs.Report.Identity.Node).Skip(1).Any();

    private static int Between(Settings s, string key, int min, int max) =>
        SettingRange.Check(s.FullName(key), s.Int(key), min, max);

    private static TimeSpan AtLeast(Settings s, string key, TimeSpan min) =>
        SettingRange.Check(s.FullName(key), s.Duration(key), min);
}
