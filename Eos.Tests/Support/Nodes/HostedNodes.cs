using Akka.Actor;
using Eos.Host;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Tests.Support;

/// <summary>
/// Complete in-process nodes on a network that can be partitioned. They restart automatically, as real nodes do.
/// </summary>
internal sealed class HostedNodes : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<(DataFolder Folder, Node Node, NodeLoop Loop, Task Running)> _nodes = [];

    public Links Links { get; } = new();

    public int Count => _nodes.Count;

    /// <param name="roles">Comma-separated node roles.</param>
    /// <param name="settings">Extra settings, as key=value.</param>
    public static async Task<HostedNodes> StartedAsync(int count, string roles, string[] settings)
    {
        var nodes = new HostedNodes();
        try
        {
            await nodes.StartAsync(count, roles, settings);
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the actor system of the node's current incarnation.</summary>
    public ActorSystem System(int node) =>
        _nodes[node].Loop.Current ?? throw new InvalidOperationException($"node{node + 1} is between two lives");

    /// <summary>Returns how many times the node has started.</summary>
    public int Incarnations(int node) => _nodes[node].Loop.Incarnations;

    /// <summary>Returns the members that the node sees, or an empty list unless all are up and reachable.</summary>
    public IReadOnlyList<string> Up(int node)
    {
        if (_nodes[node].Loop.Current is not { } system)
            return [];
        var state = Akka.Cluster.Cluster.Get(system).State;
        return state.Unreachable.IsEmpty && state.Members.All(m => m.Status == Akka.Cluster.MemberStatus.Up)
            ? [.. state.Members.Select(m => $"{m.Address.Host}:{m.Address.Port}").Order(StringComparer.Ordinal)]
            : [];
    }

    /// <summary>Returns the status of the first node's Raft member.</summary>
    public Task<MemberStatus> DescribeAsync() =>
        _nodes[0]
            .Loop.Current!.ActorSelection("/user/qdb/*")
            .Ask<MemberStatus>(new DescribeMember(), TimeSpan.FromSeconds(5));

    /// <summary>Reads the first node's Raft log, from the batch that contains the index to the end.</summary>
    public Task<Entries> ReadLogAsync(Eos.Raft.LogIndex from) =>
        System(0).ActorSelection("/user/qdb/*").Ask<Entries>(new FetchEntries(from, ulong.MaxValue), Timeout);

    /// <summary>Returns the index of the Raft leader.</summary>
    public async Task<int> LeaderAsync()
    {
        var leader = await Eventually.Is(
            async () => (await DescribeAsync()).Leadership.Leader?.Value,
            found => found is not null,
            "a leader"
        );
        return Enumerable.Range(0, Count).First(i => Links.AddressOf(i) == leader);
    }

    public async ValueTask DisposeAsync()
    {
        Links.Heal();
        await _stop.CancelAsync();
        foreach (var (folder, node, _, running) in _nodes)
        {
            await running.WaitAsync(Timeout);
            await node.Closed.WaitAsync(Timeout);
            folder.Dispose();
        }
        Links.Dispose();
        _stop.Dispose();
        _folder.Dispose();
    }

    private async Task StartAsync(int count, string roles, string[] settings)
    {
        foreach (var port in FreePort.Take(count))
            Links.Join(port);
        string[] members = [.. Enumerable.Range(0, count).Select(Links.AddressOf)];
        NodeKeytab.Create(_folder.Of("keytab"), hasRedisPassword: true);
        for (var i = 0; i < count; i++)
        {
            var folder = DataFolder.Take(Directory.CreateDirectory(_folder.Of($"node{i + 1}")).FullName);
            File.Copy(_folder.Of("keytab"), folder.Keytab);
            string[] all =
            [
                .. Links.SettingsOf(i).Select(s => $"{s.Key}={s.Value}"),
                "eos.resp.bind=127.0.0.1",
                "eos.resp.port=0",
                "eos.http.bind=127.0.0.1",
                "eos.http.mgm-port=0",
                "eos.http.fst-port=0",
                "eos.root.port=0",
                "eos.root.fst-port=0",
                "akka.loglevel=OFF",
                "akka.stdout-loglevel=OFF",
                .. settings,
            ];
            var node = new Node(
                new HostOptions(folder.Path, $"node{i + 1}", roles.Split(','), members, null, all),
                folder
            );
            await node.TakePortAsync();
            var loop = new NodeLoop(node.Start, node.RestartPause, _ => { });
            _nodes.Add((folder, node, loop, loop.Run(_stop.Token)));
        }
    }
}
