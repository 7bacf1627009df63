using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Traffic;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Fires a file's close event for its client, and queues any conversion that a policy requires.</summary>
internal sealed class FileClosedOperation(
    WorkflowProtocol.FileClosed request,
    VirtualIdentity who,
    OperationFacts facts
) : HeldFileOperation(request.Head, SignedCapability.Peek(request.Capability)!, facts)
{
    private string? _realName;

    internal override string? RealNameOf(string text) => text == Opened.Path ? _realName : null;

    protected override async Task<IFinal> RunAsync()
    {
        if (!who.IsRoot || Opened is not { Client: { } client })
            return Refuse(Errno.NotPermitted, "only data servers can report closed files");
        if (
            client.Workflow.Length == 0
            && !PolicyConversions.AreOn(Facts)
            && OpenedPath.Role != EntryRole.HardLinkTarget
        )
            return new Done(Op); // Only the audit log needed this request.

        var answer = await WithFileAsync(request.File, async (real, found) =>
        {
            var file = ((FileEntry)found.Entry!).File;
            _realName = OpenedPath.Role == EntryRole.HardLinkTarget ? $"{SharedNames.VisiblePath(real, file)}" : null;
            if (real.Role != EntryRole.UploadPart)
                await QueueConversionAsync(file);
            return await FireAsync(client, real, found.Self, file) ?? (IFinal)new Done(Op);
        });
        return answer ?? new Done(Op);
    }

    private async Task<Refused?> FireAsync(
        TransferClient client,
        EosPath path,
        DirectoryRecord directory,
        FileRecord file
    )
    {
        if (client.Workflow.Length == 0)
            return null;

        var caller = new WorkflowCaller(Opened.Grant.Uid, Opened.Grant.Gid, client);
        var name = Opened.Operation == CapabilityOperation.Read ? WorkflowNames.CloseRead : WorkflowNames.CloseWrite;
        return await new WorkflowEvents(request.Head, caller, Facts, Context).FireAsync(name, path, directory, file);
    }

    /// <summary>Queues a policy's conversion. Without a master it is skipped, and the close still succeeds.</summary>
    private async Task QueueConversionAsync(FileRecord file)
    {
        var occasion = Opened switch
        {
            { Operation: CapabilityOperation.Read } => ConversionPolicy.Access,
            { IsConversion: true } => ConversionPolicy.Injection,
            { Updates: null } => ConversionPolicy.Creation,
            _ => null,
        };
        if (occasion is null || PolicyConversions.Find(Facts, occasion, file.Content) is not { } wanted)
            return;

        var job = new StoredJob(file.Id, "", wanted.TextFor(file.Id), file.Open, Op)
        {
            IsSmall = StoredJob.IsOfSmall(file),
        };
        await RunnerProtocol.QueueAsync(Context, RunnerProtocol.Converter, job, Facts.Settings.NodePatience);
    }
}
