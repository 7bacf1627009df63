using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Finds a place in the bin for the file that an upload replaces. The commit moves the file there.</summary>
/// <param name="path">The path that the bin records, with symbolic links resolved.</param>
internal sealed class RecycleOverwrittenOperation(Head head, EosPath path, VirtualIdentity who, OperationFacts facts)
    : RecycleOperation(head, who, facts)
{
    private DirectoryProtocol.BinPlan? _bin;
    private EosPath _stored = EosPath.Root;

    /// <summary>Adds the bin to the plan if that is the file's fate. Fails if the bin cannot take the file.</summary>
    /// <param name="name">The name under which the file is stored, which is hidden if it has hard links.</param>
    public async Task<(DirectoryProtocol.OpenPlan? Plan, Refusal? Refusal)> PlanAsync(
        string name,
        DirectoryProtocol.OpenPlan plan,
        EntryFate fate,
        IOperationContext context
    )
    {
        if (fate is not EntryFate.Recycle)
            return (plan, (fate as EntryFate.Rejected)?.Error);

        _stored = path.Parent.Child(name);
        return await RunAsync(context) switch
        {
            Done => (plan with { Bin = _bin }, null),
            Refused refused => (null, refused.Refusal),
            _ => (null, new Refusal(Errno.TryAgain, "the recycle bin does not respond")),
        };
    }

    protected override async Task<IFinal> RunAsync()
    {
        var ((_, found), end) = await LookUpInParentAsync(_stored);
        if (end is not null)
            return end;
        if (found.Entry is not FileEntry { File: { IsLink: false } file } entry)
            return new Done(Op); // The open follows a link, and rejects anything else.
        if (Authorize(EntryAction.Write, _stored, found.Self, PosixRules.AsOpened(Caller, entry)) is { } denied)
            return Refuse(denied);

        (var destination, end) = await FindBinDestinationAsync(path, found.Self, file);
        if (end is not null)
            return end;
        _bin = new(file.Id, destination, await CreateMarksAsync(path));
        return new Done(Op);
    }
}
