using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>
/// Tests a partition between two of three nodes. Both still reach the third, which is the Raft leader, so no session
/// expires.
/// </summary>
public sealed class CutPairTests
{
    [Fact]
    public async Task One_of_two_partitioned_nodes_restarts_and_rejoins_when_the_partition_heals()
    {
        await using var nodes = await HostedNodes.StartedAsync(
            3,
            "qdb",
            [
                .. RelaxedRaftTimeouts.Settings,
                "eos.formation.member-poll-interval=500ms",
                "eos.formation.partition-polls=3",
            ]
        );
        await Eventually.Is(
            () => MemberViewsAsync(nodes),
            seen => seen.All(members => members.Count == 3),
            "all are members"
        );

        var leader = await nodes.LeaderAsync();
        var a = (leader + 1) % 3;
        var b = (leader + 2) % 3;
        nodes.Links[a, b].Cut();
        nodes.Links[b, a].Cut();
        await Eventually.Is(
            () => MemberViewsAsync(nodes),
            seen =>
                seen[leader].Count == 2
                && (seen[a].SequenceEqual(seen[leader]) || seen[b].SequenceEqual(seen[leader]))
                && nodes.Incarnations(a) + nodes.Incarnations(b) > 2,
            "two that hear each other are the cluster, and one has begun anew"
        );

        nodes.Links.Heal();
        await Eventually.Is(
            () => MemberViewsAsync(nodes),
            seen => seen.All(members => members.Count == 3),
            "all are members again"
        );
    }

    private static Task<List<IReadOnlyList<string>>> MemberViewsAsync(HostedNodes nodes) =>
        Task.FromResult(Enumerable.Range(0, nodes.Count).Select(nodes.Up).ToList());
}
