using System.ComponentModel;
using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Master;

/// <summary>Holds the settings for forming a cluster and downing dead members: <c>eos.formation</c>.</summary>
/// <param name="SeedLease">The duration of the lease that lets one node found the cluster.</param>
/// <param name="Look">The poll interval of a node that is joining.</param>
/// <param name="MemberLook">The interval at which a member polls the member list.</param>
/// <param name="Patience">The time after which an unanswered join request is retried.</param>
/// <param name="ShortestWatch">The min interval between checks of the members' sessions.</param>
/// <param name="LongestWatch">The max interval between checks of the members' sessions.</param>
/// <param name="CutLooks">
/// The number of consecutive unanswered probes after which a link counts as broken. After as many further polls, one of
/// its two nodes leaves.
/// </param>
/// <param name="Isolation">The time after which a node that cannot renew its session restarts itself.</param>
/// <param name="Shards">The number of directory shards in a cluster that this node founds.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FormationSettings(
    TimeSpan SeedLease,
    TimeSpan Look,
    TimeSpan MemberLook,
    TimeSpan Patience,
    TimeSpan ShortestWatch,
    TimeSpan LongestWatch,
    int CutLooks,
    TimeSpan Isolation,
    int Shards
)
{
    /// <param name="names">The <c>eos.namespace</c> section.</param>
    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static FormationSettings From(Settings s, Settings names)
    {
        var poll = s.Duration("poll-interval", TimeSpan.FromMilliseconds(10));
        var watchMin = s.Duration("watch-min", TimeSpan.FromMilliseconds(10));
        return new FormationSettings(
            s.Duration("seed-lease", TimeSpan.FromSeconds(1)),
            poll,
            s.Duration("member-poll-interval", poll, note: "poll-interval"),
            s.Duration("join-timeout", poll, note: "poll-interval"),
            watchMin,
            s.Duration("watch-max", watchMin, note: "watch-min"),
            s.Int("partition-polls", 2),
            s.Duration("isolation", TimeSpan.FromSeconds(1)),
            names.Int("shards", 1, 65536)
        );
    }
}
