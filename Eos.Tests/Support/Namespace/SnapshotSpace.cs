using Eos.Operations;
using Eos.Services;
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

    /// <summary>Runs a census and stores its report, as the worker would.</summary>
    public static HistoryReport Measure(this SnapshotsInMemory tree)
    {
        var (eos, mark) = (tree.Eos, tree.Mark);
        eos.Settle();
        var census = new HistoryCensus(tree.Settings.Allowance, null, eos.Now);
        HistoryReport? report = null;
        while (report is null)
            report = eos.Do(context => census.StepAsync(new(mark, eos.Facts, context)));
        eos.Rows.Apply(default, [TreeDependencies.Set(TreeRows.Key(mark, TreeRows.History), report)]);
        return report;
    }

    /// <summary>Deletes the preserved files that no snapshot needs, and returns the size of the others.</summary>
    public static ulong CleanAndCount(this SnapshotsInMemory tree)
    {
        tree.Clean();
        tree.Eos.Settle();
        return tree.InStore(store => store.MeasureAsync()).Bytes;
    }
}
