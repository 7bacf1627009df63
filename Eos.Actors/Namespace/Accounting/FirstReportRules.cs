using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.TotalsProtocol;

namespace Eos.Namespace;

/// <summary>
/// Saves a new S3 folder the due mark of its first change, and so the commit that would clear it. The parent, which is
/// due anyway, stays so until it has the folder's first report. If that is lost, the parent makes the folder due.
/// </summary>
internal static class FirstReportRules
{
    private const int MaxReminders = 256;

    public static PendingReports NoteBeginning(PendingReports pending, DirectoryState s, object message) =>
        message is Begin { IsAwaited: true } && s.Life == Life.Unborn ? pending with { IsAwaited = true } : pending;

    /// <summary>A new parent awaits nothing, and a folder that gets a child may have to await it.</summary>
    public static bool NeedsNoMark(PendingReports pending, DirectoryState s, Decision decision) =>
        pending.IsAwaited && s.Totals.Version == 0 && !decision.Events.Any(e => e is ParentChanged or ChildAdded);

    /// <summary>Returns the messages to the children whose first report is missing.</summary>
    public static ImmutableArray<Effect> Remind(DirectoryState s) =>
        [
            .. from row in s.Totals.Rows.Where(row => row.Value.IsAwaited).Take(MaxReminders)
            let child = s.Entries.ChildOf(row.Key)
            where child is not null
            select new Effect.SendTotals(new ReportDue(child.Id) { Seed = child.Seed }),
        ];

    /// <summary>The master's message reminds the children of a directory that is too busy to settle.</summary>
    public static Decision HandleDue(DirectoryState s, ReportDue m, Instant now)
    {
        if (m.Seed is not { } seed)
            return new([], null, Remind(s));
        if (s.Life == Life.Gone || s.Totals.IsDue)
            return Decision.Nothing;

        var stamp = new Stamp(default, 0, now);
        var begun = s.Life == Life.Unborn ? Decision.Accept(new Begun(stamp, seed), null) : Decision.Nothing;
        return begun.And(new TotalsDue(stamp));
    }
}
