using System.Diagnostics;
using System.Globalization;
using Eos.Client;
using Eos.Gateway;

namespace Eos.Benchmarks;

/// <summary>
/// Measures how a find over many directories affects stat latency, at a light load and at full load. Each directory has
/// one file and is not loaded, because the nodes were restarted. Also counts the directories that the find loads.
/// </summary>
public sealed class FindBench : IBenchmark
{
    private const int Nodes = 3;
    private const int Rounds = 3;
    private const int CreateConcurrency = 600;
    private const int DirectoriesPerParent = 1000;
    private const int HotDirectories = 30;
    private const int FilesPerHotDirectory = 20;
    private const int StatClients = 100;
    private const string Root = "/eos/dev/find";
    private const string HotRoot = "/eos/dev/hot";
    private static readonly TimeSpan LightLoadInterval = TimeSpan.FromMilliseconds(100);

    public string Name => "find";

    public string Purpose =>
        "stat during a find over unloaded directories, three nodes: [directories, default 100000] [files in each, 0 or 1, default 1] [seconds of each measurement, default 5] [settings of the nodes, key=value]";

    public async Task Run(string[] args)
    {
        var count = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 100_000;
        var files = args.Length > 1 ? int.Parse(args[1], CultureInfo.InvariantCulture) : 1;
        var time = TimeSpan.FromSeconds(args.Length > 2 ? double.Parse(args[2], CultureInfo.InvariantCulture) : 5);
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var nodes = await HostNodes.StartAsync(folder, Nodes, "qdb,mgm,fst", _ =>
                [
                    "eos.resp.port=0",
                    "eos.http.mgm-port=0",
                    "eos.http.fst-port=0",
                    "eos.namespace.totals.settle-after=1s",
                    .. args.Skip(3),
                ]
            );
            var clients = nodes
                .Addresses.Select(place => new EosClient(
                    ClusterLink.To([place], nodes.Keytab),
                    new GatewayProtocol.Claim(0, 0, "root", "localhost", "bench")
                ))
                .ToList();
            await CreateTreeAsync(clients, count, files);
            await nodes.RestartAsync();
            foreach (var endpoint in clients)
                await endpoint.StatAsync("/eos/dev");
            await MeasureAsync(nodes, clients, count, files, time);
            foreach (var endpoint in clients)
                await endpoint.DisposeAsync();
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task CreateTreeAsync(List<EosClient> clients, int count, int files)
    {
        var clock = Stopwatch.StartNew();
        var parents = (count + DirectoriesPerParent - 1) / DirectoriesPerParent;
        await EachAsync(parents, i => clients[i % Nodes].MakeDirectoryAsync($"{Root}/p{i}", parents: true));
        await EachAsync(HotDirectories, i => clients[i % Nodes].MakeDirectoryAsync($"{HotRoot}/d{i}", parents: true));
        await EachAsync(HotDirectories * FilesPerHotDirectory, i =>
            clients[i % Nodes].TouchAsync(HotFile(i), placed: false)
        );
        await EachAsync(count, i => clients[i % Nodes].MakeDirectoryAsync($"{Root}/p{i % parents}/d{i}"));
        if (files > 0)
            await EachAsync(count, i =>
                clients[i % Nodes].TouchAsync($"{Root}/p{i % parents}/d{i}/file", placed: false)
            );
        Console.WriteLine(
            FormattableString.Invariant(
                $"{count:N0} directories{(files > 0 ? " with a file in each" : "")} made in {clock.Elapsed.TotalSeconds:F0} s, {await CountLoadedAsync(clients):N0} awake"
            )
        );

        // Wait until the directories have reported their totals, so that nothing else loads them later.
        await WaitForTotalsAsync(clients[0], (ulong)(files > 0 ? count : 0));
    }

    private static async Task MeasureAsync(
        HostNodes nodes,
        List<EosClient> gateways,
        int count,
        int files,
        TimeSpan time
    )
    {
        await LoadAsync(gateways, TimeSpan.FromSeconds(5), null);
        var before = await CountLoadedAsync(gateways);
        await CompareAsync(
            FormattableString.Invariant($"{StatClients / LightLoadInterval.TotalSeconds:N0} a second"),
            gateways,
            time,
            LightLoadInterval
        );
        await CompareAsync(
            FormattableString.Invariant($"{StatClients} clients that ask again at once"),
            gateways,
            time,
            null
        );
        var clock = Stopwatch.StartNew();
        var spent = nodes.All.Sum(n => n.CpuTime.TotalMicroseconds);
        var found = await FindAsync(gateways, CancellationToken.None);
        var cpu = (nodes.All.Sum(n => n.CpuTime.TotalMicroseconds) - spent) / found.Directories;
        var after = await CountLoadedAsync(gateways);
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"find alone: {found.Directories:N0} directories and {found.Files:N0} files in "
                    + $"{clock.Elapsed.TotalSeconds:F1} s, CPU {cpu:F0} us a directory; "
                    + $"awake: {before} before all finds, {after} after"
            )
        );
        if ((int)found.Directories < count || (int)found.Files < files * count)
            throw new InvalidOperationException("the find did not return all directories and files");
    }

    /// <summary>Alternates rounds without and with a find, so that other load affects both equally.</summary>
    private static async Task CompareAsync(string load, List<EosClient> clients, TimeSpan time, TimeSpan? every)
    {
        var alone = new List<Latencies>();
        var beside = new List<Latencies>();
        for (var round = 0; round < Rounds; round++)
        {
            alone.Add(await LoadAsync(clients, time, every));
            using var enough = new CancellationTokenSource();
            var finding = RepeatFindAsync(clients, enough.Token);
            beside.Add(await LoadAsync(clients, time, every));
            await enough.CancelAsync();
            await finding;
        }
        var ratios = alone.Zip(beside, (a, b) => b.P99 / a.P99).Order().ToList();
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"stat, {load}: alone {Text(alone)}; beside a find {Text(beside)}; p99 {ratios[Rounds / 2]:F1} "
                    + $"times [{ratios[0]:F1} .. {ratios[^1]:F1}]"
            )
        );
    }

    private static string Text(List<Latencies> rounds)
    {
        double Median(Func<Latencies, double> of) => rounds.Select(of).Order().ElementAt(Rounds / 2);
        return FormattableString.Invariant(
            $"p50 {Median(l => l.Median):F2} ms, p99 {Median(l => l.P99):F2} ms at {Median(l => l.Rate):N0}/s"
        );
    }

    private static async Task RepeatFindAsync(List<EosClient> clients, CancellationToken enough)
    {
        try
        {
            while (true)
                await FindAsync(clients, enough);
        }
        catch (OperationCanceledException) when (enough.IsCancellationRequested)
        {
            // The measurement is over.
        }
    }

    private static Task<GatewayProtocol.TreeDone> FindAsync(List<EosClient> clients, CancellationToken enough) =>
        clients[0].FindAsync(Root, GatewayProtocol.FindQuery.Everything, _ => ValueTask.CompletedTask, enough);

    /// <summary>Measures the latency of stat on files in loaded directories.</summary>
    /// <param name="every">The interval between a client's requests, or null for no pause.</param>
    private static async Task<Latencies> LoadAsync(List<EosClient> clients, TimeSpan time, TimeSpan? every)
    {
        var clock = Stopwatch.StartNew();
        var taken = await Task.WhenAll(
            Enumerable
                .Range(0, StatClients)
                .Select(async asker =>
                {
                    var own = new List<double>();
                    var endpoint = clients[asker % Nodes];
                    for (var n = 0; clock.Elapsed < time; n++)
                    {
                        var due = every is { } pause
                            ? pause * (n + (double)asker / StatClients) - clock.Elapsed
                            : TimeSpan.Zero;
                        if (due > TimeSpan.Zero)
                            await Task.Delay(due);
                        var begun = clock.Elapsed;
                        await endpoint.StatAsync(HotFile(asker + n));
                        own.Add((clock.Elapsed - begun).TotalMilliseconds);
                    }
                    return own;
                })
        );
        var all = taken.SelectMany(t => t).Order().ToList();
        return new Latencies(all[all.Count / 2], all[(int)(all.Count * 0.99)], all.Count / clock.Elapsed.TotalSeconds);
    }

    /// <summary>Returns the number of loaded directories on all nodes, as reported by <c>ns stat</c>.</summary>
    private static async Task<int> CountLoadedAsync(List<EosClient> clients)
    {
        var all = await Task.WhenAll(clients.Select(d => d.StatisticsAsync()));
        return all.Sum(s => int.Parse(s.Figures["ns.directories.awake"], CultureInfo.InvariantCulture));
    }

    private static async Task WaitForTotalsAsync(EosClient endpoint, ulong files)
    {
        await ServerProcess.UntilAsync(
            async () => ((GatewayProtocol.DirectoryInformation)await endpoint.InfoAsync(Root)).Tree.Files >= files,
            "the totals"
        );
        await Task.Delay(TimeSpan.FromSeconds(5)); // Longer than settle-after.
    }

    private static string HotFile(int i) =>
        $"{HotRoot}/d{i % HotDirectories}/f{i / HotDirectories % FilesPerHotDirectory}";

    private static async Task EachAsync(int count, Func<int, Task> one)
    {
        var next = -1;
        await Task.WhenAll(
            Enumerable
                .Range(0, Math.Min(CreateConcurrency, count))
                .Select(async _ =>
                {
                    for (var i = Interlocked.Increment(ref next); i < count; i = Interlocked.Increment(ref next))
                        await one(i);
                })
        );
    }

    private sealed record Latencies(double Median, double P99, double Rate);
}
