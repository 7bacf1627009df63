using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Checks whether the caller may upload to a path, without opening anything.</summary>
internal sealed class TrialWriteOperation(EosPath path, OpenWrite request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((real, found), end) = await LookUpInParentAsync(path, follow: true);
        if (end is not null)
            return end;
        var action = found.Entry is null ? EntryAction.Create : EntryAction.Write;
        if (Authorize(action, real, found.Self, found.Entry) is { } denied)
            return Refuse(denied, path);
        if (ReservedNames.CheckWrite(real) is { } reserved)
            return Refuse(reserved);
        return found.Entry switch
        {
            ChildEntry => Refuse(Errno.IsADirectory, $"{path}: is a directory"),
            not null when !request.Overwrite => Refuse(Errno.Exists, $"{path}: file exists"),
            _ => new Done(Op),
        };
    }
}
