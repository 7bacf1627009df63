using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Causes the event of a close, in the name of the client that had the file open.</summary>
internal sealed class FileClosedOperation(
    WorkflowProtocol.FileClosed request,
    VirtualIdentity who,
    OperationFacts facts
) : HeldFileOperation(request.Head, SignedCapability.Peek(request.Capability)!, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (!who.IsRoot || Opened is not { Client: { } client })
            return Refuse(Errno.NotPermitted, "only data servers tell of closed files");
        if (client.Workflow.Length == 0)
            return new Done(Op); // the audit log has it now
        var caller = new WorkflowCaller(Opened.Grant.Uid, Opened.Grant.Gid, client);
        var name = Opened.Operation == CapabilityOperation.Read ? WorkflowNames.CloseRead : WorkflowNames.CloseWrite;
        var events = new WorkflowEvents(request.Head, caller, Facts, Context);
        var answer = await WithFileAsync(request.File, async (real, found) =>
            await events.FireAsync(name, real, found.Self, ((FileEntry)found.Entry!).File) ?? (IFinal)new Done(Op)
        );
        return answer ?? new Done(Op);
    }
}
