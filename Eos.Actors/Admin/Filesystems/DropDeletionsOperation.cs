using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>fs dropdeletion</c>, which discards a filesystem's pending deletions. Each request handles a batch of
/// index rows; the client repeats it until none are left.
/// </summary>
/// <param name="isKnown">Whether the filesystem exists. If not, and nothing is pending, the result is ENOENT.</param>
internal sealed class DropDeletionsOperation(
    Administer request,
    FsId fs,
    bool isKnown,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(request.Head, who, facts)
{
    /// <summary>The number of rows per page, and the max number of pages per request.</summary>
    private const int PageSize = 1000,
        Pages = 10;

    protected override async Task<IFinal> RunAsync()
    {
        var after =
            request.From == 0 ? default(ReadOnlyMemory<byte>) : NamespaceIndex.Key(fs, new FileId(request.From));
        var pages = 0;
        await foreach (
            var read in Context.ReadRowPagesAsync(NamespaceIndex.Unlinked, NamespaceIndex.Key(fs), PageSize, after)
        )
        {
            if (read is null)
                return Refuse(Errno.NotSupported, "cannot list pending deletions: this instance has no indexes");
            if (!isKnown && read.Rows.IsEmpty && request.From == 0)
                return Refuse(
                    Errno.NoEntry,
                    $"there is no filesystem '{fs}', and no deletions are pending for that id"
                );
            var files = read.Rows.GroupBy(
                row => NamespaceIndex.DirectoryOf(row.Value.Span),
                row => NamespaceIndex.FileOf(row.Key.Span)
            );
            var replies = await ChangeEachAsync(files, (some, call) =>
                new DirectoryProtocol.ForgetDeletions(some.Key, call, fs, [.. some])
            );
            if (replies.OfType<DirectoryProtocol.Refused>().FirstOrDefault() is { } refused)
                return Refuse(refused.Why, $"fsid={fs}: {refused.Text}");
            if (read.More && ++pages == Pages)
                return new Report(Op, [], [], NamespaceIndex.FileOf(read.Rows[^1].Key.Span).Value);
        }
        return new Report(Op, [], [$"success: dropped deletions on fsid={fs}"]);
    }
}
