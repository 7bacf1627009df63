using System.Diagnostics;
using static Eos.Benchmarks.GrowLayout;

namespace Eos.Benchmarks;

/// <summary>Measures the operations that should not depend on the number of files: startup, create and stat.</summary>
internal sealed class GrowRequests(GrowNode node, int files)
{
    private const int Clients = 256;
    private const int DirectoriesAtOnce = 8;
    private const int Operations = 40_000;
    private const int MaxColdDirectories = 500;

    public async Task RunAsync()
    {
        await MeasureStartAsync();
        await CreateAsync(); // This warms up the JIT compiler.
        (await CreateAsync()).PrintMean("create", Operations);
        await GrowNode.SettleAsync();

        var count = Math.Min(MaxColdDirectories, files / FilesPerDirectory / 2);
        int[] firsts = [.. Enumerable.Range(0, count).Select(i => i * (files / count))];
        await StatAsync(firsts, clients: 1); // This loads the parents of the directories that are measured next.
        node.EvictState();
        (await StatAsync(firsts.Select(first => first + FilesPerDirectory), clients: 1)).PrintMean("cold stat", count);

        var random = new Random(files);
        int[] loaded =
        [
            .. Enumerable.Range(0, Operations).Select(i => firsts[i % 50] + random.Next(FilesPerDirectory)),
        ];
        await StatAsync(loaded, Clients);
        (await StatAsync(loaded, Clients)).PrintMean("stat", Operations);
    }

    private async Task MeasureStartAsync()
    {
        await GrowNode.SettleAsync();
        var clock = new Stopwatch();
        await node.RestartAsync(() =>
        {
            node.EvictState();
            clock.Start();
            return Task.CompletedTask;
        });
        await node.Client.StatAsync(PathOf(0));
        GrowMeter.Print(
            "start, to the first stat",
            node.CpuTime.TotalSeconds,
            clock.Elapsed.TotalSeconds,
            "s",
            clock.Elapsed
        );
    }

    private async Task<GrowMeter> CreateAsync()
    {
        var meter = new GrowMeter(node);
        var root = $"/eos/dev/created/{Guid.NewGuid():n}";
        foreach (var directories in Enumerable.Range(0, Operations / FilesPerDirectory).Chunk(DirectoriesAtOnce))
        {
            foreach (var directory in directories)
                await node.Client.MakeDirectoryAsync($"{root}/{directory}", parents: true);
            var paths =
                from file in Enumerable.Range(0, FilesPerDirectory)
                from directory in directories
                select $"{root}/{directory}/{FileName(file)}";
            await SendAsync(meter, paths, Clients, path => node.Client.TouchAsync(path, placed: false));
        }
        return meter;
    }

    private async Task<GrowMeter> StatAsync(IEnumerable<int> numbers, int clients)
    {
        var meter = new GrowMeter(node);
        await SendAsync(meter, numbers.Select(PathOf), clients, path => node.Client.StatAsync(path));
        return meter;
    }

    private static Task SendAsync(
        GrowMeter meter,
        IEnumerable<string> paths,
        int clients,
        Func<string, Task> request
    ) =>
        Parallel.ForEachAsync(paths, new ParallelOptions { MaxDegreeOfParallelism = clients }, async (path, _) =>
            await meter.RequestAsync(() => request(path))
        );
}
