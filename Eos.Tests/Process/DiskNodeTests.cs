using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Eos.Benchmarks;
using Eos.Client;
using Eos.Journal;
using Eos.Kernel;
using Eos.Master;
using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Eos.Uplinks;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Tests real disk-only nodes with real gateways. The first gateway hosts the metadata store.</summary>
[Collection(AloneCollection.Name)]
public sealed class DiskNodeTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly HttpClient Http = new(DirectHttp.Handler(Eventually.Timeout));

    private readonly TemporaryFolder _folder = new();
    private readonly int[] _ports = FreePort.Take(5);
    private readonly List<(EosProcess Process, string Roles)> _nodes = [];
    private string[] _extraSettings = [];

    private EosProcess First => _nodes[0].Process;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var (node, _) in _nodes)
        {
            output.WriteLine($"{node.Name}:\n{node.Log}");
            await node.DisposeAsync();
        }
        _folder.Dispose();
    }

    [Fact]
    public async Task Disk_only_nodes_serve_through_two_gateways_whichever_node_is_killed()
    {
        EosProcess[] gateways = [Add("qdb,mgm"), Add("mgm"), Add("mgm")];
        EosProcess[] disks = [Add("fst"), Add("fst")];
        await Task.WhenAll(gateways.Concat(disks).Select(StartAsync));
        await SeeOnlineAsync(gateways, 2);

        await AssertNotClusterMembersAsync(disks);
        await TrafficDoesNotGrowAsync(disks[0], gateways);
        await AssertAdminCommandsWorkAsync(disks[0]);
        await ServeWhileAGatewayIsKilledAsync(disks[0], gateways);

        await disks[0].KillAsync();
        await SeeOnlineAsync(gateways, 1);
        Assert.Matches("node4 .* away", await SucceedsAsync("upgrade status"));
        Assert.Single((await SucceedsAsync("node ls -m")).Split('\n'), line => line.Contains("status=online"));
        await StartAsync(disks[0]);
        await SeeOnlineAsync(gateways, 2);
        await disks[1].StopAsync();
        await SeeOnlineAsync(gateways, 1);
        Assert.Equal("bytes of before", await SucceedsAsync("cat /eos/dev/before"));
    }

    [Fact]
    public async Task Stripes_on_a_disk_only_node_are_repaired_and_survive_a_restart_of_its_only_gateway()
    {
        var (_, disk) = (Add("qdb,mgm"), Add("fst"));
        _extraSettings = ["eos.fst.filesystems=6", "eos.namespace.stripe-interval=1s"];
        await Task.WhenAll(StartAsync(First), StartAsync(disk));
        await SeeOnlineAsync([First], 6);
        await SucceedsAsync("mkdir /eos/dev/e");
        await SucceedsAsync("attr set default=raid6 /eos/dev/e");
        await File.WriteAllTextAsync(_folder.Of("f"), "in stripes");
        await SucceedsAsync($"cp {_folder.Of("f")} /eos/dev/e/f");

        await SucceedsAsync("file drop /eos/dev/e/f 2");
        await Eventually.Is(() => SucceedsAsync("ls -y /eos/dev/e/f"), line => line.Contains("d3::"), "it is repaired");
        await SucceedsAsync("file verify /eos/dev/e/f");

        await First.StopAsync();
        await StartAsync(First);
        await Eventually.True(() => disk.LastLines(500).Contains("this node is restarting"), "it restarts");
        await Eventually.Is(() => SucceedsAsync("cat /eos/dev/e/f"), text => text == "in stripes", "it is read");
    }

    [Fact]
    public async Task A_revocation_is_on_the_disks_of_a_disk_only_node_when_it_is_acknowledged()
    {
        var (_, disk) = (Add("qdb,mgm"), Add("fst"));
        await Task.WhenAll(StartAsync(First), StartAsync(disk));
        await SeeOnlineAsync([First], 1);
        await SucceedsAsync("user add ann");

        await SucceedsAsync("user disable ann");

        await Task.WhenAll(First.KillAsync(), disk.KillAsync());
        var onDisk = Directory.GetDirectories(disk.Data, Host.DiskBackups.FolderName, SearchOption.AllDirectories);
        Assert.All([First.Data, Assert.Single(onDisk)], folder =>
            Assert.Contains(Identity.AccountTable.FirstId, Host.AccountSummaryFiles.Read(folder)!.Disabled.ToArray())
        );
    }

    private async Task AssertNotClusterMembersAsync(EosProcess[] disks)
    {
        using var system = SimulatedDiskNode.CreateStoreClient(First.Keytab, [First.Status.Remoting]);
        var picture = (await new ClusterLook(KvGroup.Get(system).Client).TakeAsync(Eventually.Timeout))!;
        Assert.Equal(3, picture.Sessions.Length);
        Assert.Equal(["node1", "node2", "node3"], picture.Roll.Members.Values.Select(member => member.Name).Order());
        foreach (var disk in disks)
            Assert.Equal("uplink", await HealthAsync(disk, "cluster"));
    }

    /// <summary>
    /// Checks that a node's message rate is the same among 3 and 12 disk-only nodes, two of them real.
    /// </summary>
    private async Task TrafficDoesNotGrowAsync(EosProcess disk, EosProcess[] gateways)
    {
        var config = SimulatedDiskNode.Configuration(First.Keytab);
        var list = new GatewayList([.. gateways.Select(gateway => gateway.Status.Remoting)]);
        List<SimulatedDiskNode> others = [];
        foreach (var count in (int[])[3, 12])
        {
            while (others.Count < count - 2)
                others.Add(new SimulatedDiskNode(config, others.Count + 1, 1, list));
            await SeeOnlineAsync(gateways, count);

            // Expect heartbeats to two gateways and their acknowledgements, plus at most one extra round.
            await Eventually.Is(
                () => MessagesAsync(disk),
                rate => rate is > 2 and < 5.5,
                $"four a second among {count}"
            );
        }
        await Task.WhenAll(others.Select(other => other.DisposeAsync().AsTask()));
        await SeeOnlineAsync(gateways, 2);
    }

    private async Task AssertAdminCommandsWorkAsync(EosProcess disk)
    {
        await SucceedsAsync("fs config 4 headroom=123M");
        await SucceedsAsync("key rotate");
        await SucceedsAsync("key retire");
        Assert.Equal(KeyIn(First), KeyIn(disk));
        Assert.Matches("node4 .* up .*version", await SucceedsAsync("upgrade status"));
        Assert.Matches($"on .*(node4|{disk.Status.Remoting})", await SucceedsAsync("debug info node4"));
        Assert.Equal((int)Errno.Busy, (await RunAsync(First, "node forget node4")).Code);
        await SucceedsAsync("node drain node4 --force");
        await SucceedsAsync("node resume node4");

        await WriteAsync("gone");
        await Eventually.Is(() => SucceedsAsync("fs ls -m 4"), text => text.Contains("usedfiles=1 "), "it is counted");
        await SucceedsAsync("rm /eos/dev/gone");
        await Eventually.Is(() => SucceedsAsync("fs ls -m 4"), text => text.Contains("usedfiles=0 "), "it is deleted");

        static string KeyIn(EosProcess node) => Keytab.ReadForClient(node.Keytab).GetString(Remoting.KeyFile.ClientKey);
    }

    private async Task ServeWhileAGatewayIsKilledAsync(EosProcess disk, EosProcess[] gateways)
    {
        await WriteAsync("before");
        var linked = await Eventually.Is(LinkedAsync, places => places.Length == 2, "two gateways answer");
        var victim = linked.Select(place => gateways.Single(g => g.Status.Remoting == place)).First(g => g != First);
        var killed = victim.KillAsync();
        for (var i = 0; i < 10; i++)
        {
            await WriteAsync($"during{i}");
            Assert.Equal($"bytes of during{i}", await SucceedsAsync($"cat /eos/dev/during{i}"));
            Assert.Contains("nrep=2", await SucceedsAsync($"fileinfo -m /eos/dev/during{i}"), StringComparison.Ordinal);
        }
        await killed;

        var places = gateways.Except([victim]).Select(gateway => gateway.Status.Remoting).Order();
        await Eventually.Is(LinkedAsync, now => now.Order().SequenceEqual(places), "it has found the third gateway");
        await StartAsync(victim);
        await SeeOnlineAsync(gateways, 2);

        async Task<string[]> LinkedAsync() => (await HealthAsync(disk, "gateways")).Split(' ');
    }

    private EosProcess Add(string roles)
    {
        var node = new EosProcess($"node{_nodes.Count + 1}");
        Directory.CreateDirectory(node.Data);
        if (_nodes.Count == 0)
            Keytab.OpenOrCreate(node.Keytab);
        else
            File.Copy(First.Keytab, node.Keytab);
        _nodes.Add((node, roles));
        return node;
    }

    private Task StartAsync(EosProcess node)
    {
        var i = _nodes.FindIndex(known => known.Process == node);
        string[] settings =
        [
            $"akka.remote.dot-netty.tcp.port={_ports[i]}",
            "eos.gateway.replicas=2",
            "eos.fst.report-interval=500ms",
            "eos.journal.session.duration=5s",
            .. _extraSettings,
        ];
        return node.StartAsync([
            "--roles",
            _nodes[i].Roles,
            "--member",
            $"127.0.0.1:{_ports[0]}",
            .. settings.SelectMany(setting => new[] { "--set", setting }),
        ]);
    }

    private async Task WriteAsync(string name)
    {
        await File.WriteAllTextAsync(_folder.Of(name), $"bytes of {name}");
        await SucceedsAsync($"cp {_folder.Of(name)} /eos/dev/{name}");
    }

    private async Task<string> SucceedsAsync(string command)
    {
        var outcome = await RunAsync(First, command);
        Assert.True(outcome.Code == 0, $"{command}: {outcome}");
        return outcome.Output;
    }

    /// <summary>Runs a command through a gateway's Unix socket, so that no other gateway can respond.</summary>
    private static async Task<Outcome> RunAsync(EosProcess gateway, string command)
    {
        await using var line = new CommandLineInProcess(SocketLink.To(Path.Combine(gateway.Data, "socket")));
        return await line.RunAsync(command.Split(' '));
    }

    /// <summary>
    /// Waits until each gateway lists <c>count</c> online filesystems. The time limit is well below the timeout for
    /// missing reports.
    /// </summary>
    private static async Task SeeOnlineAsync(EosProcess[] gateways, int count)
    {
        foreach (var gateway in gateways)
        {
            await Eventually
                .Is(
                    () => RunAsync(gateway, "fs ls -m"),
                    listed => listed.Output.Split("stat.active=online").Length == count + 1,
                    $"{gateway.Name} sees {count} filesystems"
                )
                .WaitAsync(TimeSpan.FromSeconds(40));
        }
    }

    private static async Task<string> HealthAsync(EosProcess node, string part)
    {
        using var answer = await Http.GetAsync($"http://{node.Status.Fst}/health");
        var health = JsonNode.Parse(await answer.Content.ReadAsStringAsync())!;
        return $"{health["parts"]![part]}";
    }

    /// <summary>Measures the messages per second that a node sends and receives.</summary>
    private async Task<double> MessagesAsync(EosProcess node)
    {
        var before = await CountAsync();
        var clock = Stopwatch.StartNew();
        using var window = new PeriodicTimer(TimeSpan.FromSeconds(3));
        await window.WaitForNextTickAsync();
        var rate = (await CountAsync() - before) / clock.Elapsed.TotalSeconds;
        output.WriteLine($"{rate:0.0} messages a second");
        return rate;

        async Task<double> CountAsync() =>
            (await Http.GetStringAsync($"http://{node.Status.Fst}/metrics"))
                .Split('\n')
                .Where(line => line.StartsWith("akka_remote_messages_", StringComparison.Ordinal))
                .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }
}
