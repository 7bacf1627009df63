using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Answers a request that is refused before any directory is asked.</summary>
internal sealed class RefusalOperation(Head head, Refusal refusal, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    protected override Task<IFinal> RunAsync() => Task.FromResult<IFinal>(Refuse(refusal));
}
