using Eos.Host.Resp;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Resp;

/// <summary>Tests that CLUSTER commands reply in the formats of Redis 7.</summary>
public class ClusterCommandTests
{
    private static readonly ClusterView Group = new(
        7,
        [
            new ClusterNode("aa", "10.0.0.1", 7777, 2552, IsSelf: false, Leads: true, IsOnline: true, 100),
            new ClusterNode("bb", "10.0.0.2", 7777, 2552, IsSelf: true, Leads: false, IsOnline: true, 99),
            new ClusterNode("cc", "10.0.0.3", 7777, 2552, IsSelf: false, Leads: false, IsOnline: false, 0),
        ]
    );

    [Fact]
    public async Task All_slots_are_assigned_to_the_leader()
    {
        await using var server = await RespDouble.StartAsync();
        server.Group.Cluster = Group;
        using var client = await server.ConnectAsync();
        Assert.Equal(
            "[[:0 :16383 [$10.0.0.1 :7777 $aa []] [$10.0.0.2 :7777 $bb []]]]",
            await client.AskAsync("cluster slots")
        );
        Assert.Equal("$bb", await client.AskAsync("CLUSTER MYID"));
        Assert.Equal(
            "$aa 10.0.0.1:7777@2552 master - 0 0 7 connected 0-16383\n"
                + "bb 10.0.0.2:7777@2552 myself,slave aa 0 0 7 connected\n"
                + "cc 10.0.0.3:7777@2552 slave,fail aa 0 0 7 disconnected\n",
            await client.AskAsync("cluster nodes")
        );
        var info = await client.AskAsync("cluster info");
        Assert.StartsWith("$cluster_state:ok\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:16384\r\n", info);
        Assert.Contains("\r\ncluster_known_nodes:3\r\ncluster_size:1\r\ncluster_current_epoch:7\r\n", info);
        await client.AskAsync("hello 3");
        Assert.StartsWith(
            "[{$slots [:0 :16383] $nodes [{$id $aa $port :7777 $ip $10.0.0.1 $endpoint $10.0.0.1 $role $master "
                + "$replication-offset :100 $health $online} {$id $bb ",
            await client.AskAsync("cluster shards")
        );
    }

    [Fact]
    public async Task Without_a_leader_the_cluster_is_down()
    {
        await using var endpoint = await RespDouble.StartAsync();
        await RespServerTests.PlayAsync(
            endpoint,
            """
            cluster slots => -CLUSTERDOWN The cluster is down
            cluster shards => -CLUSTERDOWN The cluster is down
            cluster myid => -CLUSTERDOWN The cluster is down
            cluster nodes => $
            cluster nonsense => -ERR unknown subcommand 'nonsense'. Try CLUSTER HELP.
            cluster slots x => -ERR wrong number of arguments for 'cluster|slots' command
            cluster keyslot => -ERR wrong number of arguments for 'cluster|keyslot' command
            """
        );
        using var client = await endpoint.ConnectAsync();
        Assert.StartsWith(
            "$cluster_state:fail\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:0\r\n",
            await client.AskAsync("cluster info")
        );
    }

    [Theory]
    [InlineData("123456789", 12739)]
    [InlineData("foo", 12182)]
    [InlineData("{foo}bar", 12182)]
    [InlineData("a{foo}{x}", 12182)]
    [InlineData("{}foo", 9500)]
    public async Task Keys_hash_to_the_same_slots_as_in_Redis(string key, int slot)
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var client = await endpoint.ConnectAsync();
        Assert.Equal($":{slot}", await client.AskAsync($"cluster keyslot {key}"));
    }

    [Fact]
    public async Task DBSIZE_counts_keys_page_by_page()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var client = await endpoint.ConnectAsync();
        Assert.Equal(":0", await client.AskAsync("dbsize"));
        await client.SendAsync(string.Concat(Enumerable.Range(0, 25_000).Select(i => $"SET k{i} v\r\n")));
        for (var i = 0; i < 25_000; i++)
            await client.ReadAsync();
        Assert.Equal(":25000", await client.AskAsync("dbsize"));
        Assert.Equal([1, 1, 1, 1], endpoint.Group.Questions);
    }
}
