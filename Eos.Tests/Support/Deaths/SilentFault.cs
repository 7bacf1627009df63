using Eos.Tests.Support.Chaos;

namespace Eos.Tests.Support.Deaths;

/// <summary>A fault of a node's machine that resets none of its connections.</summary>
/// <param name="Argument">The name that <c>loopback_machine.py</c> knows.</param>
internal sealed record SilentFault(string Name, string Argument)
{
    private static readonly SilentFault PowerLoss = new("power loss", "power-loss");

    /// <summary>The faults of this run. There are none unless <see cref="LoopbackMachine.IsPossible"/>.</summary>
    public static IReadOnlyList<SilentFault> Available { get; } =
        LoopbackMachine.IsPossible
            ?
            [
                PowerLoss,
                new("loss of all packets", "silent"),
                new("loss of inbound packets", "drop-in"),
                new("loss of outbound packets", "drop-out"),
            ]
            : [];

    /// <summary>Returns a fault for every second call on average, and otherwise null. Half are power losses.</summary>
    public static SilentFault? ChooseSometimes(Random random)
    {
        if (Available.Count == 0 || random.Next(2) == 0)
            return null;
        return random.Next(2) == 0 ? PowerLoss : Available[random.Next(1, Available.Count)];
    }

    /// <summary>Lets the fault last until <paramref name="hold"/> completes. Then the node runs again.</summary>
    public async Task InjectAsync(EosNodes nodes, int index, Func<Task> hold)
    {
        await HoldAsync(nodes[index].Machine!, nodes[index].Pid, nodes[index].KillAsync, hold);
        if (this == PowerLoss)
            await nodes.StartAsync(index);
    }

    /// <inheritdoc cref="InjectAsync(EosNodes, int, Func{Task})"/>
    public async Task InjectAsync(QdbProcess node, Func<Task> hold)
    {
        await HoldAsync(node.Machine!, node.Pid, node.KillAsync, hold);
        node.Start();
    }

    /// <param name="release">Releases the process, which a power loss has killed.</param>
    private async Task HoldAsync(LoopbackMachine machine, int pid, Func<Task> release, Func<Task> hold)
    {
        machine.Begin(this, pid);
        if (this == PowerLoss)
            await release();
        await hold();
        machine.EndFault();
    }
}
