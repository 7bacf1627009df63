using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Notifies the directory that a file is still open. Bans are checked before this operation runs.</summary>
internal sealed class RenewOperation(HandleProtocol.Renew request, VirtualIdentity who, OperationFacts facts)
    : HeldFileOperation(request.Head, SignedCapability.Peek(request.Capability)!, facts)
{
    protected override async Task<IFinal> RunAsync() =>
        Opened.HasDraft
            ? await WithFileAsync(request.File, NoteWriterAsync) ?? GoneError
            : await new HolderRenewalClient(request.Head, who, Facts, Context).RenewAsync(Opened, OpenedPath);

    private async Task<IFinal> NoteWriterAsync(EosPath real, DirectoryProtocol.Found found)
    {
        var reply = await AskAsync(Lookup(found.Directory, real.Name) with { Writer = Opened.Locations[0] });
        return reply is DirectoryProtocol.Found ? new Done(Op) : Refuse(reply, real);
    }

    /// <summary>Renews an open as its holder, so that the directory checks permissions again.</summary>
    private sealed class HolderRenewalClient(
        Head head,
        VirtualIdentity who,
        OperationFacts facts,
        IOperationContext context
    ) : DirectoryClient(head, who, facts, context)
    {
        public async Task<IFinal> RenewAsync(Capability opened, EosPath path)
        {
            var reply = await AskAsync(new DirectoryProtocol.RenewOpen(opened.Directory, Call, opened.Open));
            if (reply is not DirectoryProtocol.LinkWanted wanted)
                return OutcomeOf(reply, path);
            await LearnLinkAsync(wanted.Link);
            return await RenewAsync(opened, path);
        }
    }
}
