using System.Diagnostics;
using System.Globalization;
using System.IO.Compression;
using Eos.Client;

namespace Eos.Benchmarks;

/// <summary>Compares ZipArchive on the read stream with a download to memory and ZipArchive on that.</summary>
public sealed class ZipBench : IBenchmark
{
    private const string Remote = "/eos/dev/archive.zip";
    private const int ArchiveBytes = 20_000_000;

    /// <summary>The runs last only milliseconds, so they need more rounds than other benchmarks.</summary>
    private const int Rounds = 21;

    public string Name => "zip";

    public string Purpose => "ZipArchive on the read stream, compared with download and unzip: [entries, default 2000]";

    public async Task Run(string[] args)
    {
        var entries = args is [var count] ? int.Parse(count, CultureInfo.InvariantCulture) : 2000;
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            await using var node = await HostNodes.StartAsync(folder, 1, "qdb,mgm,fst", _ => StreamBench.AnyPorts);
            await using var client = node.Connect();
            await ServerProcess.UntilAsync(
                async () => (await client.FilesystemsAsync()).Rows.Any(fs => fs.Serves),
                "the disk"
            );
            foreach (var level in new[] { CompressionLevel.Fastest, CompressionLevel.NoCompression })
            {
                await client.Files.CreateAsync(Remote, stream => WriteAsync(stream, entries, level));
                await CompareAsync(client.Files, level == CompressionLevel.Fastest ? "deflated" : "stored");
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task CompareAsync(IEosFiles files, string name)
    {
        List<double> downloads = [];
        List<double> streams = [];
        for (var round = 0; round < Rounds; round++)
        {
            downloads.Add(await MeasureAsync(async () => new MemoryStream(await files.ReadAllBytesAsync(Remote))));
            streams.Add(await MeasureAsync(() => files.OpenReadAsync(Remote)));
        }

        var download = downloads.Order().ElementAt(Rounds / 2);
        var stream = streams.Order().ElementAt(Rounds / 2);
        var megabytes = (await files.GetInfoAsync(Remote)).Length / 1e6;
        Console.WriteLine(
            $"{name, -9} {megabytes:f1} MB  download and unzip {download:f0} ms  stream {stream:f0} ms  ratio {stream / download:f2}"
        );
    }

    /// <summary>Returns the milliseconds to open an archive and read all its entries.</summary>
    private static async Task<double> MeasureAsync(Func<Task<Stream>> open)
    {
        var began = Stopwatch.GetTimestamp();
        using var archive = new ZipArchive(await open());
        foreach (var entry in archive.Entries)
        {
            using var contents = entry.Open();
            contents.CopyTo(Stream.Null);
        }
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    /// <summary>Writes an archive of about 20 MB. Base64 text shrinks by a quarter at best.</summary>
    private static async Task WriteAsync(Stream stream, int entries, CompressionLevel level)
    {
        var random = new Random(1);
        var bytes = new byte[ArchiveBytes / entries * 3 / 4];
        await using var archive = new ZipArchive(stream, ZipArchiveMode.Create);
        for (var i = 0; i < entries; i++)
        {
            random.NextBytes(bytes);
            await using var writer = new StreamWriter(await archive.CreateEntry($"{i}.txt", level).OpenAsync());
            await writer.WriteAsync(Convert.ToBase64String(bytes));
        }
    }
}
