using Eos.Identity;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Resolves a path as a share's owner.</summary>
internal sealed class OwnerView(Head head, VirtualIdentity owner, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head with { Claim = Claim.Nobody }, owner, facts, context)
{
    /// <summary>Access through another share does not count.</summary>
    public async Task<bool> MayReadAsync(EosPath path)
    {
        IgnoreShares();
        return await StatEntryAsync(path) switch
        {
            (FoundFile file, _) => Authorize(EntryAction.Inspect, file.Path, file.Above!, file.Entry) is null,
            (FoundDirectory directory, _) => Authorize(EntryAction.List, directory.Path, directory.Record) is null,
            _ => false,
        };
    }
}
