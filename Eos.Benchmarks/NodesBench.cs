using System.Collections.Immutable;
using System.Diagnostics;
using Eos.Journal;
using Eos.Kernel;
using Eos.Roster;
using Eos.Uplinks;
using static Eos.Kv.SystemProtocol;

namespace Eos.Benchmarks;

/// <summary>
/// Measures the CPU time of two real gateways that serve disk-only nodes simulated in this process. Every node is
/// linked to both gateways, so each gateway receives all heartbeats. The master uses more CPU.
/// </summary>
public sealed class NodesBench : IBenchmark
{
    /// <summary>The length of a round, in which each filesystem reports once.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(5);

    /// <summary>Default intervals with long timeouts, since simulated nodes take CPU from the gateways.</summary>
    private static readonly string[] Settings =
    [
        "eos.resp.port=0",
        "eos.http.mgm-port=0",
        "eos.root.port=0",
        "eos.dav.port=0",
        "eos.s3.port=0",
        "eos.raft.timeouts=relaxed",
        "eos.journal.session.duration=30s",
        "eos.formation.isolation=60s",
        "eos.formation.partition-polls=30",
        "eos.uplink.silence=30s",
    ];

    public string Name => "nodes";

    public string Purpose =>
        "the CPU cost of disk-only nodes for a gateway: [nodes, default 1000] [disks each, default 10]";

    public async Task Run(string[] args)
    {
        var count = Number(args, 0, defaultValue: 1000, max: 5000);
        var disks = Number(args, 1, defaultValue: 10, max: 1000);
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        List<SimulatedDiskNode> nodes = [];
        try
        {
            await using var gateways = await HostNodes.StartAsync(folder, 2, "qdb,mgm", _ => Settings);
            await using var client = gateways.Connect();
            await client.StatAsync("/eos", CancellationToken.None);
            var without = await MeasureAsync("no such nodes", gateways);

            var config = SimulatedDiskNode.Configuration(gateways.Keytab);
            var list = new GatewayList([.. gateways.Addresses]);
            for (var number = 1; number <= count; number++)
            {
                nodes.Add(new SimulatedDiskNode(config, number, disks, list));
                if (number % 20 == 0)
                    await Task.WhenAll(nodes.Select(node => node.Ready)).WaitAsync(TimeSpan.FromMinutes(1));
            }
            await WriteNodeInfosAsync(gateways, nodes);

            foreach (var busy in (int[])[0, disks])
            {
                nodes.ForEach(node => node.BusyDisks = busy);
                await MeasureAsync(
                    $"{count:N0} nodes with {disks} disks, {busy} of them written to",
                    gateways,
                    without
                );
                var online = (await client.NodesAsync(CancellationToken.None)).Rows.Count(row =>
                    row.Active == Api.Activity.Online
                );
                if (online != count)
                    throw new InvalidOperationException($"only {online} of {count} nodes are online");
            }
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
            Directory.Delete(folder, recursive: true);
        }
    }

    private static int Number(string[] args, int index, int defaultValue, int max)
    {
        if (index >= args.Length)
            return defaultValue;
        return int.TryParse(args[index], out var number) && number >= 1 && number <= max
            ? number
            : throw new EosException(Errno.Invalid, $"'{args[index]}' is not a number from 1 to {max}");
    }

    /// <summary>Prints the medians after one warm-up round.</summary>
    /// <returns>The CPU milliseconds per second of each gateway, the busier one first.</returns>
    private static async Task<double[]> MeasureAsync(string what, HostNodes gateways, double[]? without = null)
    {
        List<double[]> rounds = [];
        while (rounds.Count <= Report.Rounds)
        {
            var before = gateways.All.Select(gateway => gateway.CpuTime).ToList();
            var clock = Stopwatch.StartNew();
            await Task.Delay(Round);
            var shares = gateways.All.Select((gateway, i) => (gateway.CpuTime - before[i]) / clock.Elapsed * 1000);
            rounds.Add([.. shares.OrderDescending()]);
        }

        double[] medians = [Median(0), Median(1)];
        var more = without is null ? "" : $"; more: {medians[0] - without[0]:N0} and {medians[1] - without[1]:N0}";
        Console.WriteLine($"{what, -56} {medians[0], 4:N0} and {medians[1], 4:N0} ms a second{more}");
        return medians;

        double Median(int gateway) =>
            rounds.Skip(1).Select(round => round[gateway]).Order().ElementAt(Report.Rounds / 2);
    }

    /// <summary>Adds the nodes to the roster like real ones, since gateways read the roster every second.</summary>
    private static async Task WriteNodeInfosAsync(HostNodes gateways, List<SimulatedDiskNode> nodes)
    {
        using var system = SimulatedDiskNode.CreateStoreClient(gateways.Keytab, gateways.Addresses);
        var group = KvGroup.Get(system);
        foreach (var some in nodes.Chunk(100))
        {
            var rows = some.SelectMany(node => RosterState.Write(node.Info))
                .ToImmutableSortedDictionary(StringComparer.Ordinal);
            var answer = await group.Client.DoAsync(new SetConfiguration(null, rows, null), TimeSpan.FromMinutes(1));
            if (answer is not ConfigurationSet)
                throw new InvalidOperationException($"failed to write the node infos: {answer}");
        }
    }
}
