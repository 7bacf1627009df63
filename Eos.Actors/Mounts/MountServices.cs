using Akka.Actor;

namespace Eos.Mounts;

/// <summary>Holds the services that a node runs for mount leases.</summary>
internal sealed record MountServices(IActorRef LeaseManager, RecallGate Gate, MountCounts Counts);
