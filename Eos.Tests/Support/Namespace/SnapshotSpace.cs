using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

internal static class SnapshotSpace
{
    /// <summary>Runs a <c>snapshot</c> command as root.</summary>
    public static Report Must(this SnapshotsInMemory tree, string command)
    {
        var answer = tree.Try(command);
        Assert.True(answer is Report, $"{command}: {answer}");
        return (Report)answer;
    }

    /// <summary>Lets the worker finish, and returns its report.</summary>
    public static HistoryReport Measure(this SnapshotsInMemory tree)
    {
        tree.Eos.Settle();
        Assert.True(tree.Clean());
        return tree.Eos.Do(context => HistoryReport.ReadAsync(context, tree.Mark));
    }

    /// <summary>Asserts that the worker's report equals a census of all preserved files.</summary>
    public static void AssertReportIsComplete(this SnapshotsInMemory tree)
    {
        var (eos, mark) = (tree.Eos, tree.Mark);
        var report = tree.Measure();
        var files = eos.Do(context => MeasureAllAsync(mark, eos.Facts, context));

        Assert.Equal(
            from file in files
            group file.Usage by file.Holder into held
            orderby held.Key.Path
            select (
                held.Key,
                (ulong)held.Count(),
                Sum(held.Select(one => one.Logical)),
                Sum(held.Select(one => one.Physical))
            ),
            from held in report.Holders
            orderby held.Holder.Path
            select (held.Holder, held.Files, held.Bytes, held.Physical)
        );
        Assert.Equal(
            from file in files
            where file.OnlyEpoch > 0
            group file.Usage.Logical by file.OnlyEpoch into sizes
            orderby sizes.Key
            select KeyValuePair.Create(sizes.Key, Sum(sizes)),
            report.Exclusive.OrderBy(one => one.Key)
        );
        foreach (var held in tree.Settings.Allowance is null ? [] : report.Holders)
            Assert.Equal(
                held,
                eos.Do(context =>
                    new HistoryQuota(mark, eos.Facts, context).ChargeAsync(
                        held with
                        {
                            Node = 0,
                            Excess = 0,
                        },
                        tree.Settings.Allowance
                    )
                )
            );

        static ulong Sum(IEnumerable<ulong> sizes) => sizes.Aggregate((sum, size) => sum + size);
    }

    /// <summary>Deletes the preserved files that no snapshot needs, and returns the size of the others.</summary>
    public static ulong CleanAndCount(this SnapshotsInMemory tree)
    {
        tree.Clean();
        tree.Eos.Settle();
        return tree.InStore(store => store.MeasureAsync()).Bytes;
    }

    private static async Task<List<MeasuredFile>> MeasureAllAsync(
        DirectoryId mark,
        OperationFacts facts,
        IOperationContext context
    )
    {
        var store = new TreeSnapshotStore(mark, facts, context);
        var meter = new HistoryMeter(mark, facts, context);
        var files = new List<MeasuredFile>();
        for (var shard = 0; shard < TreeSnapshotIds.StoreDirectories; shard++)
        for (var next = ""; next is { } after; )
        {
            (var entries, next) = await store.ReadFilesAsync(shard, after);
            foreach (var entry in entries)
                if (await meter.MeasureAsync(entry) is { } file)
                    files.Add(file);
        }

        return files;
    }
}
