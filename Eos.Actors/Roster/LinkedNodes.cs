using System.Collections.Concurrent;
using Akka.Actor;
using Eos.Master;

namespace Eos.Roster;

/// <summary>Tracks the live incarnations of nodes that use uplinks and so hold no session. Thread-safe.</summary>
internal sealed class LinkedNodes
{
    private readonly ConcurrentDictionary<Incarnation, Address> _incarnations = [];
    private volatile bool _isComplete;

    public IEnumerable<Address> Addresses => _incarnations.Values.Distinct();

    public void Add(Incarnation run, Address address) => _incarnations[run] = address;

    public void Remove(Incarnation run) => _incarnations.TryRemove(run, out _);

    /// <summary>Marks the list as complete, once the gateway has run long enough for all nodes to report.</summary>
    public void Complete() => _isComplete = true;

    /// <summary>Adds the linked nodes. Until all have reported, all count as running, so none is abandoned.</summary>
    public RosterState AddTo(RosterState roster)
    {
        var presumed = _isComplete ? [] : roster.NodeInfos.Where(info => info.HasUplink).Select(info => info.Node);
        return roster with { LiveIncarnations = roster.LiveIncarnations.Union(_incarnations.Keys.Concat(presumed)) };
    }

    /// <summary>Checks whether every node with an uplink has reported.</summary>
    public bool HasAllOf(RosterState roster) =>
        !roster
            .NodeInfos.Where(info => info.HasUplink)
            .Select(info => info.Address)
            .Except(_incarnations.Keys.Select(run => run.Place))
            .Any();
}
