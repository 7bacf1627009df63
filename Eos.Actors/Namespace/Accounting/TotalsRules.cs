using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.TotalsProtocol;

namespace Eos.Namespace;

/// <summary>
/// When a directory stores what its children reported and reports to its parent: the first after a quiet time nearly at
/// once, then once an interval.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TotalsRules
{
    private const int MaxDoublings = 5;

    /// <summary>
    /// Children and owners in one event, some 60 bytes each: it must fit into the journal, however many children report
    /// at once.
    /// </summary>
    private const int MaxRows = 4000;

    /// <summary>
    /// The decision, and with it the event that marks the directory as owing a report. By the mark's row in the index a
    /// directory is found and woken when it sleeps.
    /// </summary>
    public static Decision WithDueMark(DirectoryState s, Decision decision, Instant now)
    {
        var isMarked = s.Totals.IsDue && !decision.Events.Any(e => e is Buried);
        if (decision.Events.IsEmpty || isMarked)
            return decision;
        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        if (after.Self is null)
            return decision;

        var stamp = new Stamp(default, 0, now);
        if (after.Life == Life.Gone)
            return after.Totals.IsDue ? decision.And(new TotalsSettled(stamp)) : decision;
        var isNews = HasParent(after) && after.Totals.Version != s.Totals.Version;
        return isNews ? decision.And(new TotalsDue(stamp)) : decision;
    }

    /// <summary>A child reports. What is stored already is answered again; who is no child is not.</summary>
    public static (PendingReports Pending, Decision Decision) HandleReport(
        PendingReports pending,
        DirectoryState s,
        ReportTotals m
    )
    {
        var child = m.Report.Child;
        var version = m.Report.Row.Version;
        if (s.Life is not (Life.Live or Life.Sealed) || !s.Totals.Rows.TryGetValue(child, out var row))
            return (pending, Decision.Nothing);
        if (version <= row.Version)
            return (pending, new Decision([], null, [Confirm(s, child, row.Version)]));
        if (pending.Inbox.TryGetValue(child, out var waiting) && waiting.Row.Version >= version)
            return (pending, Decision.Nothing);
        return (pending with { Inbox = pending.Inbox.SetItem(child, m.Report) }, Decision.Nothing);
    }

    /// <summary>A parent has stored a report. One that is the parent no more does not count.</summary>
    public static PendingReports HandleKept(PendingReports pending, DirectoryState s, TotalsKept m)
    {
        if (s.Self is null || m.Parent != s.Self.Parent)
            return pending;
        var isOld = pending.Kept is { } kept && kept.Parent == m.Parent && kept.Version > m.Version;
        var isAwaitingNewer = pending.Sent is { } sent && sent.Version > m.Version;
        return pending with
        {
            Kept = isOld ? pending.Kept : (m.Parent, m.Version),
            Sent = isAwaitingNewer ? pending.Sent : null,
        };
    }

    /// <summary>How long until there is something to do; null: nothing.</summary>
    public static TimeSpan? TimeToNextTick(
        PendingReports pending,
        DirectoryState s,
        TotalsSettings settings,
        Instant now
    )
    {
        var nextInterval = pending.LastActivity + settings.Interval;
        if (!pending.Inbox.IsEmpty)
            return TimeTo(nextInterval);
        if (s.Life is not (Life.Live or Life.Sealed) || !HasParent(s) || !s.Totals.IsDue)
            return null;
        if (ParentKnowsAll(pending, s))
            return TimeTo(pending.LastActivity + settings.SettleAfter);
        return TimeTo(pending.Sent is { } sent ? sent.At + RetryAfter(settings, sent.Tries) : nextInterval);

        TimeSpan TimeTo(Instant due)
        {
            var soonest = settings.Interval / 10;
            return due > now + soonest ? due - now : soonest;
        }
    }

    /// <summary>
    /// Stores what children reported, reports to the parent what is new, or notes that it knows everything. What is too
    /// much for one event has the next tick, soon.
    /// </summary>
    public static (PendingReports Pending, Decision Decision) HandleTick(
        PendingReports pending,
        DirectoryState s,
        TotalsSettings settings,
        Instant now
    )
    {
        if (s.Life is not (Life.Live or Life.Sealed))
            return (PendingReports.None, Decision.Nothing);
        var stamp = new Stamp(default, 0, now);
        var decision = Decision.Nothing;
        var after = s;

        var news = s.Totals.News(pending.Inbox.Values);
        var heard = FirstOf(news);
        if (!heard.IsEmpty)
        {
            var stored = new TotalsHeard(stamp, heard);
            var confirmations = heard.Select(report => Confirm(s, report.Child, report.Row.Version));
            decision = Decision.Accept(stored, null, [.. confirmations]);
            after = s.Apply(stored);
        }
        var isAll = heard.Length == news.Length;
        var next = isAll ? pending.WithoutInbox() : pending.WithoutReportsOf(heard);

        var isNew = after.Totals.IsDue || after.Totals.Version != s.Totals.Version;
        if (HasParent(after) && !ParentKnowsAll(next, after) && isNew)
        {
            if (next.Sent is not { } sent || now - sent.At >= RetryAfter(settings, sent.Tries))
            {
                decision = decision.And(new Effect.SendTotals(new ReportTotals(after.Self!.Parent, after.Report)));
                next = next.WithSent(after.Totals.Version, now);
            }
        }
        else if (
            after.Totals.IsDue
            && ParentKnowsAll(next, after)
            && now - pending.LastActivity >= settings.SettleAfter
        )
        {
            decision = decision.And(new TotalsSettled(stamp));
        }

        var isIdle = decision.Events.IsEmpty && decision.Effects.IsEmpty;
        return (isIdle || !isAll ? next : next with { LastActivity = now }, decision);
    }

    /// <summary>So many reports as fit into one event, and at least one.</summary>
    private static ImmutableArray<ChildReport> FirstOf(ImmutableArray<ChildReport> reports)
    {
        var count = 0;
        var rows = 0;
        while (count < reports.Length && (count == 0 || rows + RowsOf(reports[count]) <= MaxRows))
            rows += RowsOf(reports[count++]);
        return reports[..count];

        static int RowsOf(ChildReport report) => 1 + report.Row.Totals.Usage.Length;
    }

    /// <summary>The root reports to nobody.</summary>
    private static bool HasParent(DirectoryState s) =>
        s.Self is { } self && self.Id != DirectoryId.Root && self.Parent != default;

    private static bool ParentKnowsAll(PendingReports pending, DirectoryState s) =>
        pending.Kept is { } kept && kept.Parent == s.Self!.Parent && kept.Version >= s.Totals.Version;

    /// <summary>Three intervals, then twice as long each time.</summary>
    private static TimeSpan RetryAfter(TotalsSettings settings, int tries) =>
        settings.Interval * (3 << Math.Min(tries - 1, MaxDoublings));

    private static Effect Confirm(DirectoryState s, DirectoryId child, ulong version) =>
        new Effect.SendTotals(new TotalsKept(child, s.Self!.Id, version));
}
