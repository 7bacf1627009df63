using Eos.Kernel;

namespace Eos.Raft;

/// <summary>
/// The rebuild of a member's lost state. The member still has its log, so it keeps voting and acknowledging entries.
/// </summary>
/// <param name="Until">The entry that must be applied for the state to be complete again.</param>
internal sealed record StateRebuild(string Reason, LogIndex Until)
{
    /// <summary>Returns the status text for operators, or an empty string once the rebuild is complete.</summary>
    public string Describe(RaftState state)
    {
        if (state.AppliedUpTo >= Until && !state.NeedsSnapshot)
            return "";
        return state.Leader is null
            ? $"rebuilding: {Reason}. Waiting for a leader. If no other member can become leader, restore a backup (eos restore)"
            : $"rebuilding: {Reason}";
    }
}

/// <summary>Indicates that this member's state digest differs from the one that a majority agrees on.</summary>
internal sealed class StateDivergedException(LogIndex index)
    : InvalidOperationException(
        $"after entry {index} this member's state differs from that of a majority: it will be rebuilt at the next start"
    );

/// <summary>Indicates that a member stopped because of a damaged file. The next start tries to repair it.</summary>
internal sealed class MemberDamagedException(Exception cause) : InvalidOperationException(ErrorText.Of(cause), cause);
