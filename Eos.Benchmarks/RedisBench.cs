using System.Globalization;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>
/// Compares three Eos nodes over the Redis protocol with Redis (one fsync per write) and three etcd nodes, using
/// 100-byte values. The load comes from redis-benchmark, or from a gRPC client for etcd. All systems acknowledge only
/// durable writes; Eos and etcd wait for a majority.
/// </summary>
public sealed class RedisBench : IBenchmark
{
    private const int Keys = 100_000;
    private const string OtherCheckoutPrefix = "beside=";
    private static readonly string Value = new('x', 100);

    private sealed record Case(string Name, int Clients, int Pipeline, int Requests, string[] Command);

    private static readonly (int Clients, int Pipeline, int Requests)[] Loads =
    [
        (1, 1, 5_000),
        (16, 1, 30_000),
        (50, 1, 60_000),
        (50, 64, 500_000),
        (256, 1, 60_000),
    ];
    private static readonly string[][] Commands =
    [
        ["SET", "key:__rand_int__", Value],
        ["HSET", "h:__rand_int__", "f", Value],
        ["GET", "key:__rand_int__"],
    ];

    private static readonly Case[] Cases =
    [
        .. from load in Loads
        from command in Commands
        select new Case(
            $"{command[0]} -c {load.Clients} -P {load.Pipeline}",
            load.Clients,
            load.Pipeline,
            load.Requests,
            command
        ),
    ];

    public string Name => "redis";

    public string Purpose =>
        "[rounds, default 3] [ours] [beside=CHECKOUT]: commands/s of three nodes over the Redis protocol, compared with Redis and etcd; `ours` measures only Eos, `beside` adds the build of another checkout";

    public async Task Run(string[] args)
    {
        var rounds = args.Where(a => int.TryParse(a, out _)).Select(int.Parse).DefaultIfEmpty(3).First();
        var otherProgram = FindOtherProgram(args);
        var folder = Directory.CreateTempSubdirectory("eos-bench-redis-").FullName;
        try
        {
            await using var eos = await EosServers.StartAsync(Path.Combine(folder, "eos"));
            await using var other = otherProgram is null
                ? null
                : await EosServers.StartAsync(Path.Combine(folder, "other"), otherProgram);
            await using var redis = args.Contains("ours")
                ? null
                : await RedisServer.StartAsync(Path.Combine(folder, "redis"));
            await using var etcd = args.Contains("ours")
                ? null
                : await EtcdServers.StartAsync(Path.Combine(folder, "etcd"));
            var found = new Dictionary<(string System, string Case), List<LoadResult>>();
            List<(string Name, EosServers Servers)> builds = other is null
                ? [("eos", eos)]
                : [("eos", eos), ("other", other)];
            for (var round = 0; round <= rounds; round++)
            {
                builds.Reverse(); // Alternate: the second build competes with the first one's pending writes.
                foreach (var c in Cases)
                {
                    // Round 0 is a warm-up, in which code is compiled and files grow.
                    foreach (var (name, servers) in builds)
                        await MeasureAsync(name, c.Name, round, found, () =>
                            servers.LoadAsync(RedisArguments(c), c.Requests)
                        );
                    if (redis is not null)
                        await MeasureAsync("redis", c.Name, round, found, () =>
                            redis.LoadAsync(RedisArguments(c), c.Requests)
                        );
                    if (etcd is not null && !c.Name.StartsWith('H'))
                        await MeasureAsync("etcd", c.Name, round, found, () =>
                            etcd.LoadAsync(c.Name[0] == 'S', c.Clients * c.Pipeline, Keys, Value)
                        );
                }
            }
            Print(found);
            PrintCpuByComponent(found);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Returns the server program of the checkout named by <c>beside=</c>, or null if none is named.</summary>
    private static string? FindOtherProgram(string[] args)
    {
        if (args.FirstOrDefault(a => a.StartsWith(OtherCheckoutPrefix, StringComparison.Ordinal)) is not { } arg)
            return null;
        var program = Path.GetFullPath(
            Path.Combine(arg[OtherCheckoutPrefix.Length..], "artifacts", "host", "Eos.Host.dll")
        );
        return File.Exists(program)
            ? program
            : throw new EosException(Errno.NoEntry, $"{program} does not exist; run ./eos build in that checkout");
    }

    private static string[] RedisArguments(Case c) =>
        ["-r", $"{Keys}", "-n", $"{c.Requests}", "-c", $"{c.Clients}", "-P", $"{c.Pipeline}", "--csv", .. c.Command];

    private static async Task MeasureAsync(
        string system,
        string name,
        int round,
        Dictionary<(string, string), List<LoadResult>> found,
        Func<Task<LoadResult>> run
    )
    {
        var result = await run();
        if (round == 0)
            return;
        if (!found.TryGetValue((system, name), out var results))
            found[(system, name)] = results = [];
        results.Add(result);
        Console.Error.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  round {round}  {system, -6} {name, -18} {result.PerSecond, 10:N0}/s  p50 {result.P50:N2} ms  "
                    + $"p99 {result.P99:N2} ms"
            )
        );
    }

