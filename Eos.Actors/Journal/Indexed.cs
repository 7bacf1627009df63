using System.Collections.Immutable;
using System.ComponentModel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// An event with the index rows that it changes. The metadata store's journal stores the event and updates the rows
/// atomically, so that indexes cannot drift. Other journals do not support this type.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Indexed(object Event, ImmutableArray<IndexOp> Rows);
