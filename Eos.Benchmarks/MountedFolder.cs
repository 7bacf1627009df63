using System.Diagnostics;
using System.Net.Sockets;

namespace Eos.Benchmarks;

/// <summary>A mount point of a file system under test, with the processes that serve it.</summary>
internal sealed class MountedFolder(string name, string folder) : IAsyncDisposable
{
    private readonly Stack<IAsyncDisposable> _processes = new();

    public string Name => name;

    public string MountPoint { get; } = Directory.CreateDirectory(Path.Combine(folder, name, "mount")).FullName;

    /// <summary>A second mount point over a slow link, used only for network file systems.</summary>
    public string SlowMountPoint { get; } = Directory.CreateDirectory(Path.Combine(folder, name, "far")).FullName;

    public TimeSpan SlowRoundTrip { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The address at which SeaweedFS accepts uploads, or null for other file systems.</summary>
    public string? FilerUrl { get; private set; }

    public bool HasSlowMount => IsMounted(SlowMountPoint);

    private string Data => Directory.CreateDirectory(Path.Combine(folder, name, "data")).FullName;

    /// <summary>Starts one node with one disk and mounts it through its Unix socket.</summary>
    public async Task MountEosAsync()
    {
        string[] ports = ["http.mgm-port", "resp.port", "root.port", "root.fst-port", "dav.port", "s3.port"];
        var dataPort = ServerProcess.FreePorts(1)[0];
        var settings = ports.Select(key => $"eos.{key}=0").Append($"eos.http.fst-port={dataPort}");
        var nodes = await HostNodes.StartAsync(Data, 1, "qdb,mgm,fst", _ => settings);
        _processes.Push(nodes);
        await using (var client = nodes.Connect())
            await client.PutAsync("/eos/dev/first", new MemoryStream([1]));
        var socket = Path.Combine(Data, "node1", "socket");
        await MountNodeAsync(socket);
        await MountNodeAsync(SlowSocketOf(socket, [dataPort]), SlowMountPoint);
    }

    /// <summary>
    /// Mounts the user's home over the slow link. It uses a node's socket, because the link cannot rewrite redirects
    /// inside TLS.
    /// </summary>
    public Task MountSlowHomeAsync(FirstDayNodes nodes) =>
        MountNodeAsync(SlowSocketOf(nodes.Socket, nodes.DataPorts), SlowMountPoint, FirstDayNodes.Home);

    /// <summary>Mounts the user's home with her login.</summary>
    /// <param name="network">The network in which the mount runs, or null for that of this process.</param>
    public Task MountHomeAsync(FirstDayNodes nodes, NetworkNamespace? network = null)
    {
        var mount = nodes.User.EnvArguments("mount", MountPoint, "--path", FirstDayNodes.Home, "--foreground");
        return MountInAsync(network, ["env", .. mount]);
    }

    /// <summary>Mounts a running node through its Unix socket, by default on <see cref="MountPoint"/>.</summary>
    public Task MountNodeAsync(string socket, string? point = null, string path = "/eos/dev")
    {
        point ??= MountPoint;
        return MountAsync(
            point,
            HostNodes.EosCommand,
            "mount",
            point,
            "--socket",
            socket,
            "--path",
            path,
            "--foreground"
        );
    }

    public Task MountBindfsAsync() => MountAsync(MountPoint, "bindfs", "-f", "--no-allow-other", Data, MountPoint);

    /// <summary>Mounts SeaweedFS (master, volume and filer in one process), which by default never syncs.</summary>
    public async Task MountSeaweedAsync()
    {
        var ports = ServerProcess.FreePorts(6);
        var roles = ((string[])["master", "volume", "filer"]).SelectMany(
            (role, i) => (string[])[$"-{role}.port={ports[2 * i]}", $"-{role}.port.grpc={ports[(2 * i) + 1]}"]
        );
        string[] args = ["server", "-filer", "-ip=127.0.0.1", "-master.telemetry=false", $"-dir={Data}", .. roles];
        _processes.Push(ServerProcess.Start("weed", Data, "server.log", args));
        await WaitForResponseAsync("fid", $"http://127.0.0.1:{ports[0]}/dir/assign");
        FilerUrl = $"http://127.0.0.1:{ports[4]}/";
        await WaitForResponseAsync("size", "-F", "f=1;filename=first", FilerUrl);
        await MountWeedAsync(MountPoint, ports[4], ports[5], "direct");
        await MountWeedAsync(SlowMountPoint, SlowPortOf(ports[4]), SlowPortOf(ports[5]), "filerProxy");

        Task MountWeedAsync(string point, int http, int grpc, string access) =>
            MountAsync(
                point,
                "weed",
                "mount",
                $"-filer=127.0.0.1:{http}.{grpc}",
                $"-dir={point}",
                $"-cacheDir={Data}",
                "-allowOthers=false",
                $"-volumeServerAccess={access}"
            );
    }

    /// <param name="network">A network in which the <see cref="GlusterServers"/> can be reached.</param>
    public Task MountGlusterAsync(NetworkNamespace network)
    {
        string[] volume = [$"--volfile-server={GlusterServers.Address}", "--volfile-id=bench"];
        return MountInAsync(network, ["glusterfs", "--no-daemon", "--log-file=-", .. volume, MountPoint]);
    }

    /// <summary>Runs a bash command in the mount point, with <c>$L</c> set to the benchmark's local folder.</summary>
    /// <returns>The elapsed time in seconds.</returns>
    public async Task<double> RunAsync(string line, bool isFar = false)
    {
        var start = new ProcessStartInfo(
            "bash",
            ["-euo", "pipefail", "-c", $"cd '{(isFar ? SlowMountPoint : MountPoint)}'; {line}"]
        );
        start.Environment["L"] = folder;
        var began = Stopwatch.GetTimestamp();
        using var process = Process.Start(start)!;
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? Stopwatch.GetElapsedTime(began).TotalSeconds
            : throw new InvalidOperationException($"{name}: '{line}' failed");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var point in ((string[])[MountPoint, SlowMountPoint]).Where(IsMounted))
            await ServerProcess.RunAsync("fusermount3", "-uz", point);
        foreach (var process in _processes)
            await process.DisposeAsync();
    }

