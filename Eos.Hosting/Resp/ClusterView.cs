using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Raft;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Host.Resp;

/// <summary>A member of the Raft group, as the Redis cluster commands show it.</summary>
/// <param name="Host">The host of the member's Redis endpoint, or empty if unknown.</param>
/// <param name="BusPort">The port for traffic between members.</param>
/// <param name="Offset">The log index that the member has reached.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterNode(
    string Id,
    string Host,
    int Port,
    int BusPort,
    bool IsSelf,
    bool Leads,
    bool IsOnline,
    ulong Offset
);

/// <summary>The Raft group presented as a Redis cluster with one shard, whose master is the leader.</summary>
/// <param name="Nodes">The members, with the leader first.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterView(ulong Term, ImmutableArray<ClusterNode> Nodes)
{
    public static readonly ClusterView Nobody = new(0, []);

    public ClusterNode? Self => Nodes.FirstOrDefault(n => n.IsSelf);

    /// <summary>The leader, or null if the leader or its Redis endpoint is unknown.</summary>
    public ClusterNode? Leader => Nodes.FirstOrDefault(n => n is { Leads: true, Host.Length: > 0 });

    public static ClusterView FromStatus(MemberStatus status) =>
        new(
            status.Leadership.Term.Value,
            [
                .. status
                    .Places.Select(place => NodeOf(place, status))
                    .OrderBy(n => !n.Leads)
                    .ThenBy(n => n.Id, StringComparer.Ordinal),
            ]
        );

    private static ClusterNode NodeOf(MemberPlace place, MemberStatus status)
    {
        var isSelf = place.Member == status.Identity.Self;
        var replica = status.Replicas.FirstOrDefault(r => r.Member == place.Member);
        var (host, port) = Split(place.Endpoints.Redis);
        return new ClusterNode(
            IdOf(place.Member),
            host,
            port,
            Split(place.Member.Value).Port,
            isSelf,
            Leads: place.Member == status.Leadership.Leader,
            IsOnline: host.Length > 0 && replica?.Standing != ReplicaStanding.Offline,
            Offset: isSelf ? status.Log.Applied.Value : replica?.Match.Value ?? 0
        );
    }

    /// <summary>Derives a stable Redis node id of 40 hexadecimal digits from a member id.</summary>
    private static string IdOf(MemberId member)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(member.Value));
        return Convert.ToHexStringLower(hash.AsSpan(0, 20));
    }

    private static (string Host, int Port) Split(string place)
    {
        var colon = place.LastIndexOf(':');
        if (colon < 0)
            return ("", 0);
        return (place[..colon].Trim('[', ']'), int.Parse(place.AsSpan(colon + 1), CultureInfo.InvariantCulture));
    }
}
