using System.Diagnostics;

namespace Eos.Benchmarks;

/// <summary>A folder that a file system shows in, with the processes behind it.</summary>
internal sealed class MountedFolder(string name, string folder) : IAsyncDisposable
{
    private readonly Stack<IAsyncDisposable> _processes = new();

    public string Name => name;

    public string Point { get; } = Directory.CreateDirectory(Path.Combine(folder, name, "mount")).FullName;

    private string Data => Directory.CreateDirectory(Path.Combine(folder, name, "data")).FullName;

    private bool IsMounted => File.ReadAllText("/proc/self/mounts").Contains($" {Point} ", StringComparison.Ordinal);

    /// <summary>One node with one disk, by its Unix socket.</summary>
    public async Task MountEosAsync()
    {
        var node = Environment.GetEnvironmentVariable("EOS_NODE")
            ?? throw new InvalidOperationException("run it by ./eos bench mount");
        string[] ports =
        [
            "http.mgm-port",
            "http.fst-port",
            "resp.port",
            "root.port",
            "root.fst-port",
            "dav.port",
            "s3.port",
        ];
        var nodes = await HostNodes.StartAsync(Data, 1, "qdb,mgm,fst", _ => ports.Select(key => $"eos.{key}=0"));
        _processes.Push(nodes);
        await using (var client = nodes.Connect())
            await client.PutAsync("/eos/dev/first", new MemoryStream([1]));
        var socket = Path.Combine(Data, "node1", "socket");
        var program = Path.Combine(Path.GetDirectoryName(node)!, "eos");
        await MountAsync(program, "mount", Point, "--path", "/eos/dev", "--socket", socket, "--foreground");
    }

    public Task MountBindfsAsync() => MountAsync("bindfs", "-f", "--no-allow-other", Data, Point);

    /// <summary>Master, volume server and filer in one process, as they come: they sync nothing.</summary>
    public async Task MountSeaweedAsync()
    {
        var ports = ServerProcess.FreePorts(6);
        var roles = ((string[])["master", "volume", "filer"]).SelectMany(
            (role, i) => (string[])[$"-{role}.port={ports[2 * i]}", $"-{role}.port.grpc={ports[(2 * i) + 1]}"]
        );
        string[] words = ["server", "-filer", "-ip=127.0.0.1", "-master.telemetry=false", $"-dir={Data}", .. roles];
        _processes.Push(ServerProcess.Start("weed", Data, "server.log", words));
        await AnswersAsync("fid", $"http://127.0.0.1:{ports[0]}/dir/assign");
        await AnswersAsync("size", "-F", "f=1;filename=first", $"http://127.0.0.1:{ports[4]}/");
        await MountAsync(
            "weed",
            "mount",
            $"-filer=127.0.0.1:{ports[4]}.{ports[5]}",
            $"-dir={Point}",
            $"-cacheDir={Data}",
            "-allowOthers=false"
        );
    }

    /// <summary>Runs a line of bash there, with `$L` for the local folder of the benchmark.</summary>
    /// <returns>Its seconds.</returns>
    public async Task<double> RunAsync(string line)
    {
        var start = new ProcessStartInfo("bash", ["-euo", "pipefail", "-c", $"cd '{Point}'; {line}"]);
        start.Environment["L"] = folder;
        var began = Stopwatch.GetTimestamp();
        using var process = Process.Start(start)!;
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? Stopwatch.GetElapsedTime(began).TotalSeconds
            : throw new InvalidOperationException($"{name}: '{line}' has failed");
    }

    public async ValueTask DisposeAsync()
    {
        if (IsMounted)
            await ServerProcess.RunAsync("fusermount3", "-uz", Point);
        foreach (var process in _processes)
            await process.DisposeAsync();
    }

    private Task AnswersAsync(string field, params string[] words) =>
        ServerProcess.UntilAsync(
            async () =>
                (await ServerProcess.RunAsync("curl", ["-s", "--noproxy", "*", .. words])).Contains(
                    $"\"{field}\"",
                    StringComparison.Ordinal
                ),
            name
        );

    private Task MountAsync(string program, params string[] words)
    {
        _processes.Push(ServerProcess.Start(program, Path.Combine(folder, name), "mount.log", words));
        return ServerProcess.UntilAsync(() => Task.FromResult(IsMounted), $"the mount of {name}");
    }
}
