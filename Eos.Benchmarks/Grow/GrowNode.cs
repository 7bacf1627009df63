using System.Globalization;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>The node under test, in a folder that may hold the data of an earlier run.</summary>
internal sealed class GrowNode(string folder, HostNodes nodes, int redisPort) : IAsyncDisposable
{
    public const int LogEntriesKept = 100;

    /// <summary>The time to wait for directories to become idle and for their rows to reach the file.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(8);

    private static readonly string[] CommonSettings =
    [
        "eos.http.mgm-port=0",
        "eos.http.fst-port=0",
        "eos.qdb.state.cache-size=32MiB",
        "eos.namespace.rest-after=2s",
        // Scheduled work would distort the measurements.
        "eos.qdb.state.scrub-delay=1d",
        "eos.backup.interval=0s",
        // The generated directories belong to no tree.
        "eos.gateway.snapshots=off",
        // The generated rows are not in the log, so a new member must get a snapshot.
        $"eos.raft.keep-entries={LogEntriesKept}",
    ];

    public string Folder => folder;

    public string StateFile => Path.Combine(folder, "node1", "qdb", "main", "state.db");

    public string LogFile => Path.Combine(Path.GetDirectoryName(StateFile)!, "log.db");

    public EosClient Client { get; private set; } = nodes.Connect();

    public TimeSpan CpuTime => nodes.All[0].CpuTime;

    public static async Task<GrowNode> StartAsync(string folder)
    {
        var ports = ServerProcess.FreePorts(2);
        var portFile = Path.Combine(folder, "grow.port");
        if (!File.Exists(portFile))
        {
            if (Directory.CreateDirectory(folder).EnumerateFileSystemInfos().Any())
                throw new EosException(Errno.Invalid, $"{folder} is neither empty nor from an earlier run");
            await File.WriteAllTextAsync(portFile, $"{ports[0]}");
        }

        var remoting = int.Parse(await File.ReadAllTextAsync(portFile), CultureInfo.InvariantCulture);
        string[] settings = [.. CommonSettings, $"eos.resp.port={ports[1]}"];
        var nodes = await HostNodes.StartAsync(folder, 1, "qdb,mgm,fst", _ => settings, ports: [remoting]);
        return new GrowNode(folder, nodes, ports[1]);
    }

    public static async Task SettleAsync()
    {
        using var timer = new PeriodicTimer(SettleTime);
        await timer.WaitForNextTickAsync();
    }

    /// <summary>Kills the node, and starts it again.</summary>
    public async Task RestartAsync(Func<Task> whileStopped)
    {
        await Client.DisposeAsync();
        await nodes.RestartAsync(whileStopped);
        Client = nodes.Connect();
    }

    /// <summary>Evicts the database from the page cache, so that all sizes start cold.</summary>
    public void EvictState() => StableStorage.Forget(StateFile);

    /// <summary>Starts an empty node that waits to be added to the metadata store.</summary>
    public ServerProcess StartMember(string data, int port)
    {
        Directory.CreateDirectory(data);
        File.Copy(nodes.Keytab, Path.Combine(data, "keytab"));
        string[] settings = [.. CommonSettings, "eos.resp.port=0", $"akka.remote.dot-netty.tcp.port={port}"];
        List<string> arguments = [HostNodes.OwnProgram, "--data", data, "--name", $"member{port}", "--roles", "qdb"];
        arguments.AddRange(["--member", nodes.Addresses.Single()]);
        arguments.AddRange(settings.SelectMany(setting => new[] { "--set", setting }));
        return ServerProcess.Start("dotnet", data, "host.log", [.. arguments]);
    }

    /// <summary>Sends a command to the Redis port, and returns the lines of the reply.</summary>
    public async Task<string[]> RedisAsync(string command) =>
        (await ServerProcess.RunAsync("redis-cli", "-p", $"{redisPort}", command)).Trim().Split('\n');

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await nodes.DisposeAsync();
    }
}
