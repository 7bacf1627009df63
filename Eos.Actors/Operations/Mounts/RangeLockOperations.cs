using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The base of the requests for <c>fcntl</c> and <c>flock</c> locks.</summary>
internal abstract class RangeLockOperation(IPathRequest request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    /// <summary>Recalls the lock delegations of other mounts, and makes the client repeat its request.</summary>
    protected async Task<IFinal> RecallAsync(FoundFile file, ulong mount)
    {
        // Under the request's own id, the stored recall would answer the retry as if the lock had been granted.
        var claim = new LockClaim(mount, [], IsRenewal: false);
        await ChangeWithOwnIdAsync(call => new PosixProtocol.SetLocks(
            file.Parent,
            call,
            file.Entry.Name,
            file.Record.Id,
            claim
        )
        {
            IsRecall = true,
        });
        return new Unknown(Op, "another mount is reporting its locks on the file");
    }
}

/// <summary>Replaces a mount's locks on a file.</summary>
internal sealed class HoldLocksOperation(HoldLocks request, VirtualIdentity who, OperationFacts facts)
    : RangeLockOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (found is not FoundFile file || file.Record.Inode != request.Inode)
            return Refuse(Errno.Stale, $"{found.Path}: the path now refers to a different file");

        if (
            request.Claim is { IsRenewal: false } and not { Locks.IsEmpty: true, Delegation.IsEmpty: true }
            && Authorize(EntryAction.Write, file.Path) is not null
            && Authorize(EntryAction.Read, file.Path) is { } denied
        )
            return Refuse(denied, file.Path);
        var command = new PosixProtocol.SetLocks(file.Parent, Call, file.Entry.Name, file.Record.Id, request.Claim);
        var reply = await AskAsync(command);
        return reply is DirectoryProtocol.Refused { Why: Errno.Busy }
            ? await RecallAsync(file, request.Claim.Mount)
            : OutcomeOf(reply, found.Path);
    }
}

/// <summary>Implements <c>F_GETLK</c>, and a mount's check of its lock delegation.</summary>
internal sealed class ReadLocksOperation(ReadLocks request, VirtualIdentity who, OperationFacts facts)
    : RangeLockOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        var none = new Locks(Op, []);
        if (found is not FoundFile file)
            return none;
        if (request.DelegatedInode != 0)
            return
                file.Record.Inode == request.DelegatedInode && RangeLockRules.IsDelegatedTo(file.Record, request.Mount)
                ? none with
                {
                    DelegatedIn = file.Parent.Value,
                }
                : none;

        var now = Facts.Now;
        return RangeLockRules.IsDelegatedToOther(file.Record, request.Mount, now)
            ? await RecallAsync(file, request.Mount)
            : new Locks(Op, [.. RangeLockRules.LocksOfOtherMounts(file.Entry, request.Mount, now)]);
    }
}
