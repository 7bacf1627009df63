using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Remoting;
using Eos.Roster;
using Settings = Eos.Kernel.Settings;

namespace Eos;

/// <summary>
/// Starts a node's shard regions for directories, id allocation and directory moves, and selects their stores.
/// </summary>
internal static class NodeShards
{
    public static IActorRef StartDirectories(
        ActorSystem system,
        int shards,
        IActorRef views,
        Views.LatestView view,
        AwakeDirectories awake,
        Func<DirectoryId, ulong, Task> changed,
        LeaseHolders holders,
        NodeRoster? roster,
        IClock clock
    )
    {
        var config = system.Settings.Config;
        var sharding = ClusterSharding.Get(system);
        var settings = SettingsOf(system);
        var memory = MemorySettings.From(new Settings(config, "eos.namespace").Section("memory"));
        var budget = memory.BudgetOf(ProcessLimits.Memory);
        var stores = StoresOf(system);
        var parts = new DirectoryParts(
            () => sharding.ShardRegion(system.NameOf(DirectorySharding.TypeName)),
            views,
            DirectorySettings.From(new Settings(config, "eos.namespace")),
            clock,
            CreateSessionCheck(system, shards)
        )
        {
            KeepsRows = UsesRaftJournal(system),
            View = () => view.State,
            ConfigurationVersion = () => view.ConfigurationVersion,
            CountsChanges = () => roster is not null,
            NotifiesLinks = () => roster?.Format >= Levels.SafeDefaultsFormat,
            Awake = awake,
            Changed = changed,
            Holders = holders,
            Uptime = CreateUptime(system, clock),
            FindHome = hidden =>
                UsesRaftJournal(system)
                    ? FileIndex.HomeOf(KvGroup.Get(system).Client, hidden, stores.Patience)
                    : Task.FromResult<DirectoryId?>(null),
            FindFile = file => FileIndex.OwnerOf(KvGroup.Get(system).Client, file, stores.Patience),
            Pages = stores.Pages,
            MostClean = budget / 8,
            Memory = (system.StartActor(DirectoryMemory.Props(budget), "directory-memory"), memory.ReportInterval),
        };
        return sharding.Start(
            system.NameOf(DirectorySharding.TypeName),
            id => id[0] == SleepReader.Mark ? SleepReader.Props(parts, stores) : DirectoryActor.Props(id, parts),
            settings,
            new DirectoryExtractor(shards),
            AllocationOf(system, roster),
            new DirectoryProtocol.Stop()
        );
    }

    /// <summary>Starts a proxy to the directories, for a node that hosts none.</summary>
    public static IActorRef StartProxy(ActorSystem system, int shards) =>
        ClusterSharding
            .Get(system)
            .StartProxy(
                system.NameOf(DirectorySharding.TypeName),
                SettingsOf(system).Role,
                new DirectoryExtractor(shards)
            );

    public static IActorRef StartIdAllocator(ActorSystem system, NodeRoster? roster, IClock clock)
    {
        var sharding = ClusterSharding.Get(system);
        var settings = SettingsOf(system);
        return sharding.Start(
            system.NameOf(IdAllocator.Name),
            _ => IdAllocator.Props(() => LowestId(system, clock)),
            settings,
            new IdExtractor(),
            AllocationOf(system, roster),
            new DirectoryProtocol.Stop()
        );
    }

    public static IActorRef StartMover(ActorSystem system, NodeRoster? roster, IActorRef directories)
    {
        var sharding = ClusterSharding.Get(system);
        var settings = SettingsOf(system);
        var retry = DirectorySettings.From(new Settings(system.Settings.Config, "eos.namespace")).HandoverInterval;
        return sharding.Start(
            system.NameOf(Mover.Name),
            _ => Mover.Props(directories, retry),
            settings,
            new MoverExtractor(),
            AllocationOf(system, roster),
            new DirectoryProtocol.Stop()
        );
    }

