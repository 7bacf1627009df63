using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.TotalsProtocol;

namespace Eos.Tests.Unit;

public class TotalsRulesTests
{
    /// <summary>An event that is too large for the journal would stop the directory.</summary>
    [Fact]
    public void Reports_of_very_many_children_are_stored_in_events_that_fit_into_the_journal()
    {
        const int children = 20_000;
        var rows = Enumerable
            .Range(1, children)
            .ToImmutableDictionary(i => new DirectoryId((ulong)i + 10), _ => ChildTotals.Silent);
        var begun = DirectoryModel.Begun().State;
        var state = begun with { Totals = begun.Totals with { Rows = rows } };
        var pending = PendingReports.None;
        var now = new Instant(1_700_000_000_000_000_000);
        foreach (var child in rows.Keys)
        {
            var totals = new TreeTotals(
                1,
                0,
                1ul << 50,
                now,
                [new OwnerUsage(new Owner(1_000_000, 1_000_000), new Usage(1, 1ul << 50, 1ul << 51, 0, 0))]
            );
            (pending, _) = TotalsRules.HandleReport(
                pending,
                state,
                new ReportTotals(DirectoryModel.Id, new ChildReport(child, new ChildTotals(1, false, totals)))
            );
        }

        var settings = DirectoryModel.Settings.Totals;
        var begin = now;
        while (!pending.Inbox.IsEmpty)
        {
            now += TotalsRules.TimeToNextTick(pending, state, settings, now)!.Value;
            (pending, var decision) = TotalsRules.HandleTick(pending, state, settings, now);
            foreach (var e in decision.Events)
            {
                Assert.InRange(Manifests.Find(e.GetType())!.Encode(e).Length, 1, 512 << 10);
                state = state.Apply(e);
            }
        }
        Assert.Equal((ulong)children, state.Totals.Below.Files);
        Assert.InRange(now - begin, TimeSpan.Zero, 2 * settings.Interval);
    }
}
