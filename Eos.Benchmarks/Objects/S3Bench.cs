using System.Diagnostics;
using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>Compares S3 on one Eos node with MinIO. The servers alternate in each of five rounds.</summary>
public sealed class S3Bench : IBenchmark
{
    private const int Clients = 16,
        Folders = 3000;

    /// <summary>The number of times that a short request is repeated in each round.</summary>
    private const int Repeats = 10;

    public string Name => "s3";

    public string Purpose =>
        "large objects, copies and listings over S3, compared with MinIO: [MiB, default 512] [keys, default 100000]";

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
        await MeasureAndPrintAsync(servers, $"PUT of {mebibytes} MiB, MB/s", large.Length / 1e6, s3 =>
            s3.PutAsync("/bench/large", large)
        );
        await MeasureAndPrintAsync(servers, $"GET of {mebibytes} MiB, MB/s", large.Length / 1e6, s3 =>
            s3.GetAsync("/bench/large", large.Length)
        );
        await MeasureAndPrintAsync(servers, $"copy of {mebibytes} MiB, MB/s", large.Length / 1e6, s3 =>
            s3.CopyAsync("/bench/large", "/bench/copy")
        );
        await MeasureAndPrintAsync(servers, $"metadata update of {mebibytes} MiB, requests/s", Repeats, s3 =>
            RepeatAsync(() => s3.CopyAsync("/bench/large", "/bench/large"))
        );

        await FillAsync(servers, "folders", Folders, i => $"{i:d4}/key");
        await FillAsync(servers, "listed", keys, i => $"{i / 1000:d3}/{i:d8}");
        await MeasureAndPrintAsync(servers, $"listing of {keys} keys, keys/s", keys, s3 =>
            ListAsync(s3, "listed", keys, hasDelimiter: false)
        );
        await MeasureAndPrintAsync(servers, $"listing of {Folders} folders, rows/s", Folders * Repeats, s3 =>
            RepeatAsync(() => ListAsync(s3, "folders", Folders, hasDelimiter: false))
        );
        await MeasureAndPrintAsync(servers, "the same with a delimiter", Folders * Repeats, s3 =>
            RepeatAsync(() => ListAsync(s3, "folders", Folders, hasDelimiter: true))
        );
    }

    private static async Task FillAsync(ObjectServer[] servers, string bucket, int keys, Func<int, string> keyOf)
    {
        foreach (var s3 in servers.Select(server => server.Client))
        {
            await s3.PutAsync($"/{bucket}", []);
            await EachAsync(keys, i => s3.PutAsync($"/{bucket}/{keyOf(i)}", []));
        }
    }

    private static async Task ListAsync(S3Client s3, string bucket, int rows, bool hasDelimiter)
    {
        if (await s3.ListAsync(bucket, hasDelimiter) is var listed && listed != rows)
            throw new InvalidOperationException($"the listing returned {listed} rows instead of {rows}");
    }

    private static async Task RepeatAsync(Func<Task> request)
    {
        for (var i = 0; i < Repeats; i++)
            await request();
    }

    private static Task EachAsync(int count, Func<int, Task> request) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (i, _) =>
            await request(i)
        );

    /// <summary>Prints the median rate of each server. The first round is a warm-up and is not counted.</summary>
    private static async Task MeasureAndPrintAsync(
        ObjectServer[] servers,
        string line,
        double amount,
        Func<S3Client, Task> run
    )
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
