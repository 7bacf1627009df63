using Akka.Cluster;
using Eos.Raft;
using Eos.Uplinks;

namespace Eos.Host;

/// <summary>Builds the cluster, session and Raft member entries of <c>/health</c>.</summary>
internal static class NodeHealthEntries
{
    public static List<KeyValuePair<string, string>> Of(Cluster cluster, bool holdsSession) =>
        [
            new("cluster", cluster.SelfMember.Status.ToString().ToLowerInvariant()),
            new("session", holdsSession ? "holds" : "does not hold"),
        ];

    public static List<KeyValuePair<string, string>> Of(Uplink uplink) =>
        [
            new("cluster", "uplink"),
            new("session", "none"),
            new("gateways", string.Join(' ', uplink.CurrentLinks.Answering)),
        ];

    public static string Of(RaftNodeProtocol.MemberStatus member)
    {
        if (member.Health.Stopped.Length > 0)
            return $"stopped: {member.Health.Stopped}";
        if (member.Health.Trouble.Length > 0)
            return member.Health.Trouble;
        if (member.Membership.Voters.IsEmpty)
            return "waits to be added";
        return member.Leadership.Leader is { } leader
            ? $"{member.Leadership.Role}, leader {leader}".ToLowerInvariant()
            : "no leader";
    }
}
