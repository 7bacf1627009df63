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

/// <summary>What services of one node work with.</summary>
/// <param name="Place">`host:port` of the node.</param>
/// <param name="Directories">Where messages for directories go.</param>
/// <param name="Instance">Tells the configuration.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ServiceParts(
    ActorSystem System,
    string Place,
    IActorRef Directories,
    IActorRef Instance,
    IClock Clock
)
{
    /// <summary>Where the living nodes of the cluster are, this one too.</summary>
    public Func<ImmutableArray<Address>> Nodes { get; init; } = () => [];

    /// <summary>Directories of this node that are awake.</summary>
    public AwakeDirectories Awake { get; init; } = new();

    /// <summary>This node's view of filesystems; nobody where it has none.</summary>
    public IActorRef Views { get; init; } = ActorRefs.Nobody;

    /// <inheritdoc cref="Views"/>
    public IActorRef Gateway { get; init; } = ActorRefs.Nobody;

    /// <inheritdoc cref="Views"/>
    public IActorRef Master { get; init; } = ActorRefs.Nobody;

    /// <summary>The instance has no master: this node does what is the master's.</summary>
    public bool LeadsAlone { get; init; }

    /// <summary>Where rows of indexes are read; null: the instance keeps none.</summary>
    public KvClient? Rows { get; init; }

    /// <summary>Whether this node still answers for what it has.</summary>
    public Func<bool> Holds { get; init; } = () => true;

    /// <summary>Nodes whose clocks are wrong.</summary>
    public WrongClocks Clocks { get; init; } = new();

    /// <summary>As <see cref="UpkeepParts"/> has it.</summary>
    public Action<Action<ulong, ulong, string>>? Compact { get; init; }

    /// <summary>What the node is called; may be empty.</summary>
    internal string Name { get; init; } = "";

    /// <summary>How the instance is, as this node has last seen it.</summary>
    internal LastHealth Health { get; init; } = new();

    /// <summary>Runs the actions of workflows; null: this node runs none.</summary>
    internal Workflows.WorkflowRunner? Workflows { get; init; }

    internal Settings Section(string path) => new(System.Settings.Config, path);
}

/// <summary>A service of a node: the name of its actor below `/user`, and its props.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeService(string Name, Props Props);

/// <summary>
/// Everything that runs by itself. A new service is its plan, its settings, and one row here.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ServiceTable
{
    /// <summary>What runs where the master is, under the token of its lease.</summary>
    public static ImmutableArray<MasterProtocol.Service> OnMaster(ServiceParts parts, GatewaySettings settings) =>
        [
            new(SweepOrders.Name, token => SweepOrders.Props(parts.Views, token, parts.Holds)),
            new(ProcMaker.Name, _ => ProcMaker.Props(settings.Instance, parts.Holds, settings.RetryInterval)),
            Runner(parts, settings),
            .. parts.Workflows is { } runner
                ?
                [
                    new(WorkflowEngine.Name, _ =>
                        WorkflowEngine.Props(WorkflowParts.Of(parts, runner, settings.Instance))
                    ),
                ]
                : Array.Empty<MasterProtocol.Service>(),
            .. parts.Rows is { } rows ? OnMasterWith(rows, parts) : [],
        ];

    /// <summary>What runs on each node.</summary>
    public static ImmutableArray<NodeService> OnNode(ServiceParts parts) =>
        [new(UpkeepProtocol.Name, UpkeepActor.Props(UpkeepOf(parts)))];

    /// <summary>What runs beside each gateway.</summary>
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

    /// <summary>The services that go through files, in the order in which they are started.</summary>
    private static IEnumerable<IService> Jobs(ServiceParts parts, GatewaySettings settings)
    {
        yield return new RecycleService(settings.RecycleInterval, parts.Clock);
        foreach (
            var service in parts.Rows is null ? [] : OfFiles(WakeSettings.From(parts.Section("eos.namespace")).Stripes)
        )
            yield return service;
    }

    /// <summary>Those of them that need the indexes.</summary>
    internal static IService[] OfFiles(TimeSpan incompleteInterval) =>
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
            new TrackerService(),
        ];

    private static MasterProtocol.Service Runner(ServiceParts parts, GatewaySettings settings)
    {
        var services = ServiceSettings.From(parts.Section("eos.services")) with { Instance = settings.Instance };
        var runner = new RunnerParts(parts, settings, services, () => Jobs(parts, settings), parts.Clock.Now);
        return new(RunnerProtocol.Name, token => JobRunner.Props(runner, token));
    }

    /// <summary>What reads the rows of indexes.</summary>
    private static MasterProtocol.Service[] OnMasterWith(KvClient rows, ServiceParts parts)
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

    /// <summary>By their journals in the group; null: it does not answer.</summary>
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
