using System.ComponentModel;
using System.Globalization;

namespace Eos.Master;

/// <summary>A broken link: one node cannot reach another, although both have valid sessions.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Cut(Incarnation From, Incarnation To)
{
    /// <summary>Formats a node's report: its own uid, followed by the nodes that it cannot reach.</summary>
    public static string Text(Incarnation from, IEnumerable<Incarnation> silent) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{from.Uid} {string.Join(',', silent.Select(s => s.ToString()).Order(StringComparer.Ordinal))}"
        );

    /// <summary>Parses the output of <see cref="Text"/>. Returns nothing for malformed text.</summary>
    public static IEnumerable<Cut> Parse(string place, string text) =>
        text.Split(' ') is [var uid, var silent]
        && int.TryParse(uid, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? silent
                .Split(',')
                .Select(Incarnation.Parse)
                .OfType<Incarnation>()
                .Select(to => new Cut(new Incarnation(place, number), to))
            : [];
}

/// <summary>
/// Resolves partial partitions. Two members that reach the metadata store but not each other block cluster convergence,
/// yet neither loses its session. Exactly one must leave, so all nodes decide from the stored state, and the chosen
/// node records that it is leaving only if that state is unchanged. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CutRules
{
    /// <summary>
    /// Returns the next node that must leave, or null. Prefers an unregistered node, then the one with the most broken
    /// links, then one that is not the master, then the last by name.
    /// </summary>
    /// <param name="sessions">The nodes with valid sessions. Other nodes are downed anyway.</param>
    public static Incarnation? Leaver(ClusterRoll roll, IReadOnlySet<Incarnation> sessions, Incarnation? master)
    {
        var others = roll
            .Cuts.Where(cut => cut.From != cut.To && Stays(cut.From) && Stays(cut.To))
            .SelectMany(cut => new[] { cut, new Cut(cut.To, cut.From) })
            .Distinct()
            .ToLookup(cut => cut.From);
        return others
            .OrderBy(node => roll.Has(node.Key))
            .ThenByDescending(node => node.Count())
            .ThenBy(node => node.Key == master)
            .ThenByDescending(node => node.Key.ToString(), StringComparer.Ordinal)
            .Select(node => (Incarnation?)node.Key)
            .FirstOrDefault();

        bool Stays(Incarnation node) => sessions.Contains(node) && !roll.Leavers.Contains(node);
    }
}
