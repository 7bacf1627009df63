using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests on a real node that Redis clients cannot delete files or take the master lease.</summary>
public class RedisIsolationTests
{
    private int _rounds;

    [Fact]
    public async Task Deleting_all_Redis_keys_under_load_affects_neither_files_nor_the_master()
    {
        await using var node = await EosProcess.StartedAsync();
        Assert.Equal(0, (await node.CliAsync("mkdir", "-p", "/eos/dev/kept")).Code);
        await Eventually.Is(
            () => node.CliAsync("ns", "-m"),
            o => o.Output.Contains("is_master=true", StringComparison.Ordinal),
            "it is master"
        );
        using var stop = new CancellationTokenSource();
        var load = Task.Run(() => DeleteAsync(node, stop.Token));
        var source = node.Scratch("source");
        await File.WriteAllTextAsync(source, "what is kept");
        var files = 0;
        for (; files < 5 || Volatile.Read(ref _rounds) < 50; files++)
        {
            var copied = await node.CliAsync("cp", source, $"/eos/dev/kept/file{files}");
            Assert.True(copied.Code == 0, copied.Output + copied.Error);
        }
        Assert.StartsWith(
            "is_master=true",
            (await node.CliAsync("ns", "-m"))
                .Output.Split([' ', '\n'])
                .First(w => w.StartsWith("is_master", StringComparison.Ordinal))
        );
        await stop.CancelAsync();
        await load;

        await node.KillAsync();
        await node.StartAsync();
        for (var i = 0; i < files; i++)
            Assert.Equal("what is kept", (await node.CliAsync("cat", $"/eos/dev/kept/file{i}")).Output);
    }

    /// <summary>Repeatedly sends every command that deletes user keys or takes a lease.</summary>
    private async Task DeleteAsync(EosProcess node, CancellationToken stop)
    {
        using var client = await node.ConnectToRedisAsync();
        string[] commands =
        [
            "set master x",
            "lease-acquire cluster-seed nobody 100000",
            "lease-release master",
            "del master journal cluster-seed node-session lease",
            "flushall",
            "lease-release cluster-seed",
        ];
        for (; !stop.IsCancellationRequested; Interlocked.Increment(ref _rounds))
            foreach (var command in commands)
                Assert.NotEqual("<closed>", await client.AskAsync(command));
    }
}
