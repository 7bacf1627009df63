using System.ComponentModel;

namespace Eos.Journal;

/// <summary>Reads the events of a passivated persistent actor, without acquiring write access.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IEventReader
{
    /// <summary>
    /// Returns the events after a sequence number, in order, or null if some were deleted after a newer snapshot.
    /// </summary>
    Task<IReadOnlyList<object>?> ReadAsync(string persistenceId, long after);
}
