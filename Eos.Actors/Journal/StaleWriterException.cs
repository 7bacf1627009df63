using System.ComponentModel;

namespace Eos.Journal;

/// <summary>
/// The exception thrown when another writer owns the journal, or the journal does not end at the expected sequence
/// number. The writer must stop.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StaleWriterException(string why) : Exception(why);

/// <summary>The exception thrown when it cannot be determined whether a write was stored.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UnknownOutcomeException(string why) : Exception(why);

/// <summary>
/// The exception thrown when the store rejects a write because the writer's tree has a new snapshot or role. Nothing
/// was stored, so the request can be decided again.
/// </summary>
internal sealed class TreeChangedException(string why) : Exception(why);
