using System.Text;
using Eos.Client;
using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Tests how much space a file takes in the metadata store.</summary>
public sealed class MetadataSizeTests(ITestOutputHelper output)
{
    private const int MaxBytes = 200;

    /// <summary>Files per directory. Small ones keep pages in the manifest; the large one takes a snapshot.</summary>
    private static readonly int[] Sizes = [100, 100, 100, 100, 1600];

    [Fact]
    public async Task An_uploaded_file_takes_at_most_200_bytes_in_an_idle_directory_and_survives_a_restart()
    {
        using var copies = new TemporaryFolder();
        await using var nodes = new QdbProcesses(
            1,
            ["eos.namespace.rest-after=300ms"],
            roles: "qdb,mgm,fst",
            linked: false
        );
        await nodes.StartAsync();
        await nodes.ServesAsync(0);
        var paths = Sizes
            .SelectMany((size, d) => Enumerable.Range(0, size).Select(f => $"/eos/dev/d{d}/{NameOf(d, f)}"))
            .ToList();
        var checkpoints = 0;
        var empty = await SizeAsync();
        await using (var client = nodes.Client(0))
        {
            for (var d = 0; d < Sizes.Length; d++)
                await client.MakeDirectoryAsync($"/eos/dev/d{d}");
            await Parallel.ForEachAsync(paths, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (path, _) =>
                await client.PutAsync(path, new MemoryStream(Encoding.UTF8.GetBytes(path)))
            );
        }

        var each = await Eventually.Is(
            async () => (await SizeAsync() - empty) / paths.Count,
            bytes => bytes <= MaxBytes,
            $"a file takes at most {MaxBytes} bytes"
        );
        output.WriteLine($"{each} bytes a file");

        await nodes.Nodes[0].KillAsync();
        nodes.Nodes[0].Start();
        await nodes.ServesAsync(0);
        await using var after = nodes.Client(0);
        var listed = new List<string>();
        for (var d = 0; d < Sizes.Length; d++)
            listed.AddRange(
                await after.ListAsync($"/eos/dev/d{d}").Select(e => $"/eos/dev/d{d}/{e.Name}").ToListAsync()
            );
        Assert.Equal(paths.Order(StringComparer.Ordinal), listed);

        async Task<long> SizeAsync()
        {
            var folder = copies.Of($"{++checkpoints}");
            Assert.Equal("+OK", await nodes.Nodes[0].AskAsync($"quarkdb-checkpoint {folder}", TimeSpan.FromMinutes(1)));
            return new FileInfo(Directory.GetFiles(folder, "state.db", SearchOption.AllDirectories).Single()).Length;
        }
    }

    /// <summary>Returns a 27-character file name, of which eight characters are pseudo-random.</summary>
    private static string NameOf(int directory, int file) =>
        $"run{directory}-{file:d6}-{unchecked((uint)file * 2654435761):x8}.v2.root";
}
