using System.Diagnostics;
using System.Globalization;
using Eos.Client;

namespace Eos.Benchmarks;

/// <summary>Compares the client's streams with PutAsync and GetAsync on a large file, alternating them.</summary>
public sealed class StreamBench : IBenchmark
{
    private const string Remote = "/eos/dev/large";

    /// <summary>The buffer size in bytes, which is the same as that of PutAsync and GetAsync.</summary>
    private const int BufferSize = 1 << 20;

    internal static readonly string[] AnyPorts =
    [
        .. "http.mgm-port http.fst-port root.port root.fst-port dav.port s3.port resp.port"
            .Split(' ')
            .Select(key => $"eos.{key}=0"),
    ];

    public string Name => "streams";

    public string Purpose =>
        "a large file through the client's streams, compared with PutAsync and GetAsync: [MiB, default 1024]";

    public async Task Run(string[] args)
    {
        var mebibytes = args is [var size] ? int.Parse(size, CultureInfo.InvariantCulture) : 1024;
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        try
        {
            var local = Path.Combine(folder, "source");
            await FileBench.WriteSourceAsync(local, mebibytes);
            await using var node = await HostNodes.StartAsync(folder, 1, "qdb,mgm,fst", _ => AnyPorts);
            await using var client = node.Connect();
            await ServerProcess.UntilAsync(
                async () => (await client.FilesystemsAsync()).Rows.Any(fs => fs.Serves),
                "the disk"
            );
            foreach (
                var (name, length) in new[]
                {
                    ("write, size known", (ulong?)mebibytes << 20),
                    ("write, size unknown", null),
                }
            )
                await CompareAsync(
                    name,
                    mebibytes,
                    () => PutAsync(client, local, length),
                    () => WriteAsync(client, local, length)
                );
            await CompareAsync("read", mebibytes, () => client.GetAsync(Remote, Stream.Null), () => ReadAsync(client));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task CompareAsync(string name, int mebibytes, Func<Task> call, Func<Task> stream)
    {
        await call();
        await stream();
        List<double> calls = [],
            streams = [];
        var memory = 0L;
        for (var round = 0; round < Report.Rounds; round++)
        {
            calls.Add(await RateAsync(call));
            using var peak = new PeakMemory();
            streams.Add(await RateAsync(stream));
            memory = Math.Max(memory, peak.GrowthBytes);
        }
        var (ofCall, ofStream) = (
            calls.Order().ElementAt(Report.Rounds / 2),
            streams.Order().ElementAt(Report.Rounds / 2)
        );
        Console.WriteLine(
            $"{name, -22} call {ofCall, 6:N0} MiB/s  stream {ofStream, 6:N0} MiB/s"
                + $"  ratio {ofStream / ofCall:f2}  heap +{memory >> 20} MiB"
        );

        async Task<double> RateAsync(Func<Task> run)
        {
            var began = Stopwatch.GetTimestamp();
            await run();
            return mebibytes / Stopwatch.GetElapsedTime(began).TotalSeconds;
        }
    }

    private static async Task PutAsync(EosClient client, string local, ulong? size)
    {
        await using var source = size is null ? new NonSeekableFileStream(local) : File.OpenRead(local);
        await client.PutAsync(Remote, source);
    }

    private static async Task WriteAsync(EosClient client, string local, ulong? size)
    {
        await using var source = File.OpenRead(local);
        await using var output = await client.CreateAsync(Remote, new PutOptions(size));
        await source.CopyToAsync(output, BufferSize);
        await output.CommitAsync();
    }

    private static async Task ReadAsync(EosClient client)
    {
        await using var input = await client.OpenReadAsync(Remote, CancellationToken.None);
        var buffer = new byte[BufferSize];
        while (await input.ReadAsync(buffer) > 0) { }
    }

    private sealed class NonSeekableFileStream(string path) : FileStream(path, FileMode.Open, FileAccess.Read)
    {
        public override bool CanSeek => false;
    }
}
