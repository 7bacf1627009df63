using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Returns an error for a request that is rejected before any directory is contacted.</summary>
internal sealed class RejectedRequestOperation(Head head, Refusal refusal, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    protected override Task<IFinal> RunAsync() => Task.FromResult<IFinal>(Refuse(refusal));
}
