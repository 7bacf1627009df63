using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.TotalsProtocol;

namespace Eos.Namespace;

/// <summary>
/// Decides when a directory stores its children's reports and reports to its parent: almost immediately after an idle
/// period, and then once per interval.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TotalsRules
{
    private const int MaxDoublings = 5;

    /// <summary>
    /// The max number of child and owner rows, of about 60 bytes each, in one event. The event must fit in the journal
    /// however many children report at once.
    /// </summary>
    private const int MaxRows = 4000;

    /// <summary>
    /// Adds to the decision the event that marks a report as due, if needed. The mark's index row allows a passivated
    /// directory to be found and woken.
    /// </summary>
    public static Decision WithDueMark(DirectoryState s, Decision decision, Instant now) =>
        WithDueMark(s, decision, decision.Events.Aggregate(s, (state, e) => state.Apply(e)), now);

    /// <param name="after">The state after the decision's events.</param>
    internal static Decision WithDueMark(DirectoryState s, Decision decision, DirectoryState after, Instant now)
    {
        var isMarked = s.Totals.IsDue && !decision.Events.Any(e => e is Buried);
        if (decision.Events.IsEmpty || isMarked || after.Self is null)
            return decision;

        var stamp = new Stamp(default, 0, now);
        if (after.Life == Life.Gone)
            return after.Totals.IsDue ? decision.And(new TotalsSettled(stamp)) : decision;
        var isNews = HasParent(after) && after.Totals.Version != s.Totals.Version;
        return isNews && !after.Totals.IsDue ? decision.And(new TotalsDue(stamp)) : decision;
    }

    /// <summary>Queues a child's report. Acknowledges a stored version again, and ignores non-children.</summary>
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
            return (pending, new Decision([], null, [Acknowledge(s, child, row.Version)]));
        if (pending.Inbox.TryGetValue(child, out var waiting) && waiting.Row.Version >= version)
            return (pending, Decision.Nothing);
        return (pending with { Inbox = pending.Inbox.SetItem(child, m.Report) }, Decision.Nothing);
    }

    /// <summary>Handles a parent's acknowledgement. Ignores one from a former parent.</summary>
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

    /// <summary>Returns the delay until the next tick, or null if there is nothing to do.</summary>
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
        if (s.Life is not (Life.Live or Life.Sealed) || !HasParent(s) || !MayOweReport(pending, s))
            return null;
        if (IsParentUpToDate(pending, s))
            return s.Totals.IsDue ? TimeTo(pending.LastActivity + settings.SettleAfter) : null;
        return TimeTo(pending.Sent is { } sent ? sent.At + RetryAfter(settings, sent.Tries) : nextInterval);

        TimeSpan TimeTo(Instant due)
        {
            var soonest = settings.Interval / 10;
            return due > now + soonest ? due - now : soonest;
        }
    }

    /// <summary>
    /// Stores the children's reports, and sends new totals to the parent or records that the parent is up to date.
    /// Reports that do not fit in one event are left for an early next tick.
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
        var heard = TakeBatch(news);
        if (!heard.IsEmpty)
        {
            var stored = new TotalsHeard(stamp, heard);
            var confirmations = heard.Select(report => Acknowledge(s, report.Child, report.Row.Version));
            decision = Decision.Accept(stored, null, [.. confirmations]);
            after = s.Apply(stored);
        }
        var isAll = heard.Length == news.Length;
        var next = isAll ? pending.WithoutInbox() : pending.WithoutReportsOf(heard);

        var isNew = MayOweReport(next, after) || after.Totals.Version != s.Totals.Version;
        if (HasParent(after) && !IsParentUpToDate(next, after) && isNew)
        {
            if (next.Sent is not { } sent || now - sent.At >= RetryAfter(settings, sent.Tries))
            {
                decision = decision.And(new Effect.SendTotals(new ReportTotals(after.Self!.Parent, after.Report)));
                next = next.WithSent(after.Totals.Version, now);
            }
        }
        else if (
            after.Totals.IsDue
            && IsParentUpToDate(next, after)
            && now - pending.LastActivity >= settings.SettleAfter
        )
        {
            var reminders = FirstReportRules.Remind(after);
            decision = reminders.IsEmpty
                ? decision.And(new TotalsSettled(stamp))
                : decision with
                {
                    Effects = decision.Effects.AddRange(reminders),
                };
        }

        var isIdle = decision.Events.IsEmpty && decision.Effects.IsEmpty;
        return (isIdle || !isAll ? next : next with { LastActivity = now }, decision);
    }

    /// <summary>Returns as many reports as fit in one event, and at least one.</summary>
    private static ImmutableArray<ChildReport> TakeBatch(ImmutableArray<ChildReport> reports)
    {
        var count = 0;
        var rows = 0;
        while (count < reports.Length && (count == 0 || rows + RowsOf(reports[count]) <= MaxRows))
            rows += RowsOf(reports[count++]);
        return reports[..count];

        static int RowsOf(ChildReport report) => 1 + report.Row.Totals.Usage.Length;
    }

    private static bool MayOweReport(PendingReports pending, DirectoryState s) =>
        s.Totals.IsDue || (pending.IsAwaited && s.Totals.Version > 0);

    private static bool HasParent(DirectoryState s) =>
        s.Self is { } self && self.Id != DirectoryId.Root && self.Parent != default;

    private static bool IsParentUpToDate(PendingReports pending, DirectoryState s) =>
        pending.Kept is { } kept && kept.Parent == s.Self!.Parent && kept.Version >= s.Totals.Version;

    /// <summary>Returns the retry delay: three intervals at first, doubling with each attempt up to a limit.</summary>
    private static TimeSpan RetryAfter(TotalsSettings settings, int tries) =>
        settings.Interval * (3 << Math.Min(tries - 1, MaxDoublings));

    private static Effect Acknowledge(DirectoryState s, DirectoryId child, ulong version) =>
        new Effect.SendTotals(new TotalsKept(child, s.Self!.Id, version));
}
