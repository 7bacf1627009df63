using System.Diagnostics;
using Eos.Client;
using Eos.Gateway;

namespace Eos.Benchmarks;

/// <summary>Measures <c>stat</c> in unloaded directories, on a node whose database reads take 1 ms each.</summary>
internal sealed class ColdReadsBench : IBenchmark
{
    private const int ManyClients = 16;

    /// <summary>The directories of one round. Each is read only once.</summary>
    private const int PerRound = 200;

    /// <summary>The time for directories to report their totals. A restart loads those that have not.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);

    private static readonly string[] Settings =
    [
        "eos.resp.port=0",
        "eos.http.mgm-port=0",
        "eos.http.fst-port=0",
        "eos.namespace.totals.settle-after=1s",
        "eos.qdb.state.cache-size=0",
        "eos.qdb.state.page-cache-size=64KiB",
    ];

    public string Name => "cold-reads";

    public string Purpose =>
        "stats per second in unloaded directories with 1 ms per read, 1 and 16 clients: [rounds, 5]";

    public async Task Run(string[] args)
    {
        var rounds = args is [] ? Report.Rounds : Testbed.ParseRounds(string.Join(' ', args));
        await using var testbed = new Testbed();
        using var disks = await SimulatedHardDisks.CreateAsync();
        var disk = disks.Add(testbed.Folder);
        foreach (var (name, value) in disks.Environment)
            Environment.SetEnvironmentVariable(name, value);

        await using var nodes = await HostNodes.StartAsync(testbed.Folder, 1, "qdb,mgm,fst", _ => Settings);
        var files = Enumerable.Range(0, (2 * rounds + 1) * PerRound).Select(i => $"/eos/dev/cold/{i}/file").ToArray();
        await using (var writer = nodes.Connect())
            await RateAsync(files, ManyClients, file => CreateAsync(writer, file));
        Random.Shared.Shuffle(files);
        var batches = new Queue<string[]>(files.Chunk(PerRound));

        await Task.Delay(SettleTime);
        await nodes.RestartAsync();
        await using var client = new EosClient(
            SocketLink.To($"{testbed.Folder}/node1/socket"),
            new GatewayProtocol.Claim(0, 0, "root", "localhost", "bench"),
            TimeSpan.FromMinutes(2)
        );
        await using (var waiter = nodes.Connect())
            await waiter.StatAsync("/eos/dev");
        await StatAsync(ManyClients); // Warm-up.
        disk.Set(readTime: TimeSpan.FromMilliseconds(1));
        Report.TableHeader("1 client", "Read per stat", $"{ManyClients} clients", "Read per stat", "Factor");
        for (var round = 0; round < rounds; round++)
        {
            var one = await StatAsync(1);
            var many = await StatAsync(ManyClients);
            Report.TableRow([
                $"{one.Rate:N0}/s",
                one.Read,
                $"{many.Rate:N0}/s",
                many.Read,
                $"{many.Rate / one.Rate:f1}",
            ]);
        }

        async Task<(double Rate, string Read)> StatAsync(int clients)
        {
            var before = disk.BytesRead;
            var rate = await RateAsync(batches.Dequeue(), clients, file => client.StatAsync(file));
            return (rate, $"{(disk.BytesRead - before) / PerRound / 1024} KiB");
        }
    }

    private static async Task CreateAsync(EosClient client, string file)
    {
        await client.MakeDirectoryAsync(Path.GetDirectoryName(file)!, parents: true);
        await client.TouchAsync(file, placed: false);
    }

    private static async Task<double> RateAsync(string[] files, int clients, Func<string, Task> request)
    {
        var clock = Stopwatch.StartNew();
        var options = new ParallelOptions { MaxDegreeOfParallelism = clients };
        await Parallel.ForEachAsync(files, options, async (file, _) => await request(file));
        return files.Length / clock.Elapsed.TotalSeconds;
    }
}
