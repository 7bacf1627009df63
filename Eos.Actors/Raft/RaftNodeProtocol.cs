using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>
/// Defines the messages that a Raft member's actor, `/user/qdb/&lt;group&gt;`, accepts.
/// <para>
/// <see cref="Submit"/> and <see cref="Ask"/> are in-process and have no reply messages: each submission and each read
/// is completed directly, once. Messages to a stopped actor get no response, so a sender that needs one must watch the
/// actor. All other messages are queries whose response goes to the sender. <see cref="Hello"/> and
/// <see cref="DigestTold"/> are sent between members. Both sides send the former on contact and periodically
/// afterwards, so that either may restart, be disconnected or join late. A sender without a valid greeting is not a
/// peer, and its messages are ignored.
/// </para>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class RaftNodeProtocol
{
    // In-process commands.

    /// <summary>Appends entries in order. Entries that arrive while the log is busy are proposed together.</summary>
    public sealed record Submit(ImmutableArray<ISubmission> Submissions);

    /// <summary>Reads from the state machine.</summary>
    public sealed record Ask(ImmutableArray<IReading> Readings);

    /// <summary>
    /// Asks the leader to change the membership. The reply is <see cref="Done"/> once the change is committed, or
    /// <see cref="NotDone"/>.
    /// </summary>
    public sealed record ChangeMember(RaftProtocol.Change Change, MemberId Member);

    /// <summary>Asks the leader to hand over to a member. <see cref="Done"/> means the transfer has started.</summary>
    public sealed record HandOver(MemberId To);

    /// <summary>
    /// Makes a follower ask the leader for the leadership. <see cref="Done"/> means that the request was sent.
    /// </summary>
    public sealed record Coup;

    /// <summary>
    /// Makes a leader hand over before its node stops. The reply is <see cref="Done"/> once the member is not the
    /// leader, or <see cref="NotDone"/> if nothing changed.
    /// </summary>
    public sealed record Retire;

    /// <summary>
    /// Stops the member, which fails all pending and future requests. The reply is <see cref="Done"/> once its files
    /// are closed.
    /// </summary>
    public sealed record End;

    // In-process queries.

    /// <summary>Requests a <see cref="MemberStatus"/>. A member that has stopped itself still responds.</summary>
    public sealed record DescribeMember;

    /// <summary>
    /// Requests whole batches up to a size limit, starting with the one that contains an index. The reply is
    /// <see cref="Entries"/>.
    /// </summary>
    public sealed record FetchEntries(LogIndex From, ulong MaxBytes);

    /// <summary>Subscribes the sender to the current and every later <see cref="LeadershipChanged"/>.</summary>
    public sealed record FollowLeadership;

    // Replies.

    public sealed record Done;

    /// <summary>The request had no effect or, if <paramref name="Unknown"/> is set, may still take effect.</summary>
    public sealed record NotDone(MemberId? Leader, string Why, bool Unknown);

    /// <param name="Previous">The position before the first batch.</param>
    /// <param name="Batches">Empty if the requested index has been trimmed or is beyond the end of the log.</param>
    public sealed record Entries(LogPosition Previous, ImmutableArray<LogBatch> Batches);

    // Events.

    /// <summary>Announces the current leader, as seen by this member.</summary>
    /// <param name="Endpoints">The leader's endpoints, which are empty until the handshake with the leader.</param>
    /// <param name="Serves">Whether this member is the leader and has committed its first entry of the term.</param>
    public sealed record LeadershipChanged(Term Term, MemberId? Leader, MemberEndpoints Endpoints, bool Serves);

    // Messages between members.

    /// <summary>The handshake between members: the sender's identity, and the settings that both must share.</summary>
    /// <param name="Group">The Raft group within the cluster.</param>
    /// <param name="Cluster">The cluster's id.</param>
    /// <param name="Fingerprint">A hash of the shared timing settings (<see cref="RaftSettings.Fingerprint"/>).</param>
    /// <param name="Wire">The version of the protocol between members.</param>
    /// <param name="Founders">
    /// The founding voters, comma-separated, or empty once the sender's log contains a membership.
    /// </param>
    /// <param name="Trace">The sender's durable log state.</param>
    /// <param name="Known">The receiver's log state as last known to the sender, or null if unknown.</param>
    /// <param name="Answer">Whether the receiver should reply with its own hello.</param>
    [Message("raft.hello")]
    public sealed partial record Hello(
        [Field(1)] MemberId Member,
        [Field(2)] string Group,
        [Field(3)] string Cluster,
        [Field(4)] string Fingerprint,
        [Field(5)] uint Wire,
        [Field(6)] string Founders,
        [Field(7)] PeerCard Card,
        [Field(9)] MemberTrace Trace,
        [Field(10)] MemberTrace? Known,
        [Field(8)] bool Answer
    );

    /// <summary>Reports the digest of the sender's state after the given entry.</summary>
    [Message("raft.digest")]
    public sealed partial record DigestTold([Field(1)] LogIndex Index, [Field(2)] string Digest);

    // Values.

    /// <summary>A member's endpoints as "host:port". An endpoint that the member does not serve is empty.</summary>
    public sealed record MemberEndpoints(string Redis, string Http)
    {
        public static readonly MemberEndpoints None = new("", "");
    }

    /// <summary>The node info that a member sends to its peers.</summary>
    [Wire("raft-card")]
    public sealed partial record PeerCard([Field(1, 2)] MemberEndpoints Endpoints, [Field(3)] string Version);

    /// <summary>The replication status of a follower, as seen by the leader.</summary>
    public enum ReplicaStanding
    {
        Offline = 0,
        UpToDate = 1,
        Lagging = 2,

        /// <summary>The follower is receiving a snapshot.</summary>
        Snapshot = 3,
    }

    /// <param name="SnapshotSent">The number of snapshot bytes that the follower has received.</param>
    public sealed record ReplicaStatus(
        MemberId Member,
        MemberEndpoints Endpoints,
        ReplicaStanding Standing,
        LogIndex Match,
        ulong SnapshotSent,
        ulong SnapshotSize,
        string Version
    );

    /// <summary>The progress of a member's log and state machine.</summary>
    /// <param name="LogStart">The first index in the log.</param>
    /// <param name="LogSize">The last index plus one, as in QuarkDB.</param>
    public sealed record LogStatus(
        LogIndex LogStart,
        LogIndex LogSize,
        LogIndex Committed,
        LogIndex Applied,
        TimeSpan LogTime
    );

    /// <summary>The health of a member.</summary>
    /// <param name="Trouble">The current disk error of the log or the state, or empty if there is none.</param>
    /// <param name="Stopped">The reason why the member stopped itself, or empty while it runs.</param>
    /// <param name="BlockedWrites">The number of submissions that are waiting for their outcome.</param>
    /// <param name="Strangers">The number of messages ignored because the sender is not a peer.</param>
    public sealed record MemberHealth(string Trouble, string Stopped, ulong BlockedWrites, ulong Strangers);

    /// <param name="Timeouts">The name of the timeout preset.</param>
    public sealed record MemberIdentity(
        MemberId Self,
        string Group,
        string Cluster,
        MemberEndpoints Endpoints,
        string Version,
        string Timeouts
    );

    /// <param name="Serves">Whether this member is the leader and has committed its first entry of the term.</param>
    /// <param name="SinceChange">The time since the role, term or leader last changed.</param>
    public sealed record LeadershipStatus(
        RoleKind Role,
        Term Term,
        MemberId? Leader,
        MemberEndpoints LeaderEndpoints,
        bool Serves,
        TimeSpan SinceChange
    );

    public sealed record MemberPlace(MemberId Member, MemberEndpoints Endpoints);

    /// <summary>The status of a member and of its group, as seen by that member.</summary>
    /// <param name="Replicas">The status of each follower; empty unless this member is the leader.</param>
    /// <param name="Places">The endpoints of all members, including this one; empty before a handshake.</param>
    public sealed record MemberStatus(
        MemberIdentity Identity,
        LeadershipStatus Leadership,
        LogStatus Log,
        Membership Membership,
        MemberHealth Health,
        ImmutableArray<ReplicaStatus> Replicas,
        ImmutableArray<MemberPlace> Places
    );
}
