using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Namespace;

/// <summary>
/// Signals that deciding a command or applying an event touched pages that are not in memory. Both are pure, so the
/// caller loads the pages and retries. This is not an error, and never leaves the directory's actor.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PagesAwayException(ImmutableArray<EntryPage> pages)
    : Exception("the operation needs pages that are not in memory")
{
    /// <summary>Pages to read into memory.</summary>
    public ImmutableArray<EntryPage> Pages => pages;
}

/// <summary>
/// Signals that a decision needs to find entries by id across many pages, or needs the totals of all entries. The
/// caller builds <see cref="EntryIdIndex"/> from all pages and retries.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NumbersAwayException() : Exception("the table of entry ids is not in memory");
