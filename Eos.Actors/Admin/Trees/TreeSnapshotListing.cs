using Eos.Api;
using Eos.Instance;
using Eos.Operations;
using static Eos.Admin.TreeSnapshotVerbs;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>snapshot ls</c>: trees, snapshots, the holders of space, and excluded directories.</summary>
internal static class TreeSnapshotListing
{
    public static async Task<IFinal> ListAsync(TreeOperation operation)
    {
        var instance = operation.AdminContext.Instance;
        List<AdminRecord> trees = [],
            snapshots = [],
            holders = [],
            excluded = [];
        foreach (var (mark, tree) in TreeSnapshotTable.Of(instance).Trees)
        {
            if (operation.Top is { } top && tree.Top != top.Id.Value && tree.Top != top.EnclosingTree.Value)
                continue;

            var path = await operation.PathOfAsync(new(tree.Top));
            var report = await operation.ReadHistoryAsync(mark);
            trees.Add(Describe(path, tree, await operation.MeasurePreservedAsync(mark), report));

            var row = AdminRecord.Empty.Add("tree", path);
            snapshots.AddRange(tree.Snapshots.Select(snapshot => Describe(row, snapshot, report)));
            holders.AddRange(report.Holders.Select(held => Describe(row, held)));

            var paths = await operation.PathsOfAsync(ExcludedDirectories.Of(instance).AtOrBelow(new(tree.Top)));
            excluded.AddRange(paths.Order(StringComparer.Ordinal).Select(one => row.Add("excluded", one)));
        }

        return operation.Answer([.. trees, .. snapshots, .. holders, .. excluded]);
    }

    private static AdminRecord Describe(
        string path,
        TreeSnapshotSettings tree,
        TreeCounts held,
        HistoryReport report
    ) =>
        AdminRecord
            .Empty.Add("path", path)
            .Add("state", tree.Error.Length > 0 ? "failed" : $"{tree.State}".ToLowerInvariant())
            .Add("schedule", $"{tree.Schedule}")
            .Add("lock.seconds", (ulong)tree.Schedule.LockSeconds)
            .Add("snapshots", (ulong)tree.Snapshots.Length)
            .Add("held.files", held.Files)
            .Add("held.bytes", held.Bytes)
            .Add("limit", tree.MaxBytes)
            .Add("error", tree.Error)
            .Add("paused", TimeOf(tree.PausedAt))
            .Add("allowance", tree.Allowance?.ToString() ?? "off")
            .Add("measured", TimeOf(report.MeasuredAt))
            .Add("limit.percent", (ulong)tree.MaxPercent);

    private static AdminRecord Describe(AdminRecord row, TreeSnapshot snapshot, HistoryReport report) =>
        row.Add("name", snapshot.Name)
            .Add("created", TimeOf(snapshot.CreatedAt))
            .Add("kind", snapshot.IsScheduled ? "scheduled" : "manual")
            .Add("locked", TimeOf(snapshot.LockedUntil))
            .Add("synced", TimeOf(snapshot.SyncedAt))
            .Add("expires", TimeOf(snapshot.KeptUntil > 0 ? snapshot.EarliestExpiry : 0))
            .Add("frees.bytes", report.Exclusive.GetValueOrDefault(snapshot.Epoch));

    private static AdminRecord Describe(AdminRecord row, HeldHistory held) =>
        row.Add("type", held.Holder.Kind)
            .Add("holder", held.Holder.Name)
            .Add("files", held.Files)
            .Add("bytes", held.Bytes)
            .Add("physical.bytes", held.Physical)
            .Add("excess.bytes", held.Excess);
}
