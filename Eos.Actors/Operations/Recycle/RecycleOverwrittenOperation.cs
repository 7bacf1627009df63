using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Finds a place in the bin for the file that an upload replaces. The commit moves the file there.</summary>
/// <param name="path">The path that the bin records, with symbolic links resolved.</param>
/// <param name="storedName">The name under which the file is stored, which is hidden if it has hard links.</param>
internal sealed class RecycleOverwrittenOperation(
    Head head,
    EosPath path,
    string storedName,
    VirtualIdentity who,
    OperationFacts facts
) : RecycleOperation(head, who, facts)
{
    private DirectoryProtocol.BinPlan? _bin;

    /// <summary>
    /// Completes the plan of a sync client's save: it gets its own inode, and the bin if that is the old file's fate.
    /// Fails if the bin cannot take the file.
    /// </summary>
    public async Task<(DirectoryProtocol.OpenPlan? Plan, Refusal? Refusal)> PlanAsync(
        DirectoryProtocol.OpenPlan plan,
        EntryFate fate,
        IOperationContext context
    )
    {
        if (Facts.Format >= Levels.SafeDefaultsFormat)
            plan = plan with { SpareId = new(await context.NextNumberAsync(IdProtocol.Counter.File)) };
        if (fate is not EntryFate.Recycle)
            return (plan, (fate as EntryFate.Rejected)?.Error);

        return await RunAsync(context) switch
        {
            Done => (plan with { Bin = _bin }, null),
            Refused refused => (null, refused.Refusal),
            _ => (null, new Refusal(Errno.TryAgain, "the recycle bin does not respond")),
        };
    }

    protected override async Task<IFinal> RunAsync()
    {
        var stored = path.Parent.Child(storedName);
        var ((_, found), end) = await LookUpInParentAsync(stored);
        if (end is not null)
            return end;
        if (found.Entry is not FileEntry { File: { IsLink: false } file } entry)
            return new Done(Op); // The open follows a link, and rejects anything else.
        if (Authorize(EntryAction.Write, stored, found.Self, PosixRules.AsOpened(Caller, entry)) is { } denied)
            return Refuse(denied);

        (var destination, end) = await FindBinDestinationAsync(path, found.Self, file);
        if (end is not null)
            return end;
        _bin = new(file.Id, destination, await CreateMarksOfReplacedAsync(path, file));
        return new Done(Op);
    }
}
