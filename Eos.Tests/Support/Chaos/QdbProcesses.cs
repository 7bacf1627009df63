using Eos.Client;
using Eos.Gateway;
using Eos.Tests.Support.Deaths;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// A group of node processes on this machine, with links that can be slowed or cut. The nodes have either the qdb role
/// or all roles.
/// </summary>
internal sealed class QdbProcesses : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TinyMount? _small;
    private readonly IReadOnlyList<string> _addresses;

    /// <param name="settings">Extra <c>key=value</c> settings, which override the common ones.</param>
    /// <param name="smallDisk">The size of the last node's own disk in megabytes, or 0 for none. Needs root.</param>
    /// <param name="linked">Whether the nodes connect through links that can be cut, rather than directly.</param>
    public QdbProcesses(
        int count,
        IReadOnlyList<string> settings,
        int smallDisk = 0,
        string roles = "qdb",
        bool linked = true
    )
    {
        if (smallDisk > 0)
            _small = TinyMount.Disk(smallDisk);
        var ports = FreePort.Take(2 * count);
        for (var i = 0; i < count && linked; i++)
            Links.Join(ports[2 * i]);
        _addresses =
        [
            .. Enumerable.Range(0, count).Select(i => linked ? Links.AddressOf(i) : $"127.0.0.1:{ports[2 * i]}"),
        ];
        var members = _addresses.SelectMany(address => new[] { "--member", address }).ToList();
        _ = Eos.Client.Keytab.OpenOrCreate(_folder.Of("keytab"));
        Nodes =
        [
            .. Enumerable
                .Range(0, count)
                .Select(i =>
                {
                    var disk = i == count - 1 ? _small?.Path : null;
                    var folder = disk is null ? _folder.Of($"node{i + 1}") : Path.Combine(disk, "node");
                    Directory.CreateDirectory(folder);
                    File.Copy(_folder.Of("keytab"), Path.Combine(folder, "keytab"));
                    IEnumerable<string> all =
                    [
                        "akka.loglevel=WARNING", // The last value of a key applies.
                        .. settings,
                        .. linked
                            ? Links.SettingsOf(i).Select(s => $"{s.Key}={s.Value}")
                            : [$"akka.remote.dot-netty.tcp.port={ports[2 * i]}"],
                        "eos.qdb.reserve=0", // A full disk rejects writes immediately.
                        "eos.resp.bind=127.0.0.1",
                        $"eos.resp.port={ports[2 * i + 1]}",
                        "eos.http.mgm-port=0",
                        "eos.http.fst-port=0",
                    ];
                    return new QdbProcess(
                        $"node{i + 1}",
                        folder,
                        ports[2 * i + 1],
                        ["--roles", roles, .. members, .. all.SelectMany(s => new[] { "--set", s })]
                    )
                    {
                        Machine = LoopbackMachine.InstallIfPossible(disk ?? folder),
                    };
                }),
        ];
    }

    public Links Links { get; } = new();

    /// <summary>Returns a node's cluster address as <c>host:port</c>.</summary>
    public string AddressOf(int node) => _addresses[node];

    /// <summary>The path of the instance's keytab.</summary>
    public string Keytab => _folder.Of("keytab");

    public IReadOnlyList<QdbProcess> Nodes { get; }

    public IReadOnlyList<int> Ports => [.. Nodes.Select(n => n.Redis)];

    /// <summary>The last node's separate disk, if it has one.</summary>
    public TinyMount? SmallDisk => _small;

    /// <summary>Returns the index of the node that a majority reports as leader, or -1 if there is none.</summary>
    public async Task<int> LeaderAsync()
    {
        var said = await Task.WhenAll(
            Nodes.Where(n => n is { Up: true, Paused: false }).Select(n => n.InfoAsync("LEADER"))
        );
        var leader = said.Where(l => l.Length > 0).GroupBy(l => l).OrderByDescending(g => g.Count()).FirstOrDefault();
        return leader is null || leader.Count() <= Nodes.Count / 2
            ? -1
            : Enumerable.Range(0, Nodes.Count).FirstOrDefault(i => AddressOf(i) == leader.Key, -1);
    }

    /// <summary>Starts all nodes and waits for a leader.</summary>
    public async Task StartAsync()
    {
        foreach (var node in Nodes)
            node.Start();
        await Eventually.Is(LeaderAsync, leader => leader >= 0, "one of the nodes leads");
    }

    /// <summary>Creates a client that connects to the given node first, as root by default.</summary>
    public EosClient Client(int node, TimeSpan? timeout = null, uint uid = 0) =>
        new(
            ClusterLink.To([AddressOf(node)], Keytab),
            new GatewayProtocol.Claim(uid, uid, "u", "localhost", "chaos"),
            timeout
        );

    /// <summary>Waits until the node's own gateway responds.</summary>
    public Task ServesAsync(int node) =>
        Eventually.Is(
            async () =>
            {
                await using var client = Client(node, TimeSpan.FromSeconds(10));
                return (await client.StatisticsAsync()).Leadership.Local;
            },
            local => local == AddressOf(node),
            $"node{node + 1} serves"
        );

    /// <summary>Restores all links, and resumes or restarts all nodes.</summary>
    public void Heal()
    {
        Links.Heal();
        foreach (var node in Nodes)
        {
            node.Continue();
            node.Start();
        }
    }

    /// <summary>
    /// Waits until all nodes follow the same leader and have applied every entry committed before the call. The nodes'
    /// own sessions keep writing meanwhile.
    /// </summary>
    public async Task SettleAsync()
    {
        var goal = (await Task.WhenAll(Nodes.Select(n => n.NumberAsync("COMMIT-INDEX")))).Max();
        await Eventually.Is(
            async () =>
                await Task.WhenAll(
                    Nodes.Select(async n =>
                        (Leader: await n.InfoAsync("LEADER"), Applied: await n.NumberAsync("LAST-APPLIED"))
                    )
                ),
            all => all[0].Leader.Length > 0 && all.All(n => n.Leader == all[0].Leader && n.Applied >= goal),
            $"all nodes have the same leader and have applied {goal}"
        );
    }

    /// <summary>Compares the nodes' digests at one log index. Returns the difference, or null.</summary>
    public async Task<string?> DigestFaultAsync()
    {
        // The nodes' sessions keep writing, so it may take several polls to find all nodes at the same index.
        var seen = await Eventually.Is(
            () => Task.WhenAll(Nodes.Select(n => n.DigestAsync())),
            all => all[0].Applied.Length > 0 && all.All(d => d.Applied == all[0].Applied),
            "the states of all nodes at one entry"
        );
        return seen.Distinct().Count() == 1
            ? null
            : $"the states differ at entry {seen[0].Applied}: {string.Join(", ", seen.Select(d => d.Digest))}";
    }

    /// <summary>Makes the given node the leader.</summary>
    public Task LeadAsync(int node) =>
        Eventually.Is(
            async () =>
            {
                var leader = await LeaderAsync();
                if (leader != node)
                    await Nodes[node].AskAsync("raft-attempt-coup", TimeSpan.FromSeconds(2));
                return leader;
            },
            leader => leader == node,
            $"node{node + 1} leads"
        );

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
            await node.DisposeAsync();
        Links.Dispose();
        _small?.Dispose();
        _folder.Dispose();
    }
}
