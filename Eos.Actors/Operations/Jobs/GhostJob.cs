using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Removes a row without a file from a filesystem's index. The directory verifies that the file is missing.
/// </summary>
[Deletion(DeletionKind.Exempt, "Removes an index row of a file that does not exist, and no data.")]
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
                : new Refusal(Errno.TryAgain, "the index lists a file that is not in any directory")
        );
    }
}
