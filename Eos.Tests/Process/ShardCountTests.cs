using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class ShardCountTests
{
    private const int Directories = 8;

    [Fact]
    public async Task A_new_shard_count_takes_effect_only_after_all_nodes_have_stopped_and_loses_nothing()
    {
        using var folder = new TemporaryFolder();
        var settings = folder.Of("shards.conf");
        await File.WriteAllTextAsync(settings, "eos.namespace.shards = 256");
        await using var nodes = await EosNodes.StartedAsync(3, "--config", settings);

        await File.WriteAllTextAsync(settings, "eos.namespace.shards = 7");
        await nodes[2].StopAsync();
        await nodes.StartAsync(2);
        await Eventually.True(
            () => nodes[2].Log.Contains("shards is 7 on this node, but the cluster keeps using 256"),
            "the node warns"
        );
        for (var i = 0; i < Directories; i++)
        {
            // A directory that was active on two nodes at once would miss the second name.
            await nodes[0].CliAsync("mkdir", "-p", $"/eos/dev/d{i}/a");
            await nodes[2].CliAsync("mkdir", $"/eos/dev/d{i}/b");
        }
        await AssertWholeAsync(nodes[0]);

        await Task.WhenAll(nodes.All.Select(node => node.StopAsync()));
        await nodes.StartAsync(0, 1, 2);
        await AssertWholeAsync(nodes[1]);
        Assert.DoesNotContain("shards is 7 on this node", nodes[1].Log);
    }

    private static async Task AssertWholeAsync(EosProcess node)
    {
        for (var i = 0; i < Directories; i++)
            Assert.Equal("a\nb\n", (await node.CliAsync("ls", $"/eos/dev/d{i}")).Output);
    }
}
