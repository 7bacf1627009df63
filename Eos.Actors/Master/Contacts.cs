using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Master;

/// <summary>
/// Tracks which nodes reply to the probe that this node sends at every poll. Silence is measured in polls, not in time,
/// so that a node that was paused does not consider all others unreachable. Pure.
/// </summary>
/// <param name="Places">By address, the unanswered probes in a row and whether the node ever replied.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Contacts(ImmutableSortedDictionary<string, (int Unanswered, bool HasAnswered)> Places)
{
    public static readonly Contacts None = new(
        ImmutableSortedDictionary.Create<string, (int, bool)>(StringComparer.Ordinal)
    );

    /// <summary>Records a probe to each of these addresses, and stops tracking all others.</summary>
    public Contacts Ask(IEnumerable<string> places) =>
        new(
            places.ToImmutableSortedDictionary(
                place => place,
                place =>
                    Places.TryGetValue(place, out var known) ? (known.Unanswered + 1, known.HasAnswered) : (1, false),
                StringComparer.Ordinal
            )
        );

    public Contacts Hear(string place) => Places.ContainsKey(place) ? new(Places.SetItem(place, (0, true))) : this;

    /// <summary>Checks whether the node has replied within the given number of polls.</summary>
    public bool Answers(string place, int looks) =>
        Places.TryGetValue(place, out var known) && known.HasAnswered && known.Unanswered < looks;

    /// <summary>Checks whether the node has not replied for the given number of polls.</summary>
    public bool IsSilent(string place, int looks) =>
        Places.TryGetValue(place, out var known) && known.Unanswered >= looks;
}
