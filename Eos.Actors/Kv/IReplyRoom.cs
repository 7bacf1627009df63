using System.ComponentModel;

namespace Eos.Kv;

/// <summary>
/// The memory budget for a caller's replies, evaluated when the query runs. It is used on the state machine's thread.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IReplyRoom
{
    /// <summary>Begins an attempt and returns its budget in bytes. Releases what an earlier attempt used.</summary>
    long Open();

    /// <summary>Records the bytes that this attempt's replies use.</summary>
    void Take(long bytes);
}
