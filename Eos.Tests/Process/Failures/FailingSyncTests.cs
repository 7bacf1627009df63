using System.Net;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests nodes whose disks accept writes but fail to sync them.</summary>
public sealed class FailingSyncTests
{
    private const string Folder = "/eos/dev";

    [CompilerFact]
    public async Task A_single_node_acknowledges_nothing_that_is_not_synced_and_recovers_afterwards()
    {
        using var faults = await SyncFaults.CreateAsync();
        await using var node = new EosProcess { HasTestUser = true, Environment = faults.Environment };
        await node.StartAsync(
            "--set",
            "eos.http.gateway-timeout=3s",
            "--set",
            "eos.http.commit-timeout=5s",
            "--set",
            "eos.raft.log.retry-interval=100ms"
        );
        using var http = new HttpFiles();
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab, TimeSpan.FromSeconds(5));
        var bytes = HttpFiles.Bytes(1, DiskInspector.UnpackedSize);
        var source = node.Scratch("source");
        await File.WriteAllBytesAsync(source, bytes);
        var turn = 0;
        foreach (
            var (why, status) in new[]
            {
                (Errno.InputOutput, HttpStatusCode.InternalServerError),
                (Errno.NoSpace, HttpStatusCode.InsufficientStorage),
            }
        )
        {
            turn++;
            await Eventually.Is(
                () => http.PutAsync(node.Status.Http, $"{Folder}/before{turn}", bytes),
                answer => answer.Status == HttpStatusCode.Created,
                "a file is stored"
            );

            faults.Fail(why, "/fst/1/");
            var refused = await http.PutAsync(node.Status.Http, $"{Folder}/lost{turn}", bytes);
            Assert.True(refused.Status == status, $"{refused}\n{node.Log}");
            Assert.NotEqual(0, (await line.RunAsync(["cp", source, $"{Folder}/lost{turn}"])).Code);
            Assert.DoesNotContain(await http.ListAsync(node.Status.Http, Folder), file => file.Name == $"lost{turn}");
            faults.Heal();
            await Eventually.Is(
                () => line.RunAsync(["cp", source, $"{Folder}/after{turn}"]),
                told => told.Code == 0,
                "a file is stored again"
            );

            faults.Fail(why, "/copy");
            Assert.StartsWith("-ERR", await RedisAsync(node, $"quarkdb-checkpoint {node.Scratch($"copy{turn}")}"));
            faults.Heal();
            Assert.Equal("+OK", await RedisAsync(node, $"quarkdb-checkpoint {node.Scratch($"whole{turn}")}"));

            faults.Fail(why, "/log.db");
            Assert.NotEqual("+OK", await RedisAsync(node, $"set lost{turn} 1"));
            var made = line.RunAsync(["mkdir", $"{Folder}/made{turn}"]);
            Assert.True((int)(await http.PutAsync(node.Status.Http, $"{Folder}/late{turn}", bytes)).Status >= 500);
            Assert.NotEqual(0, (await made).Code);
            await Eventually.Is(
                () => http.HealthAsync(node.Status.Http),
                health => health.StartsWith("503 trouble ", StringComparison.Ordinal),
                "/health says so"
            );
            await faults.FailsAgainAsync();
            faults.Heal();
            await Eventually.Is(
                () => RedisAsync(node, $"set kept{turn} 1"),
                answer => answer == "+OK",
                "a key is stored again"
            );
            await Eventually.Is(
                () => line.RunAsync(["mkdir", "-p", $"{Folder}/made{turn}"]),
                told => told.Code == 0,
                "a directory is made again"
            );
            await Eventually.Is(
                () => http.HealthAsync(node.Status.Http),
                health => health.StartsWith("200 up ", StringComparison.Ordinal),
                "/health is content"
            );
        }

        await node.KillAsync();
        await node.StartAsync();
        for (; turn > 0; turn--)
        {
            Assert.Equal(bytes, await http.ReadAsync(node.Status.Http, $"{Folder}/before{turn}"));
            Assert.Equal(bytes, await http.ReadAsync(node.Status.Http, $"{Folder}/after{turn}"));
            Assert.Equal("$1", await RedisAsync(node, $"get kept{turn}"));
        }
    }

    [CompilerFact]
    public async Task The_other_two_nodes_take_over_when_the_disks_of_one_fail_to_sync()
    {
        const int Ill = 1;
        using var faults = await SyncFaults.CreateAsync();
        await using var nodes = await EosNodes.StartedAsync(3, i => i == Ill ? faults.Environment : []);
        using var http = new HttpFiles();
        var bytes = HttpFiles.Bytes(2, DiskInspector.UnpackedSize);
        var source = nodes[0].Scratch("source");
        await File.WriteAllBytesAsync(source, bytes);
        await Eventually.Is(
            () => nodes.CliAsync("fs", "ls", "-m"),
            told => told.Output.Split("stat.active=online").Length == 4,
            "all filesystems are online"
        );

        faults.Fail(Errno.InputOutput, "/fst/");
        for (var i = 0; i < 6; i++)
        {
            var answer = await http.PutAsync(nodes[0].Status.Http, $"{Folder}/http{i}", bytes);
            Assert.True(answer.Status == HttpStatusCode.Created || (int)answer.Status >= 500, $"{answer}");
            var there = (await http.ListAsync(nodes[0].Status.Http, Folder)).Any(file => file.Name == $"http{i}");
            Assert.Equal(answer.Status == HttpStatusCode.Created, there);
            if (there)
                await IsElsewhereAsync($"{Folder}/http{i}");
            Assert.Equal(0, (await nodes.CliAsync("cp", source, $"{Folder}/cp{i}")).Code);
            await IsElsewhereAsync($"{Folder}/cp{i}");
        }
        Assert.True(faults.Count > 0);

        faults.Fail(Errno.NoSpace, "/log.db");
        for (var i = 0; i < 6; i++)
            Assert.Equal(0, (await nodes.CliAsync("mkdir", $"{Folder}/made{i}")).Code);
        await Eventually.Is(
            async () => string.Join(' ', await Task.WhenAll(nodes.All.Select(node => RedisAsync(node, "set key 1")))),
            said => said.Contains("+OK"),
            "one node stores a key"
        );
        await faults.FailsAgainAsync();
        faults.Heal();
        await Eventually.Is(
            () => http.HealthAsync(nodes[Ill].Status.Http),
            health => health.StartsWith("200 up ", StringComparison.Ordinal),
            "the node is well again"
        );

        async Task IsElsewhereAsync(string path)
        {
            var check = await nodes.CliAsync("file", "check", path);
            Assert.True(check.Code == 0, $"{check}");
            Assert.DoesNotContain($"fsid=\"{Ill + 1}\"", check.Output);
        }
    }

    private static async Task<string> RedisAsync(EosProcess node, string command)
    {
        using var client = await node.ConnectToRedisAsync();
        return await client.AskAsync(command);
    }
}
