using System.Text.Json.Nodes;
using Eos.Host;

namespace Eos.Tests.Support;

/// <summary>
/// A cluster of real nodes, one process each. Nodes have all roles, except for optional disk-only nodes at the end.
/// </summary>
internal sealed class EosNodes : IAsyncDisposable
{
    private readonly EosProcess[] _nodes;
    private int[] _ports;

    /// <summary>Fixed across restarts, because <c>root://</c> clients reconnect to the same port.</summary>
    private readonly int[] _rootPorts;

    /// <summary>Two HTTP ports per node. If the array is empty, the ports change with each start.</summary>
    private int[] _httpPorts = [];

    /// <summary>The number of nodes that have all roles.</summary>
    private int _gateways;

    private readonly string[] _extraArguments;
    private readonly Lazy<CommandLineInProcess> _cli;

    private EosNodes(int count, Func<int, (string, string?)[]> environment, string[] more)
    {
        _extraArguments = more;
        _gateways = count;
        _cli = new Lazy<CommandLineInProcess>(() => new CommandLineInProcess(Addresses, _nodes![0].Keytab));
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
                NodeKeytab.Create(node.Keytab, hasRedisPassword: true);
            else
                File.Copy(_nodes[0].Keytab, node.Keytab);
        }
    }

    public EosProcess this[int i] => _nodes[i];

    public IReadOnlyList<EosProcess> All => _nodes;

    /// <summary>The gateway addresses that the CLI connects to.</summary>
    public IEnumerable<string> Addresses => Enumerable.Range(0, _gateways).Select(AddressOf);

    /// <summary>The network between the actor systems, or null if they connect directly.</summary>
    public Links? Links { get; private init; }

    /// <param name="more">Extra arguments for every node, also used on restarts.</param>
    public static Task<EosNodes> StartedAsync(int count, params string[] more) => StartedAsync(count, _ => [], more);

    /// <param name="environment">Returns the environment variables for a zero-based node index.</param>
    public static Task<EosNodes> StartedAsync(
        int count,
        Func<int, (string, string?)[]> environment,
        params string[] more
    ) => StartAllAsync(new EosNodes(count, environment, more));

    /// <summary>Starts nodes that keep their HTTP ports across restarts, as installed nodes do.</summary>
    public static Task<EosNodes> StartedOnFixedPortsAsync(int count, params string[] more) =>
        StartedWithProgramAsync(count, EosProcess.ThisBuild, more);

    /// <summary>Starts nodes on fixed HTTP ports with the node program of the given build.</summary>
    public static Task<EosNodes> StartedWithProgramAsync(int count, string program, string[] more)
    {
        var nodes = new EosNodes(count, _ => [], more) { _httpPorts = FreePort.Take(2 * count) };
        foreach (var node in nodes.All)
            node.Program = program;
        return StartAllAsync(nodes);
    }

    /// <summary>Starts gateways and disk-only nodes, all connected through <see cref="Links"/>.</summary>
    public static Task<EosNodes> StartedWithDiskNodesAsync(
        int gateways,
        int diskNodes,
        (string, string?)[]? environment = null,
        params string[] more
    )
    {
        var nodes = new EosNodes(gateways + diskNodes, _ => environment ?? [], more)
        {
            _gateways = gateways,
            Links = new Links(),
        };
        foreach (var port in nodes._ports)
            nodes.Links.Join(port);
        return StartAllAsync(nodes);
    }

    /// <summary>Creates nodes and does not start them, so that a test can prepare their data folders.</summary>
    public static EosNodes Create(int count, Func<int, (string, string?)[]> environment, string[] more) =>
        new(count, environment, more);

    /// <summary>Creates nodes with the given remoting ports, and does not start them.</summary>
    public static EosNodes OnPorts(int[] ports, int gateways) =>
        new(ports.Length, _ => [], []) { _ports = ports, _gateways = gateways };

    private static async Task<EosNodes> StartAllAsync(EosNodes nodes)
    {
        try
        {
            await nodes.StartAsync([.. Enumerable.Range(0, nodes.All.Count)]);
            await nodes.AddTestUserAsync();
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds the <see cref="TestUser"/>. The methods that return started nodes have done so.</summary>
    public Task AddTestUserAsync() => TestUser.AddAsync(CliAsync, _nodes.Take(_gateways));

    /// <summary>Starts the given nodes and waits until all of them are up.</summary>
    public Task StartAsync(params int[] which) =>
        Task.WhenAll(
            which.Select(i =>
                _nodes[i]
                    .StartAsync([
                        .. TestUser.NodeArguments,
                        .. _extraArguments,
                        .. Addresses.SelectMany(place => new[] { "--member", place }),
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

    /// <summary>Runs a CLI command with all gateways as endpoints.</summary>
    public Task<Outcome> CliAsync(params string[] args) => _cli.Value.RunAsync(args);

    /// <summary>Returns the value of a key in the node's <c>ns -m</c> output.</summary>
    public async Task<string> NsAsync(int node, string key, bool byProgram = false)
    {
        var outcome = byProgram ? await _nodes[node].ProgramAsync("ns", "-m") : await _nodes[node].CliAsync("ns", "-m");
        var line = outcome
            .Output.Split('\n')
            .FirstOrDefault(l => l.StartsWith($"uid=all gid=all {key}=", StringComparison.Ordinal));
        return line is null ? $"{outcome}" : line[(line.LastIndexOf('=') + 1)..];
    }

    /// <summary>Returns the index of a gateway that the disk-only node is, or is not, linked to.</summary>
    public async Task<int> FindGatewayAsync(int diskNode, bool isLinked)
    {
        using var http = OwnHttp.Client($"http://{_nodes[diskNode].Status.Fst}");
        var linked = await Eventually.Is(
            async () => $"{JsonNode.Parse(await http.GetStringAsync("/health"))!["parts"]!["gateways"]}".Split(' '),
            places => places.Length == 2,
            "it has two uplinks"
        );
        return Addresses.ToList().FindIndex(place => linked.Contains(place) == isLinked);
    }

    public string AddressOf(int node) => Links?.AddressOf(node) ?? $"127.0.0.1:{_ports[node]}";

    public async ValueTask DisposeAsync()
    {
        if (_cli.IsValueCreated)
            await _cli.Value.DisposeAsync();
        foreach (var node in _nodes)
            await node.DisposeAsync();
        Links?.Dispose();
    }
}
