using System.Globalization;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>
/// Creates the startup log lines of a member: one when its files are open, and one when the state machine has caught up
/// with the log. The time between them is spent replaying entries that the state file did not yet contain.
/// </summary>
internal sealed class StartReport(RaftState start, Instant begun, Instant opened)
{
    private bool _done = start.AppliedUpTo == start.Log.Last.Index;

    public string Opened =>
        $"opened its files in {Milliseconds(opened - begun)} ms: the log has entries {start.Log.Base.Index.Next} to {start.Log.Last.Index}, the state has applied {start.AppliedUpTo}, so {start.Log.Last.Index - start.AppliedUpTo} must be replayed";

    /// <summary>Returns the log line for the end of the replay, exactly once, and null on all other calls.</summary>
    public string? Applied(LogIndex upTo, Instant now)
    {
        if (_done || upTo < start.Log.Last.Index)
            return null;
        _done = true;
        return $"has applied entry {start.Log.Last.Index}, the last in its log at startup, {Milliseconds(now - opened)} ms after opening its files";
    }

    private static string Milliseconds(TimeSpan time) =>
        Math.Round(time.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
}
