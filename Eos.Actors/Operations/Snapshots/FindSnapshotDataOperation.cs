using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Gives a data server a capability for the file that holds what its client reads from a snapshot.</summary>
/// <param name="read">The client's capability.</param>
internal sealed class FindSnapshotDataOperation(Head head, Capability read, OperationFacts facts)
    : ReplicaOperation(head, TreeSnapshotStore.Keeper, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (mark, name, _) = read.Snapshot!;
        var data = await new PreservedFiles(mark, Facts, Context).FindDataAsync(name, read.Content.Size ?? 0);
        if (data.File is not { } file)
            return data.IsInTransit
                ? new Unknown(Op, $"{read.Path}: its data is being moved")
                : Refuse(Errno.Stale, $"{read.Path}: the snapshot no longer has this file");

        var serving = Serving(file);
        if (serving.Length < file.Content.Layout.Needed)
            return Refuse(Errno.NetworkUnreachable, $"{read.Path}: too few of its filesystems are online");

        var capability = Capability(EosPath.ParseUnchecked(read.Path), data.Directory, file, serving);
        return new Redirect(Op, "", 0, read.Path, capability, file.Id, file.Open, file.Content.Size);
    }
}
