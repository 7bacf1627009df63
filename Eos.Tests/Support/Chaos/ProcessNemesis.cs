using System.Diagnostics;
using Eos.Tests.Support.Deaths;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Injects faults into real nodes. One loop kills, pauses and silences nodes and fills disks; another cuts links.
/// </summary>
/// <param name="seed">Determines the order and duration of the faults, but not which node leads.</param>
internal sealed class ProcessNemesis(QdbProcesses group, int seed, Action<string> tell)
{
    private readonly Random _nodeRandom = new(seed);
    private readonly Random _linkRandom = new(~seed);

    /// <summary>The number of injected faults of each kind.</summary>
    public SortedDictionary<string, int> Done { get; } = new(StringComparer.Ordinal);

    /// <summary>The <see cref="Stopwatch"/> timestamp at which the last fault ended.</summary>
    public long LastEnd { get; private set; } = Stopwatch.GetTimestamp();

    /// <summary>Injects faults until cancelled, and returns when the last fault has ended.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        await Task.WhenAll(OnNodes(), OnLinks());

        async Task OnNodes()
        {
            while (await WaitAsync(_nodeRandom.Next(500, 4000), end))
                await HarmNodeAsync(end);
        }

        async Task OnLinks()
        {
            while (await WaitAsync(_linkRandom.Next(1000, 6000), end))
                await HarmLinksAsync(end);
        }
    }

    private async Task HarmNodeAsync(CancellationToken end)
    {
        var leader = await group.LeaderAsync();
        var any = _nodeRandom.Next(group.Nodes.Count);
        var victim = _nodeRandom.Next(2) == 0 && leader >= 0 ? leader : any;
        var node = group.Nodes[victim];
        var role = victim == leader ? "leader" : "node";
        if (SilentFault.ChooseSometimes(_nodeRandom) is { } silent)
        {
            Note($"{silent.Name} of the {role}", node.Name);
            await silent.InjectAsync(node, () => WaitAsync(_nodeRandom.Next(500, 8000), end));
            Ended("the nodes run");
            return;
        }

        switch (_nodeRandom.Next(group.SmallDisk is null ? 2 : 3))
        {
            case 0:
                Note($"kill -9 of the {role}", node.Name);
                await node.KillAsync();
                await WaitAsync(_nodeRandom.Next(50, 3000), end);
                node.Start();
                break;
            case 1:
                Note($"SIGSTOP of the {role}", node.Name);
                node.Pause();
                await WaitAsync(_nodeRandom.Next(500, 8000), end);
                node.Continue();
                break;
            default:
                Note("full disk", group.Nodes[^1].Name);
                await FillAsync(group.SmallDisk!, end);
                break;
        }
        Ended("the nodes run");
    }

    private async Task FillAsync(TinyMount disk, CancellationToken end)
    {
        var filler = Path.Combine(disk.Path, "filler");
        await using (var file = new FileStream(filler, FileMode.Create))
        {
            try
            {
                while (true)
                    file.Write(new byte[1 << 16]);
            }
            catch (IOException)
            {
                // The disk is full, as intended.
            }
        }
        await WaitAsync(_nodeRandom.Next(500, 5000), end);
        File.Delete(filler);
    }

    private async Task HarmLinksAsync(CancellationToken end)
    {
        var nodes = Enumerable.Range(0, group.Nodes.Count).ToArray();
        _linkRandom.Shuffle(nodes);
        switch (_linkRandom.Next(4))
        {
            case 0:
                Note("cut between two", $"node{nodes[0] + 1} and node{nodes[1] + 1}");
                group.Links[nodes[0], nodes[1]].Cut();
                group.Links[nodes[1], nodes[0]].Cut();
                break;
            case 1:
                Note("one-way cut between two", $"node{nodes[0] + 1} to node{nodes[1] + 1}");
                group.Links[nodes[0], nodes[1]].Cut();
                break;
            default:
                var oneWay = _linkRandom.Next(3) == 0;
                var side = nodes[..(1 + _linkRandom.Next(nodes.Length - 1))];
                Note(
                    oneWay ? "one-way split" : "split",
                    string.Join(", ", side.Select(n => $"node{n + 1}")) + " from the others"
                );
                group.Links.Split(side, oneWay);
                break;
        }
        await WaitAsync(_linkRandom.Next(300, 8000), end);
        group.Links.Heal();
        Ended("the links are whole");
    }

    private void Ended(string what)
    {
        LastEnd = Stopwatch.GetTimestamp();
        tell(what);
    }

    private void Note(string what, string whom)
    {
        lock (Done)
            Done[what] = Done.GetValueOrDefault(what) + 1;
        tell($"{what}: {whom}");
    }

    /// <summary>Waits for the given time. Returns false if the run ends first.</summary>
    private static async Task<bool> WaitAsync(int milliseconds, CancellationToken end)
    {
        try
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(milliseconds));
            await timer.WaitForNextTickAsync(end);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
