using Akka.Actor;
using Eos.Fst;
using Eos.Services;
using Eos.Traffic;

namespace Eos;

/// <summary>Holds references to the Eos actors that run in one actor system.</summary>
/// <param name="Directories">The actor that accepts messages for any directory.</param>
/// <param name="Views">The actor to which the filesystems of this node send their reports.</param>
/// <param name="Gateway">The gateway actor, or null if the node does not have the mgm role.</param>
public sealed record EosHandles(IActorRef Directories, IActorRef Views, IActorRef? Gateway)
{
    /// <summary>The actor that publishes the instance configuration.</summary>
    public IActorRef Instance { get; init; } = ActorRefs.Nobody;

    /// <summary>Returns whether this node is the master. May be called on any thread.</summary>
    public Func<bool> IsMaster { get; init; } = () => false;

    /// <summary>The nodes whose clocks differ from this node's.</summary>
    public WrongClocks Clocks { get; init; } = new();

    /// <summary>Returns the recent health in one line: <c>OK</c>, <c>UNKNOWN</c> or the problems.</summary>
    public Func<string> Health { get; init; } = () => "UNKNOWN";

    /// <summary>Checks whether any disk reports that it lacks the required encryption.</summary>
    internal Func<bool> HasUnencryptedDisk { get; init; } = () => false;

    /// <summary>Checks whether the node's data port currently refuses other machines that lack TLS.</summary>
    internal Func<bool> RequiresTls { get; init; } = () => false;

    /// <summary>Counts the transfers of this node's filesystems. Null if they are not counted.</summary>
    internal TrafficMeter? Traffic { get; init; }

    /// <summary>The metadata store that this node's disks must belong to, or null to skip the check.</summary>
    internal MetadataStore? Store { get; init; }

    /// <summary>The uplink of a disk-only node to its gateways, or null for a cluster member.</summary>
    internal IActorRef? Uplink { get; init; }
}

/// <summary>Refers to a filesystem running in this process: its actor and its interface for data endpoints.</summary>
public sealed record EosFilesystem(IActorRef Actor, IFilesystemGate Gate);
