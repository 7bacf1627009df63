using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Namespace;

/// <summary>
/// A decision or a fold touched pages that are not in memory. Both are pure: whoever asked reads the pages, and asks
/// again. No error, and never seen outside the directory's actor.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PagesAwayException(ImmutableArray<EntryPage> pages)
    : Exception("pages that are not in memory were touched")
{
    /// <summary>Pages to read into memory.</summary>
    public ImmutableArray<EntryPage> Pages => pages;
}

/// <summary>
/// A decision looked for entries by number that may be in many pages, or must know what all entries come to. Whoever
/// asked has all pages read once (<see cref="EntryNumbers"/>), and asks again.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NumbersAwayException() : Exception("which entry has which number is not in memory");
