using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Raft;

/// <summary>Builds a member's status reports from its Raft state.</summary>
internal static class MemberStatuses
{
    public static LogStatus Log(RaftState s, Instant now) =>
        new(s.Log.Base.Index.Next, s.Log.Last.Index.Next, s.Committed, s.AppliedUpTo, s.LogTime(now));

    /// <summary>Checks whether the member is the leader and has committed an entry of its own term.</summary>
    public static bool Serves(RaftState s) => s.Lead is { } lead && s.Committed >= lead.ServesFrom;

    /// <param name="info">Returns a peer's node info, or null if there has been no handshake with it.</param>
    public static ImmutableArray<ReplicaStatus> Replicas(RaftState s, Instant now, Func<MemberId, PeerCard?> info) =>
        s.Lead is not { } lead ? [] : [.. lead.Peers.Select(p => Replica(s, p.Key, p.Value, info(p.Key), now))];

    private static ReplicaStatus Replica(RaftState s, MemberId member, Progress p, PeerCard? info, Instant now)
    {
        var online = info is not null && now - p.Contact < s.Settings.ElectionMax * 2;
        var standing =
            !online ? ReplicaStanding.Offline
            : p.Mode == ProgressMode.Snapshot ? ReplicaStanding.Snapshot
            : p.Match + s.Settings.PromoteWithin >= s.Log.Last.Index ? ReplicaStanding.UpToDate
            : ReplicaStanding.Lagging;
        return new ReplicaStatus(
            member,
            info?.Endpoints ?? MemberEndpoints.None,
            standing,
            p.Match,
            p.Offset,
            p.Snapshot?.Size ?? 0,
            info?.Version ?? ""
        );
    }
}
