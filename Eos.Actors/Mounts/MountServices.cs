using Akka.Actor;
using Eos.Kernel;

namespace Eos.Mounts;

/// <summary>Holds the services that a node runs for mount leases.</summary>
internal sealed record MountServices(IActorRef LeaseManager, RecallGate Gate, MountCounts Counts)
{
    /// <summary>Recalls the configuration lease, since permissions may change without any directory changing.</summary>
    public Task NoteConfigurationChange() => Gate.NoteChange(new DirectoryId(Api.LeaseProtocol.Configuration));
}
