using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit.TestActors;
using Eos.Fst;
using Eos.Gateway;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Mounts;
using Eos.Namespace;
using Eos.Operations;
using Eos.Roster;
using Eos.Views;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Support.Naming;

/// <summary>
/// One run of a node's process. Its gateway, workers, directories, mover and lease manager are the product's actors.
/// </summary>
internal sealed class SimulatedNode
{
    private const string GatewayName = "gateway";

    private static readonly RosterState Roster = new(0, [], []) { Format = Levels.Current.Formats.Highest };

    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMilliseconds(500),
        MaxIsolation = TimeSpan.FromSeconds(10),
        Never = TimeSpan.FromDays(1);

    private static readonly Config Configuration = ConfigurationFactory
        .ParseString(
            $$"""
            akka {
              loggers = []
              stdout-loglevel = off
              loglevel = error
              log-dead-letters = off
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              scheduler.implementation = "{{typeof(SimulatedScheduler).AssemblyQualifiedName}}"
              actor {
                provider = "{{typeof(SimulatedRemoting).AssemblyQualifiedName}}"
                default-dispatcher.executor = "{{typeof(SimulatedThreads).AssemblyQualifiedName}}"
                internal-dispatcher = "akka.actor.default-dispatcher"
              }
            }
            simulated-store {
              class = "{{typeof(SimulatedStoreClient).AssemblyQualifiedName}}"
              plugin-dispatcher = "akka.actor.default-dispatcher"
            }
            simulated-snapshots = ${simulated-store}
            eos {
              persistence { journal-plugin = simulated-store, snapshot-plugin = simulated-snapshots }
              namespace { snapshot-every = 1000000, rest-after = 1h }
              gateway { users-refresh = 1h, snapshots = off }
              views.offline-after = 1h
            }
            """
        )
        .WithFallback(Settings.Reference);

    private TimeSpan _sessionEnd;

    public SimulatedNode(SimulatedCluster cluster, int number)
    {
        Cluster = cluster;
        Number = number;
        Address = new("akka.tcp", "eos", $"node{number}", 2552);
        Process = new(cluster.World);
        Process.Post(Start);
    }

    public SimulatedCluster Cluster { get; }

    public int Number { get; }

    public Address Address { get; }

    public SimulatedProcess Process { get; }

    public SimulatedStore Store => Cluster.Store;

    public SimulatedRemoting Remoting { get; private set; } = null!;

    public IActorRef Region { get; private set; } = ActorRefs.Nobody;

    /// <summary>The reference by which clients reach the gateway.</summary>
    public IActorRef Gateway { get; private set; } = ActorRefs.Nobody;

    private static IClock Clock => SystemClock.Instance;

    private TimeSpan Now => Cluster.World.Now;

    private static Settings SectionOf(string path) => new(Configuration, path);

    private void Start()
    {
        var system = (ExtendedActorSystem)ActorSystem.Create("eos", Configuration);
        Remoting = (SimulatedRemoting)system.Provider;
        Remoting.Node = this;
        system.EventStream.Subscribe(
            SimulatedRef.Of(error => Cluster.World.Fail(new InvalidOperationException($"{error}"))),
            typeof(Error)
        );
        system.EventStream.Subscribe(SimulatedRef.Of(FailIfForStore), typeof(UnhandledMessage));

        _sessionEnd = Now;
        Store.Renew(this);
        RenewSession();
        StartGateway(system);
    }

