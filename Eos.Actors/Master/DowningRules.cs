using System.Collections.Immutable;
using System.ComponentModel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Master;

/// <summary>
/// Decides which members to down. A node acquires its session before it joins, and the session names its incarnation.
/// So a member that was known before the sessions were read, and has no valid session, has let it expire.
/// Reachability does not matter. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DowningRules
{
    /// <summary>Returns the nodes with valid sessions, and the remaining time of each session.</summary>
    /// <param name="sessions">The stored session rows, including expired ones.</param>
    public static ImmutableDictionary<Incarnation, TimeSpan> Holding(IEnumerable<LeaseRow> sessions) =>
        sessions
            .Where(row => row.Remaining > TimeSpan.Zero && Incarnation.Parse(row.Holder) is not null)
            .ToImmutableDictionary(row => Incarnation.Parse(row.Holder)!.Value, row => row.Remaining);

    /// <summary>Returns the members to down.</summary>
    /// <param name="known">The members when the sessions were queried, except this node, which checks itself.</param>
    /// <param name="holding">The nodes whose sessions are valid in log time, from a linearizable read.</param>
    public static ImmutableArray<Incarnation> Over(
        IEnumerable<Incarnation> known,
        ImmutableDictionary<Incarnation, TimeSpan> holding
    ) => [.. known.Where(m => !holding.ContainsKey(m))];

    /// <summary>
    /// Returns the delay until just after the first session could expire, clamped between <paramref name="shortest"/>
    /// and <paramref name="longest"/>.
    /// </summary>
    /// <param name="remaining">The remaining time of each member's session.</param>
    public static TimeSpan NextLook(IEnumerable<TimeSpan> remaining, TimeSpan shortest, TimeSpan longest)
    {
        var next = remaining.DefaultIfEmpty(longest).Min() + TimeSpan.FromMilliseconds(1);
        return next < shortest ? shortest
            : next > longest ? longest
            : next;
    }

    /// <summary>
    /// Checks whether this node has been without a valid session for so long that the others must have downed it,
    /// although they could not notify it.
    /// </summary>
    /// <param name="lastHeld">When the session was last valid, or null if never (no node relies on it).</param>
    public static bool IsIsolated(TimeSpan? lastHeld, TimeSpan now, TimeSpan patience) =>
        lastHeld is { } last && now - last >= patience;
}
