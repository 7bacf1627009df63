using System.Collections.Concurrent;
using Akka.Actor;
using Eos.Master;

namespace Eos.Roster;

/// <summary>The runs of nodes with uplinks that a gateway knows to live. They hold no sessions. Thread-safe.</summary>
internal sealed class LinkedNodes
{
    private readonly ConcurrentDictionary<Incarnation, Address> _runs = [];
    private volatile bool _isComplete;

    public IEnumerable<Address> Addresses => _runs.Values.Distinct();

    public void Add(Incarnation run, Address address) => _runs[run] = address;

    public void Remove(Incarnation run) => _runs.TryRemove(run, out _);

    /// <summary>The gateway has listened long enough to have heard of all.</summary>
    public void Complete() => _isComplete = true;

    /// <summary>Until the list is complete all of them count as running, so that no command gives one up.</summary>
    public RosterState AddTo(RosterState roster)
    {
        var presumed = _isComplete ? [] : roster.NodeInfos.Where(info => info.HasUplink).Select(info => info.Node);
        return roster with { Living = roster.Living.Union(_runs.Keys.Concat(presumed)) };
    }

    /// <summary>Whether a run of each node with an uplink was heard.</summary>
    public bool HasAllOf(RosterState roster) =>
        !roster
            .NodeInfos.Where(info => info.HasUplink)
            .Select(info => info.Place)
            .Except(_runs.Keys.Select(run => run.Place))
            .Any();
}
