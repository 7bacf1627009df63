using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>The Raft role of a member.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RoleKind
{
    Follower = 0,
    PreCandidate = 1,
    Candidate = 2,
    Leader = 3,
}

/// <summary>How a leader replicates to a follower: it probes, then streams, or falls back to a snapshot.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ProgressMode
{
    Probe = 0,
    Stream = 1,
    Snapshot = 2,
}

/// <summary>A leader's replication state for one follower.</summary>
/// <param name="Match">The last index that the follower has acknowledged as stored.</param>
/// <param name="Next">The next index to send.</param>
/// <param name="InFlight">The last index of each unacknowledged append, oldest first.</param>
/// <param name="Contact">The send time of the newest message that the follower has answered.</param>
/// <param name="Waiting">The start time of the pending probe, snapshot chunk or log read.</param>
/// <param name="Offset">The number of snapshot bytes that the follower has received.</param>
/// <param name="Moved">The last time that the follower made progress or was up to date.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Progress(
    ProgressMode Mode,
    LogIndex Match,
    LogIndex Next,
    ImmutableQueue<LogIndex> InFlight,
    int InFlightCount,
    Instant Contact,
    Instant? Waiting,
    RaftProtocol.SnapshotInfo? Snapshot,
    ulong Offset,
    Instant Moved
)
{
    /// <summary>Creates the state for a follower that has not replied yet, allowing it time to do so.</summary>
    public static Progress Unknown(LogIndex next, Instant now) =>
        new(ProgressMode.Probe, LogIndex.None, next, [], 0, new Instant(long.MinValue / 4), null, null, 0, now);

    /// <summary>The last index that the follower has, or will get from the snapshot that is being sent.</summary>
    public LogIndex Covered => Snapshot is { } snapshot ? LogIndex.Max(Match, snapshot.Position.Index) : Match;

    /// <summary>Checks whether the follower has made progress or is up to date.</summary>
    public bool Moves(Progress before, LogIndex last) =>
        Match > before.Match || Offset > before.Offset || Match >= last;

    /// <summary>Switches back to probing, with one request at a time.</summary>
    public Progress ToProbe(LogIndex next) =>
        this with
        {
            Mode = ProgressMode.Probe,
            Next = LogIndex.Max(next, Match.Next),
            InFlight = [],
            InFlightCount = 0,
            Waiting = null,
            Snapshot = null,
            Offset = 0,
        };
}

/// <summary>A read that waits for a quorum to acknowledge a message sent after the read arrived.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PendingRead(ulong Tag, LogIndex At, Instant AskedAt);

/// <summary>The state that only a leader has.</summary>
/// <param name="ServesFrom">The term's first entry. Reads are served once it is applied (paper §8).</param>
/// <param name="LeaseForfeited">Whether a leadership transfer has disabled lease reads for this term.</param>
/// <param name="Successor">The target and deadline of a leadership transfer in progress.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Leading(
    ImmutableSortedDictionary<MemberId, Progress> Peers,
    LogIndex ServesFrom,
    Instant LastHeartbeat,
    ImmutableList<PendingRead> Reads,
    bool LeaseForfeited,
    (MemberId To, Instant Until, bool Asked)? Successor,
    Instant Since
);

