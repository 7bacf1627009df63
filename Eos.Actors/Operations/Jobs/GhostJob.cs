using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Takes away a row of a filesystem's index that has no file. The directory knows whether it is a ghost.
/// </summary>
internal sealed class GhostJob(SourceItem item, FsId fs, JobStart start) : JobOperation(item, start)
{
    protected override async Task<IFinal> RunAsync()
    {
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.DropGhosts(
            Item.Directory,
            call,
            fs,
            [Item.File]
        ));
        return Ended(
            reply is DirectoryProtocol.Done
                ? null
                : new Refusal(Errno.TryAgain, "the index names a file that no directory has")
        );
    }
}
