using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Allocations = System.Collections.Immutable.IImmutableDictionary<
    Akka.Actor.IActorRef,
    System.Collections.Immutable.IImmutableList<string>
>;

namespace Eos.Roster;

/// <summary>Keeps shards on the nodes of the home site while it has any, and balances them among those nodes.</summary>
internal sealed class HomeAllocation(IShardAllocationStrategy balancer, NodeRoster roster)
    : IActorSystemDependentAllocationStrategy
{
    private Address _self = Address.AllSystems;

    public void Start(ActorSystem system)
    {
        _self = Cluster.Get(system).SelfAddress;
        (balancer as IActorSystemDependentAllocationStrategy)?.Start(system);
    }

    public Task<IActorRef> AllocateShard(IActorRef requester, string shardId, Allocations currentShardAllocations) =>
        balancer.AllocateShard(requester, shardId, AtHome(currentShardAllocations));

    public Task<IImmutableSet<string>> Rebalance(
        Allocations currentShardAllocations,
        IImmutableSet<string> rebalanceInProgress
    )
    {
        var home = AtHome(currentShardAllocations);
        var away = currentShardAllocations
            .RemoveRange(home.Keys)
            .Values.SelectMany(shards => shards)
            .ToImmutableHashSet();
        return away.IsEmpty
            ? balancer.Rebalance(home, rebalanceInProgress)
            : Task.FromResult<IImmutableSet<string>>(away.Except(rebalanceInProgress));
    }

    private Allocations AtHome(Allocations regions)
    {
        var nodes = Sites.Of(roster.Last).HomeNodes;
        var home = regions.RemoveRange(regions.Keys.Where(region => !nodes.Contains(HostPortOf(region))));
        return home.Count > 0 ? home : regions;
    }

    private string HostPortOf(IActorRef region)
    {
        var address = region.Path.Address.HasLocalScope ? _self : region.Path.Address;
        return $"{address.Host}:{address.Port}";
    }
}