    private void StartGateway(ActorSystem system)
    {
        var configuration = InstanceSettings.From(SectionOf("eos.configuration"));
        var instance = system.ActorOf(InstanceActor.Props(Store.Configuration, configuration, Clock, ActorRefs.Nobody));
        var views = system.ActorOf(ViewActor.Props(ViewSettings.From(SectionOf("eos.views")), Clock, instance));
        views.Tell(EosInProcess.Report(Clock.Now), system.ActorOf(BlackHoleActor.Props));

        var mounts = StartMounts(system);
        var awake = new AwakeDirectories();
        StartRegion(system, views, LatestView.Follow(system, views, instance), mounts.Gate, awake);

        var settings = GatewaySettings.From(SectionOf("eos.gateway"), "dev", Never);
        var parts = new GatewayParts(Region, Region, views, ActorRefs.Nobody, settings, Clock, () =>
            NamespaceInMemory.Key
        )
        {
            Instance = instance,
            Nodes = () => [.. Cluster.ReachableFrom(this)],
            Mover = Region,
            Rows = new KvClient(system.ActorOf(Props.Create<SimulatedStoreClient>())),
            Awake = awake,
            Mounts = mounts,
            LastRoster = () => Roster,
            Leases = new(BootClock.Instance) { SessionEnd = () => BootClock.Instance.Now + (_sessionEnd - Now) },
        };
        var gateway = system.ActorOf(GatewayActor.Props(parts), GatewayName);
        Gateway = Remoting.Export(gateway);

        // The gateway would ask the operating system about its callers, on another thread.
        Process.After(TimeSpan.FromTicks(1), () =>
        {
            gateway.Tell(new GatewaySignals.UserLookedUp(0, null, IsAnswer: true));
            gateway.Tell(new GatewaySignals.UserLookedUp(SimulatedSite.User, null, IsAnswer: true));
        });
    }

    private MountServices StartMounts(ActorSystem system)
    {
        var gate = new RecallGate(BootClock.Instance, Process.Time);
        var counts = new MountCounts();
        var props = LeaseManagerActor.Props(
            Address,
            gate,
            counts,
            () => Store.Members.Select(node => node.Address),
            BootClock.Instance
        );
        return new(system.ActorOf(props, LeaseManagerProtocol.Name), gate, counts);
    }

    private void StartRegion(
        ActorSystem system,
        IActorRef views,
        LatestView view,
        RecallGate gate,
        AwakeDirectories awake
    )
    {
        var settings = DirectorySettings.From(SectionOf("eos.namespace"));
        var startedAt = Now;
        var parts = new DirectoryParts(() => Region, views, settings, Clock, () => Now < _sessionEnd)
        {
            KeepsRows = true,
            View = () => view.State,
            ConfigurationVersion = () => view.ConfigurationVersion,
            Awake = awake,
            Holders = new(system, GatewayName, () => [.. Store.Members.Select(node => node.Address)])
            {
                TryAsk = SimulatedRef.TryAskAsync,
            },
            Changed = gate.NoteChange,
            Uptime = () => Now - startedAt,
        };
        Region = system.ActorOf(ActorFactory.Props(() => new SimulatedRegion(this, PropsOf)), "region");

        Props PropsOf(string entity) =>
            entity switch
            {
                Mover.Name => Mover.Props(Region, settings.HandoverInterval),
                IdAllocator.Name => IdAllocator.Props(),
                _ => DirectoryActor.Props(entity, parts),
            };
    }

    /// <summary>Like a real node, this one restarts when it learns that it was removed, or stays isolated.</summary>
    private void RenewSession()
    {
        var sentAt = Now;
        Cluster.World.Send(Store.Process, () =>
        {
            var isRenewed = Store.Renew(this);
            Cluster.World.Send(Process, () =>
            {
                if (isRenewed)
                    _sessionEnd = sentAt + SimulatedStore.SessionDuration;
                else
                    Cluster.Restart(Number);
            });
        });
        Process.After(RenewalInterval, Now > _sessionEnd + MaxIsolation ? () => Cluster.Restart(Number) : RenewSession);
    }

    private void FailIfForStore(object unhandled)
    {
        if (unhandled is UnhandledMessage { Message: Akka.Persistence.IPersistenceMessage and var request })
            Cluster.World.Fail(new NotSupportedException($"the simulated store does not support {request}"));
    }
}
