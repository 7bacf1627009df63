using Akka.Actor;
using Eos.Kernel;

namespace Eos.Tests.Support.Naming;

/// <summary>The nodes of a simulation, their store, and the state of the links between them.</summary>
internal sealed class SimulatedCluster
{
    /// <summary>How long the failure detector takes to mark a silent member as unreachable.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(3);

    private readonly List<SimulatedNode> _nodes = [];

    /// <summary>The node whose packets are lost, and the only peer that this concerns, or null for all.</summary>
    private (int Node, int? Peer, TimeSpan Since)? _cut;

    public SimulatedCluster(SimulatedWorld world)
    {
        World = world;
        Store = new(world);
        world.IsCut = (from, to) => IsCut(NumberOf(from), NumberOf(to));
    }

    public SimulatedWorld World { get; }

    public SimulatedStore Store { get; }

    /// <summary>The latest process of each node.</summary>
    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    public SimulatedNode this[int number] => _nodes[number - 1];

    public void Start() =>
        _nodes.AddRange(Enumerable.Range(1, INameSite.Nodes).Select(number => new SimulatedNode(this, number)));

    public void Restart(int number)
    {
        this[number].Process.IsDead = true;
        World.After(TimeSpan.FromSeconds(1), StartWhenPossible);

        // A node rejoins only when it can reach the store, and its earlier session has ended.
        void StartWhenPossible()
        {
            if (IsCut(number, 0) || Store.IsMember(this[number]))
                World.After(TimeSpan.FromMilliseconds(100), StartWhenPossible);
            else if (this[number].Process.IsDead)
                _nodes[number - 1] = new SimulatedNode(this, number);
        }
    }

    /// <param name="peer">The other end of the link, or null to cut all links of the node.</param>
    public async Task CutAsync(int node, int? peer, TimeSpan time)
    {
        _cut = (node, peer, World.Now);
        await Ambient.DelayAsync(time);
        _cut = null;
    }

    public IEnumerable<Address> ReachableFrom(SimulatedNode node) =>
        Store
            .Members.Where(other => !IsCut(node.Number, other.Number) || World.Now < _cut?.Since + DetectionTime)
            .Select(other => other.Address);

    /// <summary>Returns 0 for the store and the mounts.</summary>
    private int NumberOf(SimulatedProcess process) => _nodes.FindIndex(node => node.Process == process) + 1;

    private bool IsCut(int one, int other) =>
        _cut is var (node, peer, _)
        && one != other
        && ((one == node && (peer ?? other) == other) || (other == node && (peer ?? one) == one));
}
