using Eos.Kernel;

namespace Eos.Raft;

/// <summary>
/// Decides when a member's rules get a <see cref="RaftProtocol.Tick"/>. A busy member ticks ten times per heartbeat
/// interval, in rounds that it runs anyway. An idle member sets a timer for its next deadline.
/// </summary>
internal sealed class TickSchedule(TimeSpan heartbeat)
{
    private const int TicksPerHeartbeat = 10;

    private Instant _earliestTick = new(long.MinValue);
    private Instant? _timerDue;

    /// <summary>Returns whether a round that begins now includes a tick.</summary>
    public bool TryTick(Instant now)
    {
        if (now < _earliestTick)
            return false;
        _earliestTick = now + (heartbeat / TicksPerHeartbeat);
        return true;
    }

    public void TimerFired() => _timerDue = null;

    /// <summary>Returns the delay of a new timer, or null if the running timer fires early enough.</summary>
    /// <param name="hasDeferredWork">Whether messages or committed entries are waiting for the next tick.</param>
    public TimeSpan? NextTimer(RaftState state, bool hasDeferredWork, Instant now)
    {
        // The limit of one heartbeat interval covers work without a deadline, such as trimming the log.
        var deadline = hasDeferredWork ? now : Min(NextDeadline(state, now), now + heartbeat);
        var due = Max(deadline, _earliestTick);
        if (_timerDue is { } running && running <= due)
            return null;

        _timerDue = due;
        return Max(due, now) - now;
    }

    /// <summary>Returns the earliest time at which a tick may start an election, send or time out anything.</summary>
    private static Instant NextDeadline(RaftState state, Instant now)
    {
        if (state.Lead is not { } lead)
            return state.Deadline;
        if (state.DiskBroken || lead.Successor is not null)
            return now;

        var quorumTimeout = Max(Lease.QuorumContact(state, now), lead.Since) + state.Settings.ElectionMax;
        var deadline = Min(lead.LastHeartbeat + state.Settings.Heartbeat, quorumTimeout);
        foreach (var (_, peer) in lead.Peers)
        {
            if (peer.Waiting is { } since)
                deadline = Min(deadline, since + Replication.ResponseTimeout(state));
            else if (peer.Mode != ProgressMode.Stream || peer.Next <= state.Log.Last.Index)
                return now;
        }

        return deadline;
    }

    private static Instant Min(Instant a, Instant b) => a < b ? a : b;

    private static Instant Max(Instant a, Instant b) => a > b ? a : b;
}
