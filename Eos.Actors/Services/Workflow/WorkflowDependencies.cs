using Akka.Actor;
using Eos.Instance;
using Eos.Kernel;
using Eos.Workflows;

namespace Eos.Services;

/// <param name="Instance">Publishes the configuration.</param>
/// <param name="MayAct">Checks whether this node's session is still valid.</param>
internal sealed record WorkflowDependencies(
    WorkflowRunner Runner,
    IActorRef Instance,
    string InstanceName,
    Func<bool> MayAct,
    IClock Clock
)
{
    public DeletionGate Deletion { get; init; } = new();

    public static WorkflowDependencies Of(ServiceParts node, WorkflowRunner runner, string instance) =>
        new(runner, node.Instance, instance, node.Holds, node.Clock) { Deletion = DeletionGate.Of(node.System) };
}
