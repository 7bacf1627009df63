using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.Singleton;
using Eos.Fst;
using Eos.Gateway;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Logs;
using Eos.Master;
using Eos.Mounts;
using Eos.Namespace;
using Eos.Operations;
using Eos.Remoting;
using Eos.Services;
using Eos.Traffic;
using Eos.Transfers;
using Eos.Uplinks;
using Eos.Views;
using Settings = Eos.Kernel.Settings;

namespace Eos;

/// <summary>Starts a node's actors in the order of their dependencies. See <see cref="EosNode.Start"/>.</summary>
internal sealed class NodeStart(ActorSystem system, Func<CapabilityKey> key, IClock clock, EosGroup? group, string name)
{
    private const string GatewayName = "gateway";

    private readonly Cluster _cluster = Cluster.Get(system);

    private string OwnAddress => $"{_cluster.SelfAddress.Host}:{_cluster.SelfAddress.Port}";

    public EosHandles Run(ImmutableHashSet<string> roles)
    {
        var isMgm = roles.Contains(EosNode.Mgm);
        var uplink = group?.Uplink?.Actor;
        if (isMgm)
            DeletionGate.Of(system).CloseForStart();
        else
            DeletionGate
                .Of(system)
                .WatchOwnClock(clock.Now, ServiceSettings.From(SectionOf("eos.services")).Clocks.MaxError);
        var instance = uplink ?? StartInstance(isMgm);
        var mounts = StartMounts();
        system.StartActor(
            LogActor.Props(OwnAddress, name, roles, LogSettings.From(SectionOf("eos.log")), clock),
            LogProtocol.Name
        );
        var shards = group?.Shards ?? SectionOf("eos.namespace").Int("shards");
        var mediator = uplink ?? DistributedPubSub.Get(system).Mediator;
        var traffic = TrafficDependencies.Start(system, OwnAddress, instance, mediator, clock);
        if (isMgm)
            return StartGateway(instance, shards, traffic, mounts);

        var proxy = uplink ?? NodeShards.StartProxy(system, shards);
        StartServices(ServiceTable.OnNode(CreateServiceDependencies(proxy, instance)));
        return new EosHandles(
            proxy,
            uplink ?? system.StartActor(ReportRelay.Props(ActorRefs.Nobody), ReportRelay.Name),
            null
        )
        {
            Instance = instance,
            Traffic = traffic,
            Uplink = uplink,
        };
    }

    /// <summary>Starts the mount services. They run on every node, so that each can answer admin queries.</summary>
    private MountServices StartMounts()
    {
        var gate = new RecallGate(BootClock.Instance);
        var counts = new MountCounts();
        var keeper = system.StartActor(
            LeaseManagerActor.Props(_cluster.SelfAddress, gate, counts, Gateways, BootClock.Instance),
            LeaseManagerProtocol.Name
        );
        return new MountServices(keeper, gate, counts);
    }

