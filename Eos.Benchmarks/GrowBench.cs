using System.Diagnostics;
using System.Globalization;
using Eos.Client;
using Microsoft.Data.Sqlite;

namespace Eos.Benchmarks;

/// <summary>
/// Fills one node with empty files, a thousand to a directory, and measures at each power of ten. The node has less
/// memory than its state will take. Before each measurement it is killed, and its state leaves the system's cache, so
/// that all sizes begin alike.
/// </summary>
public sealed class GrowBench : IBenchmark
{
    private const int PerDirectory = 1000;
    private const int FirstSize = 100_000;
    private const int Clients = 256;
    private const int DirectoriesAtOnce = 8;
    private const int Sample = 50;
    private const int Operations = 40_000;
    private const long Memory = 512 << 20;

    /// <summary>Longer than directories take to rest, and their rows to reach the file.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(8);

    private int _files;

    public string Name => "grow";

    public string Purpose =>
        "one node at 10^5, 10^6, … files: create, stat, size, start, ns check: [files, default 10^7]";

    public async Task Run(string[] args)
    {
        var max = 10_000_000;
        if (args.Length > 0 && !(int.TryParse(args[0], out max) && max is >= FirstSize and <= 1_000_000_000))
            throw new Kernel.EosException(Kernel.Errno.Invalid, $"'{args[0]}': 10^5 to 10^9 files can be made");

        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", $"{Memory:x}");
        try
        {
            await using var nodes = await HostNodes.StartAsync(folder, 1, "qdb,mgm,fst", _ =>
                [
                    "eos.resp.port=0",
                    "eos.http.mgm-port=0",
                    "eos.http.fst-port=0",
                    "eos.qdb.state.cache-size=32MiB",
                    "eos.namespace.rest-after=2s",
                ]
            );
            Console.WriteLine($"the node has a heap of {Memory >> 20} MiB; times are its processor's / the clock's");
            for (long size = FirstSize; size <= max; size *= 10)
                await MeasureAsync(nodes, folder, (int)size);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task MeasureAsync(HostNodes nodes, string folder, int size)
    {
        await using (var filler = nodes.Connect())
            await CreateAsync(filler, size - _files);
        using var settling = new PeriodicTimer(Settling);
        await settling.WaitForNextTickAsync();
        var state = Directory.GetFiles(folder, "state.db", SearchOption.AllDirectories).Single();
        var bytes = UsedBytes(state);
        Console.WriteLine($"{size:N0} files: {bytes >> 20} MiB, {bytes / size} bytes a file");

        var clock = new Stopwatch();
        await nodes.RestartAsync(async () =>
        {
            await ServerProcess.RunAsync("sync", state);
            await ServerProcess.RunAsync("dd", $"if={state}", "iflag=nocache", "count=0");
            clock.Start();
        });
        await using var client = nodes.Connect();
        await client.StatAsync(PathOf(0));
        Line("start, to the first stat", nodes.All[0].Spent, clock.Elapsed, 1000, "ms");
        await MeasureUseAsync(nodes.All[0], client, size);
    }

    private async Task MeasureUseAsync(ServerProcess node, EosClient client, int size)
    {
        await CreateAsync(client, Operations); // the compiler has its turn
        await TimeAsync("create", Operations, () => CreateAsync(client, Operations));

        var chance = new Random(size);
        int[] sample = [.. Enumerable.Range(0, Sample).Select(i => i * (size / Sample))];
        await WakeAsync(PerDirectory); // their neighbours wake the parents
        await TimeAsync("stat that wakes a directory", Sample, () => WakeAsync(0));
        await StatAsync();
        await TimeAsync("stat", Operations, StatAsync);

        await TimeAsync("ns check, for each file", _files, async () =>
        {
            var done = await client.ResumeNamespaceCheckAsync("", _ => { });
            if (done.Faults > 0 || done.Files != (ulong)_files)
                throw new InvalidOperationException($"{_files} files were made, and the check says {done}");
        });

        async Task WakeAsync(int behind)
        {
            foreach (var first in sample)
                await client.StatAsync(PathOf(first + behind + chance.Next(PerDirectory)));
        }

        Task StatAsync()
        {
            var files = Enumerable.Range(0, Operations).Select(i => sample[i % Sample] + chance.Next(PerDirectory));
            return EachAsync(files, file => client.StatAsync(PathOf(file)));
        }

        async Task TimeAsync(string what, int count, Func<Task> work)
        {
            var spent = node.Spent;
            var clock = Stopwatch.StartNew();
            await work();
            Line(what, node.Spent - spent, clock.Elapsed, count, "us");
        }
    }

    private async Task CreateAsync(EosClient client, int count)
    {
        var firsts = Enumerable.Range(_files / PerDirectory, count / PerDirectory).Select(d => d * PerDirectory);
        foreach (var some in firsts.Chunk(DirectoriesAtOnce))
        {
            foreach (var first in some)
                await client.MakeDirectoryAsync(DirectoryOf(first), parents: true);
            var files = Enumerable.Range(0, PerDirectory).SelectMany(i => some.Select(first => first + i));
            await EachAsync(files, file => client.TouchAsync(PathOf(file), placed: false));
        }
        _files += count;
    }

    private static Task EachAsync(IEnumerable<int> files, Func<int, Task> work) =>
        Parallel.ForEachAsync(files, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (file, _) =>
            await work(file)
        );

    private static string DirectoryOf(int file) =>
        $"/eos/dev/grow/{file / (100 * PerDirectory):d4}/{file / PerDirectory % 100:d2}";

    /// <summary>A name of 27 characters, of which eight are as good as random.</summary>
    private static string PathOf(int file) =>
        $"{DirectoryOf(file)}/run{file:d10}-{unchecked((uint)file * 2654435761):x8}.root";

    /// <summary>Without the free pages of the file.</summary>
    private static long UsedBytes(string state)
    {
        using var db = new SqliteConnection($"Data Source={state};Mode=ReadOnly;Pooling=False");
        db.Open();
        using var query = db.CreateCommand();
        query.CommandText =
            "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, "
            + "pragma_page_size";
        return (long)query.ExecuteScalar()!;
    }

    private static void Line(string what, TimeSpan spent, TimeSpan passed, int divisor, string unit) =>
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {what, -28} {spent.TotalMicroseconds / divisor, 8:N1} / {passed.TotalMicroseconds / divisor, 8:N1} {unit}"
            )
        );
}
