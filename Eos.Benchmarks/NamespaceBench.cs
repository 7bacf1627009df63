using System.Diagnostics;
using System.Globalization;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>
/// Measures create, stat, list, rename and delete in 1, 10 and 1000 directories, on three durable node processes with
/// all roles. Each client waits for a response before sending its next request. Reports the median of three rounds,
/// after a warm-up pass that keeps JIT compilation out of the results.
/// </summary>
public sealed class NamespaceBench : IBenchmark
{
    private const int Nodes = 3;
    private const int Rounds = 3;
    private const int WarmDirectories = 10;
    private static readonly TimeSpan Warm = TimeSpan.FromSeconds(5);
    private const string Root = "/eos/dev/bench";
    private int _run;

    public string Name => "namespace";

    public string Purpose =>
        "creates, stats, lists, renames and deletes per second on three nodes: [seconds, default 5] [clients, default 600] [directories, default 1 10 1000]";

    public async Task Run(string[] args)
    {
        var seconds = args.Length > 0 ? double.Parse(args[0], CultureInfo.InvariantCulture) : 5;
        var clients = args.Length > 1 ? int.Parse(args[1], CultureInfo.InvariantCulture) : 600;
        int[] counts =
            args.Length > 2 ? [.. args[2..].Select(a => int.Parse(a, CultureInfo.InvariantCulture))] : [1, 10, 1000];
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var nodes = await HostNodes.StartAsync(folder, Nodes, "qdb,mgm,fst", _ =>
                ["eos.resp.port=0", "eos.http.mgm-port=0", "eos.http.fst-port=0"]
            );
            var links = nodes.Addresses.Select(place => ClusterLink.To([place], nodes.Keytab)).ToList();
            var gateways = links
                .Select(link => new EosClient(link, new GatewayProtocol.Claim(0, 0, "root", "localhost", "bench")))
                .ToList();
            foreach (var endpoint in gateways)
                await endpoint.MakeDirectoryAsync(Root, parents: true);
            await MeasureAsync(nodes, gateways, WarmDirectories, clients, Warm, 1);
            foreach (var count in counts)
                await MeasureAsync(nodes, gateways, count, clients, TimeSpan.FromSeconds(seconds), Rounds);
            foreach (var endpoint in gateways)
                await endpoint.DisposeAsync();
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task MeasureAsync(
        HostNodes nodes,
        List<EosClient> gateways,
        int directories,
        int clients,
        TimeSpan time,
        int rounds
    )
    {
        var root = $"{Root}/r{++_run}";
        await gateways[0].MakeDirectoryAsync(root, parents: true);
        await Task.WhenAll(
            Enumerable
                .Range(0, directories)
                .Select(d => gateways[d % gateways.Count].MakeDirectoryAsync($"{root}/d{d}"))
        );
        var created = new int[clients];
        string Path(int client, int file) => $"{root}/d{(client * 31 + file) % directories}/c{client}f{file}";

        await PrintAsync("create", async (client, endpoint, _) =>
            await endpoint.TouchAsync(Path(client, created[client]++), placed: false)
        );
        await PrintAsync("stat", async (client, endpoint, n) =>
            await endpoint.StatAsync(Path(client, n % created[client]))
        );
        await PrintAsync("list a page", async (client, endpoint, n) =>
        {
            await foreach (var entry in endpoint.ListAsync($"{root}/d{(client + n) % directories}"))
            {
                GC.KeepAlive(entry);
                break;
            }
        });
        var renamed = new int[clients];
        var removed = new int[clients];
        await PrintAsync("rename", async (client, endpoint, _) =>
        {
            var file = renamed[client] < created[client] ? renamed[client]++ : throw new NothingLeftException();
            await endpoint.RenameAsync(Path(client, file), Path(client, file) + "r");
        });
        await PrintAsync("delete", async (client, endpoint, _) =>
        {
            var file = removed[client] < created[client] ? removed[client]++ : throw new NothingLeftException();
            await endpoint.RemoveAsync(Path(client, file) + (file < renamed[client] ? "r" : ""));
        });

        async Task PrintAsync(string what, Func<int, EosClient, int, Task> one)
        {
            var rates = new List<double>();
            var cpu = new List<double>();
            var own = new List<double>();
            for (var round = 0; round < rounds; round++)
            {
                var spent = nodes.All.Select(n => n.CpuTime.TotalMicroseconds).ToList();
                var mine = Process.GetCurrentProcess().TotalProcessorTime;
                var clock = Stopwatch.StartNew();
                var done = await LoadAsync(gateways, clients, time, one);
                if (done == 0)
                    break;
                rates.Add(done / clock.Elapsed.TotalSeconds);
                cpu.Add(nodes.All.Select((n, i) => n.CpuTime.TotalMicroseconds - spent[i]).Sum() / done);
                own.Add((Process.GetCurrentProcess().TotalProcessorTime - mine).TotalMicroseconds / done);
            }
            if (rates.Count == 0 || rounds < Rounds)
                return;
            rates.Sort();
            cpu.Sort();
            own.Sort();
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{directories, 5} directories, {clients} clients: {what, -12} "
                        + $"{rates[rates.Count / 2], 8:N0}/s [{rates[0]:N0}..{rates[^1]:N0}], CPU "
                        + $"{cpu[cpu.Count / 2]:F0} us [{cpu[0]:F0}..{cpu[^1]:F0}] of the nodes, {own[own.Count / 2]:F0} us of the clients"
                )
            );
        }
    }

    /// <summary>Runs the clients for the given time and returns the number of completed requests.</summary>
    private static async Task<long> LoadAsync(
        List<EosClient> gateways,
        int clients,
        TimeSpan time,
        Func<int, EosClient, int, Task> one
    )
    {
        long done = 0;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(
            Enumerable
                .Range(0, clients)
                .Select(async client =>
                {
                    try
                    {
                        for (var n = 0; clock.Elapsed < time; n++)
                        {
                            await one(client, gateways[client % gateways.Count], n);
                            Interlocked.Increment(ref done);
                        }
                    }
                    catch (NothingLeftException)
                    {
                        // This client has processed all its files.
                    }
                })
        );
        return done;
    }

    private sealed class NothingLeftException : EosException
    {
        public NothingLeftException()
            : base(Errno.NoEntry, "no files are left to process") { }
    }
}