    /// <summary>Starts the directories, the view, the master, the gateway and their supporting services.</summary>
    private EosHandles StartGateway(IActorRef instance, int shards, TrafficMeter traffic, MountServices mounts)
    {
        var views = system.StartActor(
            ViewActor.Props(ViewSettings.From(SectionOf("eos.views")), clock, instance),
            "views"
        );
        DistributedPubSub.Get(system).Mediator.Tell(new Subscribe(ReportRelay.Topic, views), views);
        var view = LatestView.Follow(system, views, instance);
        var awake = new AwakeDirectories();
        var directories = NodeShards.StartDirectories(
            system,
            shards,
            views,
            view,
            awake,
            mounts.Gate.NoteChange,
            new LeaseHolders(system, system.NameOf(GatewayName), MembersWithGateway),
            group?.Roster,
            clock
        );
        var settings = ReadGatewaySettings();
        var services = CreateServiceDependencies(directories, instance) with
        {
            Name = name,
            Awake = awake,
            Views = views,
            LeadsAlone = group is null,
            Workflows = Workflows.WorkflowRunner.For(system, $"{_cluster.SelfAddress.Host}"),
        };
        var master = StartMaster(ServiceTable.OnMaster(services, settings));
        var rows = NodeShards.UsesRaftJournal(system) ? KvGroup.Get(system) : null;
        var numbers = NodeShards.StartIdAllocator(system, group?.Roster, clock);
        var parts = new GatewayParts(directories, numbers, views, master, settings, clock, key)
        {
            Instance = instance,
            Nodes = () => [.. Nodes().Union(group?.Roster?.Linked.Addresses ?? [])],
            Mover = NodeShards.StartMover(system, group?.Roster, directories),
            Rows = rows?.Client,
            Group = rows is null ? () => default : () => rows.Figures,
            Locations = new ShardLocations(shards),
            Awake = awake,
            Mounts = mounts,
            Leases = CreateNameLeases(rows?.Session),
            Ports = CreatePortProbe(settings),
            Carried = InlineReads.Of(system),
            Roster = group?.Roster,
            Ring = KeyRing.Find(system),
            Workflows = services.Workflows,
            History = traffic.History,
            Meter = traffic,
            Audit = Auditing.Start(system, clock),
        };
        var gateway = system.StartActor(GatewayActor.Props(parts), GatewayName);
        services = services with { Gateway = gateway, Master = master };
        StartServices([.. ServiceTable.OnNode(services), .. ServiceTable.OnGateway(services)]);
        if (group?.Roster is { } roster)
            StartHub(services, roster.Linked);
        ClusterClientReceptionist.Get(system).RegisterService(gateway);
        var standing = StandingView.Follow(system, master);
        return new EosHandles(directories, system.StartActor(ReportRelay.Props(views), ReportRelay.Name), gateway)
        {
            Instance = instance,
            Traffic = traffic,
            IsMaster = () => group is null || standing.Last.IsMaster,
            Clocks = services.Clocks,
            Health = () => services.Health.Text,
            HasUnencryptedDisk = () => view.State.Filesystems.Values.Any(fs => fs.Report.Health.LacksEncryption),
        };
    }

    private void StartHub(ServiceParts node, Roster.LinkedNodes linked)
    {
        var settings = UplinkSettings.From(SectionOf("eos.uplink"), SectionOf("eos.formation"));
        var rows = KvGroup.Get(system).Client;
        var parts = new HubDependencies(
            settings,
            Others,
            new ClusterLook(rows).TakeAsync,
            scan => rows.LookAsync(scan, settings.SilenceIntervals * settings.Interval),
            node.Holds,
            linked,
            node.Clock
        )
        {
            Views = node.Views,
            Directories = node.Directories,
            Instance = node.Instance,
            Mediator = DistributedPubSub.Get(system).Mediator,
        };
        system.StartActor(HubActor.Props(parts), UplinkProtocol.HubName);

        IEnumerable<Address> Others() => Gateways().Where(address => address != _cluster.SelfAddress);
    }

    /// <summary>Returns the addresses of all gateways, including unreachable ones.</summary>
    private IEnumerable<Address> Gateways() =>
        _cluster.State.Members.Where(_cluster.System.MayHaveGateway).Select(member => member.Address);

    private PortProbe CreatePortProbe(GatewaySettings settings)
    {
        var ports = new PortProbe(settings.PortPatience) { Ring = KeyRing.Find(system) };
        system.RegisterOnTermination(ports.Dispose);
        return ports;
    }

    /// <summary>
    /// Starts the actor for the instance configuration, which is stored in the metadata store or, without one, by an
    /// actor on an mgm node.
    /// </summary>
    private IActorRef StartInstance(bool isMgm)
    {
        IInstanceBook book = group is null
            ? new KeptBook(StartConfiguration(isMgm))
            : new GroupBook(KvGroup.Get(system).Client);
        var settings = InstanceSettings.From(SectionOf("eos.configuration"));
        return system.StartActor(
            InstanceActor.Props(book, settings, clock, DistributedPubSub.Get(system).Mediator),
            InstanceProtocol.Name
        );
    }

