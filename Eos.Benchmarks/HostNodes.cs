using Eos.Client;
using Eos.Gateway;

namespace Eos.Benchmarks;

/// <summary>Local Eos nodes, each in its own process, that form one instance.</summary>
internal sealed class HostNodes : IAsyncDisposable
{
    /// <summary>The path of the precompiled node program that users run, or else the one from this build.</summary>
    public static readonly string OwnProgram = Environment.GetEnvironmentVariable("EOS_NODE")
        ?? Path.Combine(AppContext.BaseDirectory, "Eos.Host.dll");

    private readonly List<ServerProcess> _nodes = [];
    private readonly List<(string Folder, List<string> Arguments)> _starts = [];
    private readonly int[] _remoting;

    private HostNodes(int[] remoting) => _remoting = remoting;

    /// <summary>The path of the <c>eos</c> executable, which only a published build has.</summary>
    public static string EosCommand =>
        Environment.GetEnvironmentVariable("EOS_NODE") is { } node
            ? Path.Combine(Path.GetDirectoryName(node)!, "eos")
            : throw new InvalidOperationException("EOS_NODE is not set; run this benchmark with ./eos bench");

    public IReadOnlyList<ServerProcess> All => _nodes;

    public string Keytab { get; private set; } = "";

    /// <summary>The addresses at which clients reach the nodes.</summary>
    public IEnumerable<string> Addresses => _remoting.Select(port => $"127.0.0.1:{port}");

    /// <summary>Starts the nodes. They share a keytab without a Redis password, as redis-server has none.</summary>
    /// <param name="settings">Returns the settings of each node, as key=value.</param>
    /// <param name="program">The Eos.Host.dll of another build, or null for this build.</param>
    /// <param name="ports">The remoting ports, or null for free ones. Nodes with data must keep theirs.</param>
    public static async Task<HostNodes> StartAsync(
        string folder,
        int count,
        string roles,
        Func<int, IEnumerable<string>> settings,
        string? program = null,
        int[]? ports = null
    )
    {
        var nodes = new HostNodes(ports ?? ServerProcess.FreePorts(count))
        {
            Keytab = Path.Combine(folder, "node1", "keytab"),
        };
        try
        {
            for (var i = 0; i < count; i++)
            {
                var data = Directory.CreateDirectory(Path.Combine(folder, $"node{i + 1}")).FullName;
                if (i == 0)
                    Client.Keytab.OpenOrCreate(nodes.Keytab);
                else
                    File.Copy(nodes.Keytab, Path.Combine(data, "keytab"));
                List<string> arguments =
                [
                    program ?? OwnProgram,
                    "--data",
                    data,
                    "--name",
                    $"node{i + 1}",
                    "--roles",
                    roles,
                    "--set",
                    $"akka.remote.dot-netty.tcp.port={nodes._remoting[i]}",
                ];
                foreach (var setting in settings(i))
                    arguments.AddRange(["--set", setting]);
                foreach (var place in nodes.Addresses)
                    arguments.AddRange(["--member", place]);
                nodes._starts.Add((data, arguments));
                nodes.Start(i);
            }
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates a client that acts as root.</summary>
    public EosClient Connect() =>
        new(
            ClusterLink.To(Addresses, Keytab),
            new GatewayProtocol.Claim(0, 0, "root", "localhost", "bench"),
            TimeSpan.FromMinutes(2)
        );

    /// <summary>Restarts all nodes at once, as after a power failure, so that no directory stays loaded.</summary>
    public async Task RestartAsync(Func<Task>? between = null)
    {
        await DisposeAsync();
        _nodes.Clear();
        if (between is not null)
            await between();
        for (var i = 0; i < _starts.Count; i++)
            Start(i);
    }

    private void Start(int node) =>
        _nodes.Add(ServerProcess.Start("dotnet", _starts[node].Folder, "host.log", [.. _starts[node].Arguments]));

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }
}
