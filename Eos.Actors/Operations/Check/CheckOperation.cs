using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.CheckPosition;

namespace Eos.Operations;

/// <summary>
/// `ns check`: walks everything and compares it: directories with what they and their parents say of them, quota nodes
/// with what is in them, the rows of the indexes with the entries, replicas with what filesystems have. Each comparison
/// stands alone, so a run can begin where another has stopped. It goes by slots where there are any, else by paths.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CheckOperation(CheckNamespace request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (!Who.IsRoot)
            return Refuse(Errno.NotPermitted, "only root can check the namespace");

        if (CheckPosition.Parse(request.After) is not { } from)
            return Refuse(
                Errno.Invalid,
                request.After is [.. var text, '@']
                    ? $"'{text}' is no range of slots within {SlotRange.All}"
                    : $"'{request.After}' is no position of a check"
            );

        var report = new TreeReport(Op, Context, Facts) { At = request.After };
        var findings = new CheckFindings(report, directory => AscendAsync(directory, []));
        var rows = new IndexCheck(Context, report, Facts, findings, from.Range);
        var visitor = new CheckVisitor(Context, report, Facts, rows.Add, findings) { Rows = rows };
        if (from is InSlots slots && !await new SlotWalk(Context, report, Facts, visitor, rows).RunAsync(slots))
        {
            if (request.After.Length > 0)
                return Refuse(Errno.NotSupported, "an instance without a metadata group has no slots");

            from = new InTree("");
        }

        if (from is InTree tree)
        {
            var walk = new TreeWalk(Context, visitor, () => Caller, Facts) { LearnAsync = LearnLinkAsync };
            await walk.RunAsync(await FindWayAsync(EosPath.Root, DirectoryId.Root, tree.Path));
        }

        await visitor.CompareAsync(mostOpen: 0);
        await rows.CompareEntriesAsync();
        await CompareRowsAsync(report, rows, from as InRows ?? new InRows(from.Range, IndexCheck.Indexes[0], []));
        await report.SendAsync();
        return report.Done;
    }

    /// <summary>Filesystems belong to no slot: the range with the last slot compares them.</summary>
    private async Task CompareRowsAsync(TreeReport report, IndexCheck rows, InRows first)
    {
        foreach (var index in IndexCheck.Indexes.SkipWhile(index => index != first.Index))
        {
            var from = index == first.Index ? first : new InRows(first.Range, index, []);
            report.At = from.ToString();
            await rows.CompareRowsAsync(index, from.After);
        }

        if (first.Range.Last != SlotRange.All.Last)
            return;

        var onDisk = await rows.CountByFilesystemAsync(NamespaceIndex.Replicas, NamespaceIndex.Unlinked);
        foreach (var (id, fs) in Facts.View().Filesystems)
            Compare(fs, onDisk.GetValueOrDefault(id), report);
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
