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
    /// <summary>Tells the configuration of the instance.</summary>
    public IActorRef Instance { get; init; } = ActorRefs.Nobody;

    /// <summary>Whether this node has the master role; asked on any thread.</summary>
    public Func<bool> IsMaster { get; init; } = () => false;

    /// <summary>Nodes whose clocks are not this one's.</summary>
    public WrongClocks Clocks { get; init; } = new();

    /// <summary>What `eos health` has said some seconds ago, in one line: `OK`, `UNKNOWN`, or the problems.</summary>
    public Func<string> Health { get; init; } = () => "UNKNOWN";

    /// <summary>Counts the transfers of this node's filesystems; null: nobody does.</summary>
    internal TrafficMeter? Traffic { get; init; }

    /// <summary>The store that the disks of this node must belong to; null: they are not checked.</summary>
    internal MetadataStore? Store { get; init; }

    /// <summary>The link of a disk-only node to its gateways; null: the node is a cluster member.</summary>
    internal IActorRef? Uplink { get; init; }

    /// <summary>The format in which this node stores now.</summary>
    internal Func<int> Format { get; init; } = () => Kernel.Levels.OfThisBuild.Formats.Highest;
}

/// <summary>Refers to a filesystem running in this process: its actor and its interface for data endpoints.</summary>
public sealed record EosFilesystem(IActorRef Actor, IFilesystemGate Gate);
