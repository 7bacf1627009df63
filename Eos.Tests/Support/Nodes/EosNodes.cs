using System.Text.Json.Nodes;
using Eos.Client;

namespace Eos.Tests.Support;

/// <summary>
/// Real nodes of one instance, each a process; they form their cluster by themselves. They have all roles, unless the
/// last ones have disks only.
/// </summary>
internal sealed class EosNodes : IAsyncDisposable
{
    private readonly EosProcess[] _nodes;
    private readonly int[] _ports;

    /// <summary>Clients of `root://` come back to the port that they know.</summary>
    private readonly int[] _rootPorts;

    /// <summary>Two for each node, or none: then its ports of HTTP change with each start.</summary>
    private int[] _httpPorts = [];

    /// <summary>How many of the nodes have all roles.</summary>
    private int _gateways;

    private readonly string[] _more;
    private readonly Lazy<CommandLineInProcess> _line;

    private EosNodes(int count, Func<int, (string, string?)[]> environment, string[] more)
    {
        _more = more;
        _gateways = count;
        _line = new Lazy<CommandLineInProcess>(() => new CommandLineInProcess(Places, _nodes![0].Keytab));
        _ports = FreePort.Take(count);
        _rootPorts = FreePort.Take(count);
        _nodes =
        [
            .. Enumerable.Range(1, count).Select(i => new EosProcess($"node{i}") { Environment = environment(i - 1) }),
        ];
        foreach (var node in _nodes)
        {
            Directory.CreateDirectory(node.Data);
            if (node == _nodes[0])
                Keytab.OpenOrCreate(node.Keytab);
            else
                File.Copy(_nodes[0].Keytab, node.Keytab);
        }
    }

    public EosProcess this[int i] => _nodes[i];

    public IReadOnlyList<EosProcess> All => _nodes;

    /// <summary>Where the nodes are reached by the command line.</summary>
    public IEnumerable<string> Places => Enumerable.Range(0, _gateways).Select(Place);

    /// <summary>The network between the actor systems; null: they speak to each other directly.</summary>
    public Links? Links { get; private init; }

    /// <param name="more">Further arguments of each node, also of those that are started again.</param>
    public static Task<EosNodes> StartedAsync(int count, params string[] more) => StartedAsync(count, _ => [], more);

    /// <param name="environment">Of each node, counted from 0.</param>
    public static Task<EosNodes> StartedAsync(
        int count,
        Func<int, (string, string?)[]> environment,
        params string[] more
    ) => StartAllAsync(new EosNodes(count, environment, more));

    /// <summary>The nodes keep their ports of HTTP when they are started again, as installed ones do.</summary>
    public static Task<EosNodes> StartedOnFixedPortsAsync(int count, params string[] more) =>
        StartedWithProgramAsync(count, EosProcess.ThisBuild, more);

    /// <summary>The same with the node program of another build.</summary>
    public static Task<EosNodes> StartedWithProgramAsync(int count, string program, string[] more)
    {
        var nodes = new EosNodes(count, _ => [], more) { _httpPorts = FreePort.Take(2 * count) };
        foreach (var node in nodes.All)
            node.Program = program;
        return StartAllAsync(nodes);
    }

    /// <summary>Further nodes have disks only, and all are connected by <see cref="Links"/>.</summary>
    public static Task<EosNodes> StartedWithDiskNodesAsync(int gateways, int diskNodes, params string[] more)
    {
        var nodes = new EosNodes(gateways + diskNodes, _ => [], more) { _gateways = gateways, Links = new Links() };
        foreach (var port in nodes._ports)
            nodes.Links.Join(port);
        return StartAllAsync(nodes);
    }

    private static async Task<EosNodes> StartAllAsync(EosNodes nodes)
    {
        try
        {
            await nodes.StartAsync([.. Enumerable.Range(0, nodes.All.Count)]);
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts these nodes and returns when all of them serve.</summary>
    public Task StartAsync(params int[] which) =>
        Task.WhenAll(
            which.Select(i =>
                _nodes[i]
                    .StartAsync([
                        .. _more,
                        .. Places.SelectMany(place => new[] { "--member", place }),
                        .. i < _gateways ? [] : (string[])["--roles", "fst"],
                        .. (Links?.SettingsOf(i) ?? [("akka.remote.dot-netty.tcp.port", $"{_ports[i]}")]).SelectMany(
                            setting => new[] { "--set", $"{setting.Key}={setting.Value}" }
                        ),
                        "--set",
                        $"eos.root.fst-port={_rootPorts[i]}",
                        "--set",
                        $"eos.http.mgm-port={_httpPorts.ElementAtOrDefault(2 * i)}",
                        "--set",
                        $"eos.http.fst-port={_httpPorts.ElementAtOrDefault(2 * i + 1)}",
                        "--set",
                        "eos.gateway.replicas=2",
                        "--set",
                        "eos.fst.report-interval=500ms",
                        "--set",
                        "eos.journal.session.duration=5s",
                    ])
            )
        );

    /// <summary>Runs the command line with all nodes as its endpoints.</summary>
    public Task<Outcome> CliAsync(params string[] args) => _line.Value.RunAsync(args);

    /// <summary>What `ns -m` of that node says under a key.</summary>
    public async Task<string> NsAsync(int node, string key, bool byProgram = false)
    {
        var outcome = byProgram ? await _nodes[node].ProgramAsync("ns", "-m") : await _nodes[node].CliAsync("ns", "-m");
        var line = outcome
            .Output.Split('\n')
            .FirstOrDefault(l => l.StartsWith($"uid=all gid=all {key}=", StringComparison.Ordinal));
        return line is null ? $"{outcome}" : line[(line.LastIndexOf('=') + 1)..];
    }

    /// <summary>One of the gateways that a node with disks only is linked to, or one of the others.</summary>
    public async Task<int> FindGatewayAsync(int diskNode, bool isLinked)
    {
        using var http = OwnHttp.Client($"http://{_nodes[diskNode].Status.Fst}");
        var linked = await Eventually.Is(
            async () => $"{JsonNode.Parse(await http.GetStringAsync("/health"))!["parts"]!["gateways"]}".Split(' '),
            places => places.Length == 2,
            "it has two uplinks"
        );
        return Places.ToList().FindIndex(place => linked.Contains(place) == isLinked);
    }

    public string Place(int node) => Links?.AddressOf(node) ?? $"127.0.0.1:{_ports[node]}";

    public async ValueTask DisposeAsync()
    {
        if (_line.IsValueCreated)
            await _line.Value.DisposeAsync();
        foreach (var node in _nodes)
            await node.DisposeAsync();
        Links?.Dispose();
    }
}