    private IActorRef StartConfiguration(bool isMgm)
    {
        var sharding = ClusterSharding.Get(system);
        var extractor = new ConfigurationActor.Extractor();
        if (!isMgm)
            return sharding.StartProxy(
                system.NameOf(ConfigurationActor.Name),
                NodeShards.SettingsOf(system).Role,
                extractor
            );
        var settings = NodeShards.SettingsOf(system);
        return sharding.Start(
            system.NameOf(ConfigurationActor.Name),
            _ => ConfigurationActor.Props(),
            settings,
            extractor,
            sharding.DefaultShardAllocationStrategy(settings),
            PoisonPill.Instance
        );
    }

    private ImmutableArray<Address> Nodes() =>
        [
            .. _cluster
                .State.Members.Where(m => m.Status == MemberStatus.Up && !_cluster.State.Unreachable.Contains(m))
                .Where(m => !_cluster.System.IsEmbedded() || _cluster.System.MayHaveGateway(m))
                .Select(m => m.Address),
        ];

    private ImmutableArray<Address> MembersWithGateway() =>
        [.. _cluster.State.Members.Where(_cluster.System.MayHaveGateway).Select(m => m.Address)];

    private NameLeases CreateNameLeases(NodeSession? session) =>
        new(BootClock.Instance)
        {
            SessionEnd = () => session?.HeldUntil ?? NameLeases.Never,
            IsMember = () => _cluster.SelfMember.Status is MemberStatus.Up or MemberStatus.Leaving,
        };

    private GatewaySettings ReadGatewaySettings() =>
        GatewaySettings.From(
            SectionOf("eos.gateway"),
            SectionOf("eos").Text("instance"),
            SectionOf("eos.views").Duration("offline-after"),
            SectionOf("eos.node").Text("geotag")
        );

    private void StartServices(IEnumerable<NodeService> services)
    {
        foreach (var service in services)
            system.StartActor(service.Props, service.Name);
    }

    private ServiceParts CreateServiceDependencies(IActorRef directories, IActorRef instance) =>
        new(system, OwnAddress, directories, instance, clock)
        {
            Nodes = Nodes,
            Rows = NodeShards.UsesRaftJournal(system) ? KvGroup.Get(system).Client : null,
            Holds = group is null ? () => true : () => KvGroup.Get(system).Session.Holds,
            Compact = group?.Compact,
        };

    /// <summary>
    /// Starts the master actor. Without a group, runs its services as a singleton and returns <c>Nobody</c>.
    /// </summary>
    private IActorRef StartMaster(IReadOnlyList<MasterProtocol.Service> services)
    {
        if (group is null)
        {
            var settings = (
                system.IsEmbedded()
                    ? ClusterSingletonManagerSettings.Create(EosNode.Configuration.GetConfig("akka.cluster.singleton"))
                    : ClusterSingletonManagerSettings.Create(system)
            ).WithRole(NodeShards.SettingsOf(system).Role);
            system.StartActor(
                ClusterSingletonManager.Props(MasterServices.Props(services, 0), PoisonPill.Instance, settings),
                MasterProtocol.Name
            );
            return ActorRefs.Nobody;
        }

        var parts = new MasterParts(
            EosNode.Mgm,
            KvGroup.Get(system),
            Incarnation.FromAddress(_cluster.SelfUniqueAddress),
            MasterSettings.From(SectionOf("eos.master"), SectionOf("eos.raft")),
            services,
            group.Member,
            group.Members,
            clock
        )
        {
            Preferred = () => group.Roster is { } roster ? Roster.Sites.Of(roster.Last).HomeGateways : [],
        };
        return system.StartActor(MasterActor.Props(parts), MasterProtocol.Name);
    }

    private Settings SectionOf(string path) => new(system.Settings.Config, path);
}
