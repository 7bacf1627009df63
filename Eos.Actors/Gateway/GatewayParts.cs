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

/// <summary>What a gateway needs of the node that it runs on.</summary>
/// <param name="Directories">Where messages for directories go: the shard region.</param>
/// <param name="Numbers">The allocator.</param>
/// <param name="Master">This node's master actor; nobody where the instance has none.</param>
/// <param name="Keys">The key that signs capabilities; asked each time, because keys change.</param>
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
    /// <summary>This node's actor of the configuration; nobody: there is none, and nothing is configured.</summary>
    public IActorRef Instance { get; init; } = ActorRefs.Nobody;

    /// <summary>Where the living nodes of the cluster are, this one too.</summary>
    public Func<ImmutableArray<Address>> Nodes { get; init; } = () => [];

    /// <summary>Who moves directories.</summary>
    public IActorRef Mover { get; init; } = ActorRefs.Nobody;

    /// <summary>How this node's requests to the group fare.</summary>
    public Func<GroupFigures.Reading> Group { get; init; } = () => default;

    /// <summary>Where rows of indexes are read; null: the instance keeps none.</summary>
    public KvClient? Rows { get; init; }

    /// <summary>Whether data ports answer; null: clients are sent there without a question.</summary>
    public PortProbe? Ports { get; init; }

    /// <summary>This node's data server, for small files; null: clients are redirected.</summary>
    internal Transfers.CarriedFiles? Carried { get; init; }

    /// <summary>Runs synchronous actions; null: they fail.</summary>
    internal Workflows.WorkflowRunner? Workflows { get; init; }

    /// <summary>This node's part in the roster; null: the instance keeps none, and its keys never change.</summary>
    internal NodeRoster? Roster { get; init; }

    /// <summary>The cluster keys, which data ports with TLS show; null: the node has none.</summary>
    internal KeyRing? Ring { get; init; }

    /// <summary>The key that signs, and the one that counts beside it while keys are changed.</summary>
    internal CapabilityKeys AllKeys => Roster?.Signing.Keys ?? new CapabilityKeys(Keys(), null);

    /// <summary>Counts the requests; null: nobody does.</summary>
    internal Traffic.LoadHistory? History { get; init; }

    /// <summary>Takes the records of the audit log; null: there is none.</summary>
    internal IActorRef? Audit { get; init; }

    /// <summary>Where directories were heard from.</summary>
    public ShardLocations Locations { get; init; } = new(ShardLocations.UsualShards);

    /// <summary>Directories of this node that are awake.</summary>
    public AwakeDirectories Awake { get; init; } = new();

    internal Mounts.MountServices Mounts { get; init; } = new(ActorRefs.Nobody, new(BootClock.Instance), new());

    /// <summary>For timeouts: it never jumps.</summary>
    public IClock SteadyClock { get; init; } = BootClock.Instance;
}
