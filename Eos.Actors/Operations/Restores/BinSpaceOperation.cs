using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>snapshot fits BYTES ENTRIES</c>, which fails if the bin cannot take what a restore would replace.
/// </summary>
internal sealed class BinSpaceOperation(Administer request, VirtualIdentity who, OperationFacts facts)
    : RecycleOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (request.Arguments.Select(text => Digits.Parse<ulong>(text)).ToArray() is not [{ } bytes, { } entries])
            return Refuse(Errno.Invalid, "snapshot fits: needs a number of bytes and a number of entries");
        return await BinClient.CheckCapacityAsync(new(bytes, bytes, entries)) is { } full
            ? Refuse(full)
            : new Report(Op, [], []);
    }
}
