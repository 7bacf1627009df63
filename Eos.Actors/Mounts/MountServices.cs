using Akka.Actor;
using Eos.Kernel;

namespace Eos.Mounts;

/// <summary>What a node runs for the leases of mounts.</summary>
internal sealed record MountServices(IActorRef Keeper, RecallGate Gate, MountCounts Counts)
{
    /// <summary>Permissions may have changed without a change of any directory.</summary>
    public Task NoteConfigurationChange() => Gate.NoteChange(new DirectoryId(Api.LeaseProtocol.Configuration));
}
