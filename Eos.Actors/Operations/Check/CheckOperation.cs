using System.ComponentModel;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.CheckPosition;

namespace Eos.Operations;

/// <summary>
/// Runs <c>ns check</c>, which compares directories with their own and their parents' totals, quota nodes with their
/// contents, index rows with entries, and replicas with filesystems. The comparisons are independent, so a run can
/// resume where another stopped. It walks by slot if the instance has slots, otherwise by path.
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
                    ? $"'{text}' is not a range of slots within {SlotRange.All}"
                    : $"'{request.After}' is not a valid position to resume a check from"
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
            await walk.RunAsync(await FindResumePointAsync(EosPath.Root, DirectoryId.Root, tree.Path));
        }

        await visitor.CompareAsync(mostOpen: 0);
        await rows.CompareEntriesAsync();
        if (!from.Range.IsSample)
            await CompareRowsAsync(report, rows, from as InRows ?? new InRows(from.Range, IndexCheck.Indexes[0], []));
        await report.SendAsync();
        return report.Done;
    }

    /// <summary>Compares the index rows. The range with the last slot also checks snapshots and filesystems.</summary>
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

        await CheckSnapshotsAsync(report, first.Range, first.Index == UndoRows.Index ? first.After : []);
        await CompareFilesystemsAsync(report, rows);
    }

    private async Task CheckSnapshotsAsync(TreeReport report, SlotRange range, byte[] after)
    {
        var check = new TreeSnapshotCheck(Facts, Context);
        while (await check.FindLostAsync(after) is (var lost, { } next))
        {
            foreach (var file in lost)
                report.Fail(file.Path, Errno.BadMessage, $"{file.Path}: the snapshot's data is lost");
            after = next;
            report.At = new InRows(range, UndoRows.Index, after).ToString();
            await report.SendIfDueAsync();
        }
    }

    /// <summary>
    /// Checks that no filesystem has fewer replicas than index rows. Its last report misses the latest uploads, so a
    /// filesystem that seems short is queried. The rows are then recounted, because files may have been deleted.
    /// </summary>
    private async Task CompareFilesystemsAsync(TreeReport report, IndexCheck rows)
    {
        var before = await CountRowsAsync();
        var reported = Facts.View().Filesystems.ToDictionary(fs => fs.Key, fs => fs.Value.Report.Usage.Replicas);
        var suspects = reported.Keys.Where(fs => reported[fs] < before.GetValueOrDefault(fs)).ToList();
        if (suspects.Count == 0)
            return;

        var orders = suspects.Select(fs => new ReplicaOrder(fs, Facts.NewOp(), OrderKind.List, default, ""));
        var answers = await Context.OrderAsync([.. orders], Facts.Settings.RequestDeadline / 2);
        var after = await CountRowsAsync();
        foreach (var answer in answers)
        {
            var found = Math.Max(reported[answer.Fs], answer.Replicas);
            var expected = Math.Min(before[answer.Fs], after.GetValueOrDefault(answer.Fs));
            if (found < expected)
                report.Fail(
                    "/",
                    Errno.BadMessage,
                    $"filesystem {answer.Fs}: has {found} replicas, but the namespace lists {expected}"
                );
        }

        Task<Dictionary<FsId, ulong>> CountRowsAsync() =>
            rows.CountByFilesystemAsync(NamespaceIndex.Replicas, NamespaceIndex.Unlinked);
    }
}
