using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Fst;
using Eos.Journal;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Remoting;
using Eos.Roster;

namespace Eos.Gateway;

/// <summary>The dependencies that a gateway gets from its node.</summary>
/// <param name="Directories">The shard region of the directories.</param>
/// <param name="Numbers">The id allocator.</param>
/// <param name="Master">This node's master actor, or Nobody if the instance has none.</param>
/// <param name="Keys">Returns the current key for signing capabilities, which may be rotated.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GatewayParts(
    IActorRef Directories,
    IActorRef Numbers,
    IActorRef Views,
    IActorRef Master,
    GatewaySettings Settings,
    IClock Clock,
    Func<CapabilityKey> Keys
)
{
    /// <summary>This node's <c>InstanceActor</c>, or Nobody, in which case the configuration is empty.</summary>
    public IActorRef Instance { get; init; } = ActorRefs.Nobody;

    /// <summary>Returns the addresses of the cluster's live nodes, including this one.</summary>
    public Func<ImmutableArray<Address>> Nodes { get; init; } = () => [];

    /// <summary>The actor that moves directories.</summary>
    public IActorRef Mover { get; init; } = ActorRefs.Nobody;

    /// <summary>Returns the statistics of this node's requests to the metadata store.</summary>
    public Func<GroupFigures.Reading> Group { get; init; } = () => default;

    /// <summary>The client that reads index rows, or null if the instance has no indexes.</summary>
    public KvClient? Rows { get; init; }

    /// <summary>The probe for data ports. If null, clients are redirected without a check.</summary>
    public PortProbe? Ports { get; init; }

    /// <summary>This node's data server for small files. If null, clients are redirected.</summary>
    internal Transfers.InlineReads? Carried { get; init; }

    /// <summary>The runner for synchronous workflow actions. If null, such actions fail.</summary>
    internal Workflows.WorkflowRunner? Workflows { get; init; }

    /// <summary>This node's roster, or null if the instance has none and never rotates its keys.</summary>
    internal NodeRoster? Roster { get; init; }

    /// <summary>Returns a recent state of the roster, or null if the instance has none.</summary>
    internal Func<RosterState?> LastRoster
    {
        get => field ?? (() => Roster?.Last);
        init;
    }

    /// <summary>The cluster keys that TLS data ports present, or null if the node has none.</summary>
    internal KeyRing? Ring { get; init; }

    /// <summary>The current signing key, and the second key that is valid during a rotation.</summary>
    internal CapabilityKeys AllKeys => Roster?.Signing.Keys ?? new CapabilityKeys(Keys(), null);

    /// <inheritdoc cref="OperationFacts.Traffic"/>
    internal Traffic.TrafficMeter? Meter { get; init; }

    /// <summary>The history that counts requests, or null if they are not counted.</summary>
    internal Traffic.LoadHistory? History { get; init; }

    /// <summary>The actor that receives audit records, or null if auditing is off.</summary>
    internal IActorRef? Audit { get; init; }

    /// <summary>The nodes from which directories last replied.</summary>
    public ShardLocations Locations { get; init; } = new(ShardLocations.UsualShards);

    /// <summary>The active directories on this node.</summary>
    public AwakeDirectories Awake { get; init; } = new();

    internal Mounts.MountServices Mounts { get; init; } = new(ActorRefs.Nobody, new(BootClock.Instance), new());

    internal NameLeases Leases { get; init; } = new(BootClock.Instance);

    /// <summary>The monotonic clock for timeouts.</summary>
    public IClock SteadyClock { get; init; } = BootClock.Instance;
}