    private static bool IsMounted(string point) =>
        File.ReadAllText("/proc/self/mounts").Contains($" {point} ", StringComparison.Ordinal);

    /// <summary>Returns a slow socket to a node, whose redirects lead over slow links to the data ports.</summary>
    private string SlowSocketOf(string socket, IEnumerable<int> dataPorts)
    {
        var swaps = dataPorts.Select(port => (PortInRedirect(port), PortInRedirect(SlowPortOf(port)))).ToArray();
        var slowSocket = Path.Combine(Data, "far");
        var (near, far) = (new UnixDomainSocketEndPoint(slowSocket), new UnixDomainSocketEndPoint(socket));
        _processes.Push(new SlowLink(near, far, SlowRoundTrip, swaps));
        return slowSocket;

        // Returns the encoded port field of a redirect, followed by the tag of the next field.
        static byte[] PortInRedirect(int port)
        {
            var fields = new Wire.FieldWriter();
            fields.UInt(3, (ulong)port);
            return [.. fields.ToArray(), 0x22];
        }
    }

    private int SlowPortOf(int port)
    {
        var link = SlowLink.To(port, SlowRoundTrip);
        _processes.Push(link);
        return link.Port;
    }

    private Task WaitForResponseAsync(string field, params string[] args) =>
        ServerProcess.UntilAsync(
            async () =>
                (await ServerProcess.RunAsync("curl", ["-s", "--noproxy", "*", .. args])).Contains(
                    $"\"{field}\"",
                    StringComparison.Ordinal
                ),
            name
        );

    private Task MountInAsync(NetworkNamespace? network, string[] command)
    {
        string[] line = [.. network?.Enter ?? [], .. command];
        return MountAsync(MountPoint, line[0], line[1..]);
    }

    private Task MountAsync(string point, string program, params string[] args)
    {
        _processes.Push(
            ServerProcess.Start(program, Path.Combine(folder, name), $"{Path.GetFileName(point)}.log", args)
        );
        return ServerProcess.UntilAsync(() => Task.FromResult(IsMounted(point)), $"the mount of {name}");
    }
}