/// <summary>Holds the complete consensus state of one Raft member.</summary>
/// <param name="HeardLeader">
/// The time of the last contact from a leader. Process start counts as contact, because a restarted voter must honor
/// the previous leader's lease.
/// </param>
/// <param name="Deadline">The time at which this member starts an election unless a leader contacts it.</param>
/// <param name="StoredUpTo">The last entry known to be on this member's own disk.</param>
/// <param name="Memberships">
/// The memberships in the log after the last committed one, newest last. The newest applies even if it is uncommitted.
/// </param>
/// <param name="Chance">The state of the random generator for election timeouts, kept as data.</param>
/// <param name="LogTimeBase">The log time at a given instant of this member's clock.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftState(
    MemberId Self,
    RaftSettings Settings,
    RoleKind Role,
    Term Term,
    MemberId? Vote,
    MemberId? Leader,
    LogView Log,
    LogIndex Committed,
    LogIndex CommitTold,
    LogIndex AppliedUpTo,
    LogIndex StoredUpTo,
    Instant HeardLeader,
    Instant Deadline,
    ImmutableArray<(LogIndex At, Membership Membership)> Memberships,
    ImmutableHashSet<MemberId> Votes,
    Leading? Lead,
    ulong Chance,
    (TimeSpan Time, Instant At) LogTimeBase,
    RaftProtocol.SnapshotInfo? Snapshot,
    bool DiskBroken,
    bool ByTransfer
)
{
    /// <summary>The index up to which the log may be trimmed to limit its size, as of the last snapshot.</summary>
    internal LogIndex Free { get; init; }

    /// <summary>
    /// Whether the state ends before the log begins. The member still votes and stores entries, but it neither applies
    /// them nor leads until it has installed a snapshot.
    /// </summary>
    internal bool NeedsSnapshot { get; init; }

    /// <summary>The highest membership epoch that another member has reported.</summary>
    internal ulong PeerEpoch { get; init; }

    public Membership Membership => Memberships[^1].Membership;

    public bool IsVoter => Membership.Voters.Contains(Self);

    /// <summary>
    /// Whether this member may be a candidate. A voter whose removal is uncommitted may, without its own vote, because
    /// it may have the only log that can win until then (thesis §4.2.2). A member that is fetching a lost log may not,
    /// because it passes through old memberships, in which it may even be the only voter.
    /// </summary>
    public bool MayStand =>
        !Membership.IsSupersededAt(PeerEpoch) && Memberships.Any(m => m.Membership.Voters.Contains(Self));

    /// <summary>The votes that a candidate starts with: its own, if it is a voter.</summary>
    public ImmutableHashSet<MemberId> OwnVote => IsVoter ? [Self] : [];

    public IEnumerable<MemberId> Others => Membership.All.Where(m => m != Self);

    public IEnumerable<MemberId> OtherVoters => Membership.Voters.Where(m => m != Self);

    /// <summary>
    /// Returns the current log time: that of the last entry, plus the time elapsed since on this member's clock.
    /// </summary>
    /// <remarks>
    /// While a sole voter is paused, no lease can be renewed and no other leader takes over. So at most two heartbeat
    /// intervals count between two of its ticks.
    /// </remarks>
    public TimeSpan LogTime(Instant now)
    {
        var passed = now > LogTimeBase.At ? now - LogTimeBase.At : TimeSpan.Zero;
        var max = 2 * Settings.Heartbeat;
        return LogTimeBase.Time + (IsOnlyVoter && passed > max ? max : passed);
    }

    internal bool IsOnlyVoter => Membership.Voters.Count == 1 && IsVoter;

    /// <summary>
    /// Creates a member's state from its stored data. The member grants no votes for the min election timeout. One that
    /// has always been alone starts an election at once, as no other can hold a lease. One that has seen no term has
    /// acknowledged no leader, so it votes as soon as its peers are up.
    /// </summary>
    public static RaftState Start(
        MemberId self,
        RaftSettings settings,
        Term term,
        MemberId? vote,
        LogView log,
        RaftProtocol.SnapshotInfo? snapshot,
        ImmutableArray<(LogIndex At, Membership Membership)> memberships,
        LogIndex applied,
        TimeSpan lastLogTime,
        ulong seed,
        Instant now
    )
    {
        var committed = LogIndex.Max(applied, log.Base.Index);
        var state = new RaftState(
            self,
            settings,
            RoleKind.Follower,
            term,
            vote,
            null,
            log,
            committed,
            committed,
            applied,
            log.Last.Index,
            now,
            now,
            memberships,
            [],
            null,
            seed,
            (lastLogTime, now),
            snapshot,
            false,
            false
        );
        var alwaysAlone = state.IsVoter && state.Membership is { Epoch: 0, Voters.Count: 1 };
        if (alwaysAlone)
            return state;
        return term == default ? Election.AwaitFirst(state, now) : Election.Rearm(state, now);
    }
}

/// <summary>Holds the result of a Raft rule: the next state and the effects to run in order.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Step(RaftState State, ImmutableList<RaftProtocol.Effect> Effects)
{
    public static Step Create(RaftState state, params ReadOnlySpan<RaftProtocol.Effect> effects) =>
        new(state, [.. effects]);

    public Step Then(Func<RaftState, Step> next)
    {
        var after = next(State);
        return new Step(after.State, Effects.AddRange(after.Effects));
    }

    public Step And(RaftProtocol.Effect effect) => this with { Effects = Effects.Add(effect) };
}