    private static void Print(Dictionary<(string System, string Case), List<LoadResult>> found)
    {
        Console.WriteLine(
            $"{"", -18} {"system", -6} {"median/s", 10}  {"least .. most", -22} {"p50 ms", 8} {"p99 ms", 8}  {"eos is", 8}  CPU us/command by process"
        );
        foreach (var c in Cases)
        {
            var ours = Median(found[("eos", c.Name)], r => r.PerSecond);
            foreach (var system in new[] { "eos", "other", "redis", "etcd" })
            {
                if (!found.TryGetValue((system, c.Name), out var results))
                    continue;
                var median = Median(results, r => r.PerSecond);
                var ratio = system == "eos" ? "" : string.Create(CultureInfo.InvariantCulture, $"{ours / median:N2} x");
                var range = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{results.Min(r => r.PerSecond):N0} .. {results.Max(r => r.PerSecond):N0}"
                );
                var cost = string.Join(
                    ' ',
                    Enumerable
                        .Range(0, results[0].CpuPerCommand.Count)
                        .Select(i =>
                            Median(results, r => r.CpuPerCommand[i]).ToString("N1", CultureInfo.InvariantCulture)
                        )
                );
                Console.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{c.Name, -18} {system, -6} {median, 10:N0}  {range, -22} "
                            + $"{Median(results, r => r.P50), 8:N2} {Median(results, r => r.P99), 8:N2}  "
                            + $"{ratio, 8}  {cost}"
                    )
                );
            }
        }
    }

    /// <summary>Prints the CPU time of the Eos nodes by component, with the leader first.</summary>
    private static void PrintCpuByComponent(Dictionary<(string System, string Case), List<LoadResult>> found)
    {
        Console.WriteLine();
        Console.WriteLine(
            $"{"CPU us/command", -18} {string.Join("  ", ThreadTimes.Components.Select(p => $"{p, -15}"))}"
        );
        foreach (var c in Cases)
        {
            var results = found[("eos", c.Name)];
            var cells = ThreadTimes.Components.Select(part =>
                string.Join(
                    ' ',
                    Enumerable
                        .Range(0, results[0].CpuByComponent.Count)
                        .Select(i =>
                            Median(results, r => r.CpuByComponent[i][part]).ToString("N1", CultureInfo.InvariantCulture)
                        )
                )
            );
            Console.WriteLine($"{c.Name, -18} {string.Join("  ", cells.Select(cell => $"{cell, -15}"))}");
        }
    }

    private static double Median(List<LoadResult> results, Func<LoadResult, double> of) =>
        results.Select(of).Order().ElementAt(results.Count / 2);
}

/// <summary>The result of one load run. Latencies are in milliseconds.</summary>
/// <param name="CpuPerCommand">
/// The CPU time per command of each server, in microseconds, starting with the server that received the load.
/// </param>
internal sealed record LoadResult(double PerSecond, double P50, double P99, IReadOnlyList<double> CpuPerCommand)
{
    /// <summary>The CPU time per command of each server, by component. Empty if it was not measured.</summary>
    public IReadOnlyList<IReadOnlyDictionary<string, double>> CpuByComponent { get; init; } = [];
}
