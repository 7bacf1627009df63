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
        var census = new HistoryCensus(tree.Settings.Allowance, null, eos.Now);
        HistoryReport? expected = null;
        while (expected is null)
            expected = eos.Do(context => census.StepAsync(new(mark, eos.Facts, context)));

        Assert.Equal(
            expected.Holders.OrderBy(held => held.Holder.Path),
            report.Holders.OrderBy(held => held.Holder.Path)
        );
        Assert.Equal(expected.Exclusive.OrderBy(one => one.Key), report.Exclusive.OrderBy(one => one.Key));
    }

    /// <summary>Deletes the preserved files that no snapshot needs, and returns the size of the others.</summary>
    public static ulong CleanAndCount(this SnapshotsInMemory tree)
    {
        tree.Clean();
        tree.Eos.Settle();
        return tree.InStore(store => store.MeasureAsync()).Bytes;
    }
}
