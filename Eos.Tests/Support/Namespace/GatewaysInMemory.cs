using Akka.Actor;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Tests.Support;

/// <summary>The path caches of all simulated gateways, and their links to directories.</summary>
internal sealed class GatewaysInMemory(IClock clock)
{
    private readonly Dictionary<PathCache, Address> _nodes = [];

    /// <summary>Leases are as long as the grace period, so that caches outlast the pauses of tests.</summary>
    public static TimeSpan LeaseTerm => 2 * NamespaceInMemory.CacheTime;

    public IClock Clock => clock;

    /// <summary>False to answer without leases, as a snapshot does.</summary>
    public bool GrantLeases { get; set; } = true;

    /// <summary>The gateways that receive no recalls.</summary>
    public HashSet<PathCache> CutOff { get; } = [];

    /// <summary>Starts a gateway with an empty cache.</summary>
    public PathCache Add()
    {
        var cache = new PathCache(NamespaceInMemory.CacheTime, LeaseTerm, 1000) { Leases = new(clock) };
        _nodes[cache] = new Address("akka.tcp", "eos", "gateway", _nodes.Count + 1);
        return cache;
    }

    public Address? NodeOf(PathCache cache) => _nodes.GetValueOrDefault(cache);

    /// <summary>Delivers a recall. Returns false if a gateway that is cut off may still have a lease.</summary>
    public bool TryRecall(DirectoryId directory, NameRecall recall)
    {
        var holders = _nodes.Where(gateway => clock.Now < recall.EndFor(gateway.Value)).Select(one => one.Key).ToList();
        foreach (var cache in holders.Except(CutOff))
            cache.Recall(recall.RequestOf(directory));
        return !CutOff.Overlaps(holders);
    }
}
