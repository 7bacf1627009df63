using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.TotalsProtocol;

namespace Eos.Namespace;

/// <summary>
/// Maintains <see cref="Totals.Changes"/>, from which the ETag of a directory is made. The count follows from the
/// stored events, so it needs no commit of its own, and it reaches the ancestors with the reports of totals.
/// </summary>
/// <remarks>
/// A count also raises the version of the report. A node of format 8 would replay a lower version, so counting starts
/// only with an event that says so.
/// </remarks>
internal static class ChangeCountRules
{
    public static DirectoryState Increment(DirectoryState s) =>
        s with
        {
            Totals = s.Totals with { Changes = s.Totals.Changes + 1 },
        };

    /// <summary>Counts an event that has turned one state into another.</summary>
    public static DirectoryState Count(DirectoryState before, IEvent e, DirectoryState after) =>
        before.Totals.Changes > 0 && IsChange(before, e, after) ? Increment(after) : after;

    /// <summary>Makes a new directory count from its beginning.</summary>
    public static Decision StartInNew(DirectoryState s, Decision decision, Facts facts) =>
        facts.CountsChanges && s.Life == Life.Unborn && decision.Events is [Begun begun, ..]
            ? decision with
            {
                Events = decision.Events.SetItem(0, begun with { CountsChanges = true }),
            }
            : decision;

    /// <summary>Makes an older directory count from its first change, which is stored in the same commit.</summary>
    /// <param name="after">The state after the decision's events.</param>
    public static Decision StartInOld(DirectoryState s, Decision decision, DirectoryState after, Facts facts) =>
        facts.CountsChanges
        && after is { Totals.Changes: 0, Life: Life.Live }
        && decision.Events.Any(e => IsChange(s, e, after))
            ? decision.And(new CountingStarted(new Stamp(default, 0, facts.Now)))
            : decision;

    private static bool IsChange(DirectoryState before, IEvent e, DirectoryState after)
    {
        if (e is TotalsHeard heard)
            return heard.Reports.Any(report => ChangesOf(before, report) != ChangesOf(after, report));
        var differs = !ReferenceEquals(before.Entries, after.Entries) || !ReferenceEquals(before.Self, after.Self);
        return differs && !IsInvisible(e);
    }

    private static ulong ChangesOf(DirectoryState s, ChildReport report) =>
        s.Totals.Rows.GetValueOrDefault(report.Child)?.Changes ?? 0;

    /// <summary>
    /// Checks for an event that no listing shows. Reads and repairs must not wake sync clients, and an open state may
    /// be lost in a crash, which would set the count back.
    /// </summary>
    private static bool IsInvisible(IEvent e) =>
        e
            is OpenStateProtocol.OpenStateSet
                or FileAccessed
                or PosixProtocol.LocksSet
                or FileLocked
                or ReplicaAttached
                or ReplicaDetached
                or ReplicasForgotten
                or PlaceTagged
                or CopiesChanged
                or GhostsDropped
                or TapeCopyDropped
                or TreeProtocol.TreeMarked
                or TreeSnapshotProtocol.SnapshotsMarked
                or TreeSnapshotSpaceProtocol.ExclusionChanged;
}
