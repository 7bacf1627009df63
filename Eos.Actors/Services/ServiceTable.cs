using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Admin;
using Eos.Journal;
using Eos.Kernel;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Kv.SystemProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Services;

/// <summary>The dependencies of a node's services.</summary>
/// <param name="Place">The node's <c>host:port</c>.</param>
/// <param name="Directories">Routes messages to directories.</param>
/// <param name="Instance">Publishes the configuration.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ServiceParts(
    ActorSystem System,
    string Place,
    IActorRef Directories,
    IActorRef Instance,
    IClock Clock
)
{
    /// <summary>Returns the addresses of the live cluster nodes, including this one.</summary>
    public Func<ImmutableArray<Address>> Nodes { get; init; } = () => [];

    /// <summary>The directories that are loaded on this node.</summary>
    public AwakeDirectories Awake { get; init; } = new();

    /// <summary>A local actor, or <c>Nobody</c> if this node does not run it.</summary>
    public IActorRef Views { get; init; } = ActorRefs.Nobody;

    /// <inheritdoc cref="Views"/>
    public IActorRef Gateway { get; init; } = ActorRefs.Nobody;

    /// <inheritdoc cref="Views"/>
    public IActorRef Master { get; init; } = ActorRefs.Nobody;

    /// <summary>Whether the instance elects no master, so that this node does the master's work.</summary>
    public bool LeadsAlone { get; init; }

    /// <summary>The client for reading indexes, or null if the instance has none.</summary>
    public KvClient? Rows { get; init; }

    /// <summary>Checks whether this node's session is still valid.</summary>
    public Func<bool> Holds { get; init; } = () => true;

    /// <summary>Nodes whose clocks are wrong.</summary>
    public WrongClocks Clocks { get; init; } = new();

    /// <summary>Compacts this node's metadata files; see <see cref="UpkeepParts"/>.</summary>
    public Action<Action<ulong, ulong, string>>? Compact { get; init; }

    /// <summary>The node name, which may be empty.</summary>
    internal string Name { get; init; } = "";

    /// <summary>The latest instance health seen by this node.</summary>
    internal LastHealth Health { get; init; } = new();

    internal OversizedBins OversizedBins { get; } = new();

    /// <summary>Runs workflow actions. Null if this node runs none.</summary>
    internal Workflows.WorkflowRunner? Workflows { get; init; }

    internal Settings Section(string path) => new(System.Settings.Config, path);
}

/// <summary>A node service: its actor name below <c>/user</c> and its props.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeService(string Name, Props Props);

