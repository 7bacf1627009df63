using System.Diagnostics;
using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>One node beside MinIO, which take turns in each round; medians of five.</summary>
public sealed class S3Bench : IBenchmark
{
    private const int Clients = 16;

    public string Name => "s3";

    public string Purpose =>
        "large objects and listings by S3, beside MinIO: [MiB, default 512] [keys, default 100000]";

    public async Task Run(string[] args)
    {
        var numbers = args.Select(arg => int.Parse(arg, CultureInfo.InvariantCulture)).ToList();
        var (mebibytes, keys) = (numbers is [var size, ..] ? size : 512, numbers is [_, var count] ? count : 100_000);
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var eos = await ObjectServer.StartEosAsync(Path.Combine(folder, "eos"));
            await using var minio = await ObjectServer.StartMinioAsync(Path.Combine(folder, "minio"));
            await CompareAsync(minio is null ? [eos] : [eos, minio], mebibytes, keys);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task CompareAsync(ObjectServer[] servers, int mebibytes, int keys)
    {
        var large = new byte[mebibytes << 20];
        new Random(1).NextBytes(large);
        await LineAsync(servers, $"PUT of {mebibytes} MiB, MB/s", large.Length / 1e6, s3 =>
            s3.PutAsync("/bench/large", large)
        );
        await LineAsync(servers, $"GET of {mebibytes} MiB, MB/s", large.Length / 1e6, s3 =>
            s3.GetAsync("/bench/large", large.Length)
        );
        foreach (var s3 in servers.Select(server => server.Client))
        {
            await s3.PutAsync("/listed", []);
            await EachAsync(keys, i => s3.PutAsync($"/listed/{i / 1000:d3}/{i:d8}", []));
        }

        await LineAsync(servers, $"listing of {keys} keys, a second", keys, async s3 =>
        {
            if (await s3.ListAsync("listed") is var listed && listed != keys)
                throw new InvalidOperationException($"{listed} keys were listed");
        });
    }

    private static Task EachAsync(int count, Func<int, Task> request) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (i, _) =>
            await request(i)
        );

    /// <summary>The first round only warms up.</summary>
    private static async Task LineAsync(ObjectServer[] servers, string line, double amount, Func<S3Client, Task> run)
    {
        var rates = servers.Select(_ => new List<double>()).ToList();
        for (var round = 0; round <= Report.Rounds; round++)
        {
            foreach (var (server, own) in servers.Zip(rates))
            {
                var began = Stopwatch.GetTimestamp();
                await run(server.Client);
                own.Add(amount / Stopwatch.GetElapsedTime(began).TotalSeconds);
            }
        }

        var medians = rates.ConvertAll(own => own.Skip(1).Order().ElementAt(Report.Rounds / 2));
        var figures = string.Concat(servers.Zip(medians, (server, median) => $"  {server.Name} {median, 8:N0}"));
        Console.WriteLine(
            $"{line, -42}{figures}{(medians is [var ours, var theirs] ? $"  ratio {ours / theirs:f2}" : "")}"
        );
    }
}
