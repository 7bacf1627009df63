using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// `ns check`: walks everything and compares it: directories with what they and their parents say of them, quota nodes
/// with what is in them, the rows of the indexes with the entries, replicas with what filesystems have. Each comparison
/// stands alone, so a run can begin where another has stopped.
/// </summary>
public sealed class CheckOperation(CheckNamespace request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (!Who.IsRoot)
            return Refuse(Errno.NotPermitted, "only root can check the namespace");

        var position = CheckPosition.Parse(request.After);
        if (position is null && request.After is not ("" or ['/', ..]))
            return Refuse(Errno.Invalid, $"'{request.After}' is no position of a check");

        var report = new TreeReport(Op, Context, Facts) { At = request.After };
        var rows = new IndexCheck(Context, report, Facts);
        if (position is null)
            await WalkAsync(report, rows);
        foreach (var index in IndexCheck.Indexes.SkipWhile(index => position is not null && index != position.Index))
        {
            var from = index == position?.Index ? position : new CheckPosition(index, []);
            report.At = from.ToString();
            await rows.CompareRowsAsync(index, from.After);
        }

        var onDisk = await rows.CountByFilesystemAsync(NamespaceIndex.Replicas, NamespaceIndex.Unlinked);
        foreach (var (id, fs) in Facts.View().Filesystems)
            Compare(fs, onDisk.GetValueOrDefault(id), report);
        await report.SendAsync();
        return report.Done;
    }

    private async Task WalkAsync(TreeReport report, IndexCheck rows)
    {
        var visitor = new CheckVisitor(Context, report, Facts, rows.Add) { Rows = rows };
        var walk = new TreeWalk(Context, visitor, () => Caller, Facts) { LearnAsync = LearnLinkAsync };
        await walk.RunAsync(await FindWayAsync(EosPath.Root, DirectoryId.Root, request.After));
        await visitor.CompareAsync(mostOpen: 0);
        await rows.CompareEntriesAsync();
    }

    /// <summary>
    /// A filesystem reports what it has now and then, and uploads that are under way lie there too: it may have a
    /// little more, and not less.
    /// </summary>
    private static void Compare(ViewState.Heard fs, ulong rows, TreeReport report)
    {
        if (fs.Report.Usage.Replicas < rows)
            report.Fail(
                "/",
                Errno.BadMessage,
                $"filesystem {fs.Report.Identity.Id}: has {fs.Report.Usage.Replicas} replicas, but directories say "
                    + $"{rows}"
            );
    }
}