/// <summary>Lists all background services. Register a new service in this class.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ServiceTable
{
    /// <summary>Returns the services that run on the master, under its fencing token.</summary>
    public static ImmutableArray<MasterProtocol.Service> OnMaster(ServiceParts parts, GatewaySettings settings) =>
        [
            new(SweepOrders.Name, token => SweepOrders.Props(parts.Views, token, parts.Holds)),
            new(ProcMaker.Name, _ => ProcMaker.Props(settings.Instance, parts.Holds, settings.RetryInterval)),
            new(QuotaWatch.Name, _ => QuotaWatch.Props(parts.OversizedBins, parts.Holds, settings.RecycleInterval)),
            Runner(parts, settings),
            .. parts.Workflows is { } runner
                ?
                [
                    new(WorkflowEngine.Name, _ =>
                        WorkflowEngine.Props(WorkflowDependencies.Of(parts, runner, settings.Instance))
                    ),
                ]
                : Array.Empty<MasterProtocol.Service>(),
            .. parts.Rows is { } rows ? IndexedMasterServices(rows, parts) : [],
        ];

    /// <summary>Returns the services that run on every node.</summary>
    public static ImmutableArray<NodeService> OnNode(ServiceParts parts) =>
        [new(UpkeepProtocol.Name, UpkeepActor.Props(UpkeepOf(parts)))];

    /// <summary>Returns the services that run on every gateway.</summary>
    public static ImmutableArray<NodeService> OnGateway(ServiceParts parts) =>
        [
            new(DeletionWatch.Name, DeletionWatch.Props(parts)),
            new(LossWatch.Name, LossWatch.Props(parts.Gateway, parts.Views)),
            new(
                ClockWatch.Name,
                ClockWatch.Props(
                    parts.Views,
                    parts.Clocks,
                    parts.Clock,
                    parts.Section("eos.views").Duration("offline-after")
                )
            ),
            new(
                HealthWatch.Name,
                HealthWatch.Props(
                    parts.Gateway,
                    parts.Health,
                    ServiceSettings.From(parts.Section("eos.services")).Interval
                )
            ),
            new(RouteWatch.Name, RouteWatch.Props(parts.Instance, RouteSettings.From(parts.Section("eos.routes")))),
            new(Namespace.TapeNotice.Relay, TapeNoticeRelay.Props(parts.Gateway)),
        ];

    /// <summary>Returns the services that process files, in start order.</summary>
    private static IEnumerable<IService> Jobs(ServiceParts parts, GatewaySettings settings)
    {
        yield return new RecycleService(settings.RecycleInterval, parts.OversizedBins, parts.Clock);
        var interval = WakeSettings.From(parts.Section("eos.namespace")).Stripes;
        foreach (
            var service in parts.Rows is null ? [new WalkingRepairService(interval)] : IndexedFileServices(interval)
        )
            yield return service;
    }

    /// <summary>Returns the file services that need the indexes.</summary>
    internal static IService[] IndexedFileServices(TimeSpan incompleteInterval) =>
        [
            new RepairService(incompleteInterval),
            new HealthService(),
            new FilesystemDrain(),
            new GroupDrain(),
            new CloneService(),
            new ConverterService(),
            new FsckService(),
            new FilesystemBalancer(),
            new GroupBalancer(),
            new GeoBalancer(),
            new LruService(),
            new InspectorService(),
            new LifecycleService(),
            new TrackerService(),
        ];

    private static MasterProtocol.Service Runner(ServiceParts parts, GatewaySettings settings)
    {
        var services = ServiceSettings.From(parts.Section("eos.services")) with { Instance = settings.Instance };
        var runner = new JobRunnerDependencies(parts, settings, services, () => Jobs(parts, settings), parts.Clock.Now);
        return new(RunnerProtocol.Name, token => JobRunner.Props(runner, token));
    }

    /// <summary>Returns the master services that read indexes.</summary>
    private static MasterProtocol.Service[] IndexedMasterServices(KvClient rows, ServiceParts parts)
    {
        var wake = WakeSettings.From(parts.Section("eos.namespace"));
        return
        [
            new(TreeService.Name, token => TreeService.Props(parts, rows, token)),
            new(IndexWaker.Reports, _ => IndexWaker.OfReports(rows, () => parts.Directories, wake)),
            new(IndexWaker.Deletions, _ => IndexWaker.OfDeletions(rows, () => parts.Directories, wake)),
        ];
    }

    private static UpkeepParts UpkeepOf(ServiceParts parts)
    {
        var settings = UpkeepSettings.From(parts.Section("eos.upkeep"));
        return new UpkeepParts(
            parts.Place,
            parts.Nodes,
            parts.Master,
            parts.LeadsAlone,
            parts.Rows is { } rows
                ? after => LongJournalsOf(rows, settings, after)
                : _ => Task.FromResult<LongJournals?>(new LongJournals(parts.Awake.All, "")),
            parts.Directories,
            parts.Compact,
            settings,
            parts.Clock
        );
    }

    /// <summary>Finds directories with long journals. Returns null if the metadata store does not respond.</summary>
    private static async Task<LongJournals?> LongJournalsOf(KvClient client, UpkeepSettings settings, string after) =>
        await client
            .LookAsync(
                new FindLongJournals(DirectorySharding.PersistenceIds, after, settings.MinEvents),
                settings.Patience
            )
            .ConfigureAwait(false)
            is LongJournalsFound found
            ? new LongJournals(
                [
                    .. found.Ids.Select(id =>
                        DirectorySharding.DirectoryOf(id[DirectorySharding.PersistenceIds.Length..])
                    ),
                ],
                found.Next
            )
            : null;
}
