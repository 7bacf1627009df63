using System.Text.RegularExpressions;
using Eos.Client;
using Eos.Gateway;

namespace Eos.Benchmarks;

/// <summary>
/// The instance of docs/guides/first-day.md, set up by the same commands: three nodes with the defaults, and a user
/// with a quota. Its clients are on loopback, so two settings make them use TLS as those on other machines must.
/// </summary>
internal sealed class FirstDayNodes(string folder) : IAsyncDisposable
{
    public const string Home = "/eos/dev/home/ann";
    public const int Count = 3;

    private static readonly string[] PortSettings =
    [
        "akka.remote.dot-netty.tcp.port",
        "eos.http.mgm-port",
        "eos.http.fst-port",
        "eos.http.ssl.port",
        "eos.dav.port",
        "eos.dav.ssl-port",
        "eos.s3.port",
        "eos.s3.ssl-port",
        "eos.root.port",
        "eos.root.fst-port",
        "eos.resp.port",
    ];

    private readonly List<Dictionary<string, int>> _ports = [];
    private readonly List<ServerProcess> _nodes = [];

    /// <summary>The <c>eos</c> program of the nodes and their clients.</summary>
    public string Program { get; init; } = HostNodes.EosCommand;

    /// <summary>Options of the first node, which give an earlier release what is a default in this one.</summary>
    public string[] FounderOptions { get; init; } = [];

    /// <summary>Commands of the administrator with the same purpose as <see cref="FounderOptions"/>.</summary>
    public string[] SetupCommands { get; init; } = [];

    /// <summary>Folders that the nodes take in turn as their disks. Without any, each node creates one.</summary>
    public string[] Disks { get; init; } = [];

    /// <summary>Environment variables of the nodes, as NAME=VALUE.</summary>
    public string[] NodeVariables { get; init; } = [];

    /// <summary>The <c>eos</c> command with the user's login.</summary>
    public ExternalCommand User => new(Program, $"XDG_CONFIG_HOME={folder}/user");

    /// <summary>The user's password.</summary>
    public string Password { get; } = $"{Guid.NewGuid()}";

    public string[] Urls => [.. _ports.Select(ports => $"https://127.0.0.1:{ports["eos.http.ssl.port"]}")];

    public string Socket => $"{folder}/node1/socket";

    public IEnumerable<int> Ports => _ports.SelectMany(ports => ports.Values);

    public IEnumerable<int> DataPorts => _ports.Select(ports => ports["eos.http.fst-port"]);

    public IEnumerable<int> DavPorts => _ports.Select(ports => ports["eos.dav.ssl-port"]);

    /// <summary>The CPU time that all nodes have used so far.</summary>
    public TimeSpan CpuTime => _nodes.Aggregate(TimeSpan.Zero, (sum, node) => sum + node.CpuTime);

    public string RootUrl => $"roots://127.0.0.1:{_ports[0]["eos.root.port"]}/{Home}";

    public string AuthorityFile => $"{folder}/user/eos/ca.pem";

    public ExternalCommand Admin => new(Program, $"XDG_CONFIG_HOME={folder}/admin", $"EOS_DATA={folder}/node1");

    public async Task StartAsync()
    {
        await AddNodeAsync(FounderOptions);
        while (_nodes.Count < Count)
        {
            var token = await Admin.RunAsync(["node", "token"]);
            await AddNodeAsync("--join", Regex.Match(token, @"eosjoin:\S+").Value);
        }

        var invitation = await Admin.RunAsync(["user", "add", "ann"]);
        foreach (var command in SetupCommands)
            await Admin.RetryAsync(command.Split(' '));
        await User.RunAsync(["login", Regex.Match(invitation, @"https://\S+").Value], $"{Password}\n");
    }

    public async Task<TlsBucket> CreateBucketAsync()
    {
        var key = await User.RunAsync(["s3", "key", "add"]);
        return await TlsBucket.CreateAsync(_ports[0]["eos.s3.ssl-port"], AuthorityFile, key.Trim().Split('\n'), _nodes);
    }

    /// <summary>Returns the environment with which writers.py can write below <see cref="RootUrl"/>.</summary>
    public async Task<string[]> CreateRootCredentialsAsync()
    {
        var authorities = Directory.CreateDirectory($"{folder}/authorities").FullName;
        File.Copy(AuthorityFile, $"{authorities}/ca.pem");
        await new ExternalCommand("openssl").RunAsync(["rehash", authorities]);
        var token = await User.RunAsync([
            "token",
            "--path",
            $"{Home}/",
            "--tree",
            "--permission",
            "rwx",
            "--expires",
            "1d",
        ]);
        return [$"X509_CERT_DIR={authorities}", $"ROOT_QUERY=?authz={token.Trim()}"];
    }

    /// <summary>Creates a client that acts as root on a node. Nodes are counted from 0.</summary>
    public EosClient Connect(int node) =>
        new(
            SocketLink.To($"{folder}/node{node + 1}/socket"),
            new GatewayProtocol.Claim(0, 0, "root", "localhost", "bench"),
            TimeSpan.FromMinutes(2)
        );

    /// <summary>Waits until all nodes are voters that are up to date, and returns their leader.</summary>
    public async Task<int> FindLeaderAsync()
    {
        await ServerProcess.UntilAsync(
            async () =>
                Regex.Count((await Admin.TryAsync(["qdb", "ls"])).Output, "(voter|leader) +up-to-date") == Count,
            "the voters"
        );
        var members = await Admin.RunAsync(["qdb", "ls", "-m"]);
        var leader = members.Split('\n').Single(line => line.Contains("role=leader", StringComparison.Ordinal));
        return _ports.FindIndex(ports => Regex.IsMatch(leader, $@":{ports["akka.remote.dot-netty.tcp.port"]}\b"));
    }

    public Task KillAsync(int node) => _nodes[node].KillAsync();

    /// <summary>Starts a killed node, and waits until it serves.</summary>
    public async Task RestartAsync(int node)
    {
        _nodes[node] = Start(node, []);
        await ServerProcess.UntilAsync(AreAllOnlineAsync, "the restart");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }

    private Task AddNodeAsync(params string[] options)
    {
        _ports.Add(PortSettings.Zip(ServerProcess.FreePorts(PortSettings.Length)).ToDictionary());
        _nodes.Add(Start(_nodes.Count, options));
        return ServerProcess.UntilAsync(AreAllOnlineAsync, $"node{_nodes.Count}");
    }

    private ServerProcess Start(int node, string[] options)
    {
        var name = $"node{node + 1}";
        string[] server = ["server", "--data", $"{folder}/{name}", "--name", name, "--host", "127.0.0.1"];
        var settings = _ports[node]
            .Select(port => $"{port.Key}={port.Value}")
            .Concat([$"eos.http.public-url={Urls[node]}", "eos.http.encrypt-contents=on"])
            .SelectMany(setting => (string[])["--set", setting]);
        var disks = Disks.Where((_, i) => i % Count == node).SelectMany(disk => (string[])["--disk", disk]);
        var command = Admin with { Variables = [.. Admin.Variables, .. NodeVariables] };
        var arguments = command.EnvArguments([.. server, .. settings, .. disks, .. options]);
        return ServerProcess.Start("env", folder, $"{name}.log", arguments);
    }

    private async Task<bool> AreAllOnlineAsync()
    {
        // Without the socket, the command would look for another instance.
        if (!File.Exists(Socket))
            return false;
        var listing = await Admin.TryAsync(["fs", "ls"]);
        return Regex.Count(listing.Output, "booted.*online") == _nodes.Count * Math.Max(1, Disks.Length / Count);
    }
}
