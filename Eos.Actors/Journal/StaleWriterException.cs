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