    public static ClusterShardingSettings SettingsOf(ActorSystem system)
    {
        var settings = system.IsEmbedded() ? EmbeddedSettingsOf(system) : ClusterShardingSettings.Create(system);
        var role = new Settings(system.Settings.Config, "eos.namespace").Text("role");
        return role.Length > 0 ? settings.WithRole(role) : settings;
    }

    private static IShardAllocationStrategy AllocationOf(ActorSystem system, NodeRoster? roster)
    {
        var balancer = ClusterSharding.Get(system).DefaultShardAllocationStrategy(SettingsOf(system));
        return roster is null ? balancer : new HomeAllocation(balancer, roster);
    }

    /// <summary>
    /// Returns sharding settings independent of the host application's. With a shared journal, shard locations are
    /// stored there, as in released versions; a coordinator without them would start a directory twice.
    /// </summary>
    private static ClusterShardingSettings EmbeddedSettingsOf(ActorSystem system)
    {
        var own = EosNode.Configuration;
        var settings = ClusterShardingSettings.Create(
            own.GetConfig("akka.cluster.sharding"),
            own.GetConfig("akka.cluster.singleton")
        );
        var plugins = PersistencePlugins.Find(system);
        return system.HasEmbeddedPeers()
            ? settings
                .WithStateStoreMode(StateStoreMode.Persistence)
                .WithJournalPluginId(plugins.Journal)
                .WithSnapshotPluginId(plugins.Snapshots)
            : settings;
    }

    public static bool UsesRaftJournal(ActorSystem system) => PersistencePlugins.Find(system).Journal == RaftJournal.Id;

    /// <summary>
    /// Returns a check for whether this node may answer for its directories. With the Raft journal, they are fenced by
    /// shard leases, so the node's session must be valid.
    /// </summary>
    private static Func<bool> CreateSessionCheck(ActorSystem system, int shards)
    {
        if (!UsesRaftJournal(system))
            return () => true;
        var group = KvGroup.Get(system);
        group.FenceBy(id =>
            DirectorySharding.ShardOf(id, shards) is { } shard
                ? $"{system.Name}-shard-{shard.Type}-{shard.Shard}"
                : null
        );
        return () => group.Session.Holds;
    }

    private static Func<TimeSpan> CreateUptime(ActorSystem system, IClock clock)
    {
        var (started, group) = (clock.Now, UsesRaftJournal(system) ? KvGroup.Get(system) : null);
        return () => group?.Session.Uptime ?? clock.Now - started;
    }

    /// <summary>
    /// Returns the lowest id to allocate, or null before the session starts. A restored store has lost ids used since
    /// its checkpoint or an earlier restore, so it resumes at the time in microseconds, which outpaces id use.
    /// </summary>
    private static ulong? LowestId(ActorSystem system, IClock clock)
    {
        if (!UsesRaftJournal(system))
            return 0;
        var session = KvGroup.Get(system).Session.Begun;
        if (!session.IsCompletedSuccessfully)
            return null;
        var isRestored = session.GetAwaiter().GetResult().Token >= GroupRestore.Gap;
        return isRestored ? (ulong)clock.Now.Nanoseconds / 1000 : 0;
    }

    /// <summary>Returns the stores for directories: the metadata store, or this node's own.</summary>
    private static SleepStores StoresOf(ActorSystem system)
    {
        var persistence = Persistence.Instance.Apply(system);
        var plugins = PersistencePlugins.Find(system);
        var snapshots = persistence.SnapshotStoreFor(plugins.Snapshots);
        var settings = JournalSettings.From(new Settings(system.Settings.Config, "eos.journal"));
        return new SleepStores(
            snapshots,
            UsesRaftJournal(system)
                ? new RaftEventReader((ExtendedActorSystem)system, KvGroup.Get(system), settings)
                : new LocalEventReader(system, persistence.JournalFor(plugins.Journal)),
            plugins.Snapshots == RaftSnapshotStore.Id
                ? new RaftPageStore(KvGroup.Get(system), settings)
                : new LocalPageStore(snapshots),
            settings.Patience
        );
    }
}
