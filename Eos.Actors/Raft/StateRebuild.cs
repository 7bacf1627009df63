namespace Eos.Raft;

/// <summary>
/// A member has lost its state, but not its log. It keeps voting and acknowledging entries meanwhile.
/// </summary>
/// <param name="Until">The state is complete again when it has applied this entry.</param>
internal sealed record StateRebuild(string Reason, LogIndex Until)
{
    /// <summary>What operators are told.</summary>
    public string Describe(RaftState state)
    {
        if (state.AppliedUpTo >= Until && !state.NeedsSnapshot)
            return "";
        return state.Leader is null
            ? $"rebuilding: {Reason}. It waits for a leader. If no other member can lead, restore a backup "
                + "(eos restore)"
            : $"rebuilding: {Reason}";
    }
}

/// <summary>A majority of the members agrees on another digest than this member has.</summary>
internal sealed class StateDivergedException(LogIndex index)
    : InvalidOperationException(
        $"after entry {index} this member's state differs from that of a majority: it is rebuilt at the next start"
    );

/// <summary>A member has stopped because a file is damaged. Its next start repairs that if it can.</summary>
internal sealed class MemberDamagedException(Exception cause) : InvalidOperationException(cause.Message, cause);
