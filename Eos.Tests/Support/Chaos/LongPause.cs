using System.Diagnostics;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Pauses a node (SIGSTOP) for much longer than any lease, resumes it, and measures how soon its Raft member catches up
/// and its gateway serves all directories again. The leader is paused first, then another node.
/// </summary>
internal sealed class LongPause(Action<string> tell)
{
    private const int Nodes = 3;
    private const int Directories = 12;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a node that has rejoined must keep its metrics. Its previous incarnation can still be polling the
    /// member's state for a few seconds, and must not remove the metrics when it ends.
    /// </summary>
    private static readonly TimeSpan MetricsWatch = TimeSpan.FromSeconds(6);

    /// <param name="victims">The number of nodes to pause, one at a time.</param>
    /// <returns>Whether all paused nodes recovered in time.</returns>
    public async Task<bool> RunAsync(TimeSpan pause, int victims)
    {
        await using var nodes = new QdbProcesses(
            Nodes,
            ["eos.gateway.replicas=2"],
            roles: "qdb,mgm,fst",
            linked: false
        );
        await nodes.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, Nodes).Select(nodes.ServesAsync));
        await using (var client = nodes.Client(0))
            for (var i = 0; i < Directories; i++)
                await client.MakeDirectoryAsync(Path(i));
        var leader = await Eventually.Is(nodes.LeaderAsync, found => found >= 0, "one of the nodes leads");
        var inTime = true;
        for (var i = 0; i < victims; i++)
            inTime &= await StopAsync(nodes, (leader + i) % Nodes, pause, i == 0 ? "which leads the group" : "another");
        tell(
            inTime
                ? $"served within {Limit.TotalSeconds:0} s, with nobody's help"
                : $"FAULT: not within {Limit.TotalSeconds:0} s"
        );
        return inTime;
    }

    private async Task<bool> StopAsync(QdbProcesses nodes, int victim, TimeSpan pause, string what)
    {
        var node = nodes.Nodes[victim];
        node.Pause();
        await using (var other = nodes.Client((victim + 1) % Nodes))
            for (var i = 0; i < Directories; i++)
                await other.MakeDirectoryAsync($"{Path(i)}/{node.Name}");
        using (var sleep = new PeriodicTimer(pause))
            await sleep.WaitForNextTickAsync();
        var goal = (
            await Task.WhenAll(nodes.Nodes.Where(n => n != node).Select(n => n.NumberAsync("COMMIT-INDEX")))
        ).Max();

        var clock = Stopwatch.StartNew();
        node.Continue();
        var raft = TimeAsync(
            clock,
            Eventually.Is(
                () => node.NumberAsync("LAST-APPLIED"),
                applied => applied >= goal,
                $"{node.Name} has what it missed"
            )
        );
        var names = TimeAsync(
            clock,
            Eventually.Is(() => ServesAllAsync(nodes, victim), served => served, $"{node.Name} serves all directories")
        );
        TimeSpan[] took = [await raft, await names];
        tell(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{node.Name}, {what}, stopped for {pause.TotalSeconds:0} s: has caught up "
                    + $"{took[0].TotalSeconds:0.0} s after SIGCONT, its gateway serves all directories after "
                    + $"{took[1].TotalSeconds:0.0} s"
            )
        );
        await Eventually.Stays(() => ReportsMemberAsync(node), MetricsWatch, $"{node.Name} has lost its metrics");
        return took.Max() < Limit;
    }

    private static async Task<bool> ReportsMemberAsync(QdbProcess node)
    {
        using var http = DirectHttp.Client(Timeout);
        // A node that has rejoined answers its first requests before it writes its status.
        var status = await Eventually.Is(
            () => Task.FromResult(NodeStatus.Read(System.IO.Path.Combine(node.Folder, "node.status"))),
            found => found is not null,
            $"{node.Name} is up"
        );
        var page = await http.GetStringAsync($"http://{status!.Http}/metrics");
        return page.Contains("\neos_qdb_has_leader ", StringComparison.Ordinal);
    }

    /// <summary>
    /// Checks whether the node's own gateway lists what was created during the pause, and can create entries, in every
    /// directory.
    /// </summary>
    private static async Task<bool> ServesAllAsync(QdbProcesses nodes, int node)
    {
        await using var client = nodes.Client(node, Timeout);
        for (var i = 0; i < Directories; i++)
        {
            if (!await client.ListAsync(Path(i)).AnyAsync(e => e.Name == nodes.Nodes[node].Name))
                return false;
            try
            {
                await client.MakeDirectoryAsync($"{Path(i)}/{nodes.Nodes[node].Name}-awake");
            }
            catch (EosException e) when (e.Why == Errno.Exists)
            {
                // An earlier attempt created the directory.
            }
        }
        return (await client.StatisticsAsync()).Leadership.Local == nodes.AddressOf(node);
    }

    private static async Task<TimeSpan> TimeAsync(Stopwatch clock, Task done)
    {
        await done;
        return clock.Elapsed;
    }

    private static string Path(int i) => $"/eos/dev/d{i}";
}
