using System.Net;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests HTTP clients while one of three nodes is killed or shuts down gracefully.</summary>
public sealed class NodeLossTests
{
    private const int Files = 12;

    /// <summary>Starts three nodes with a long request timeout, since failover is slow on a busy machine.</summary>
    private static Task<EosNodes> StartedAsync() =>
        EosNodes.StartedAsync(3, "--set", "eos.http.gateway-timeout=2m", "--set", "eos.fst.report-interval=5s");

    [Fact]
    public async Task After_a_node_is_killed_uploads_and_downloads_through_the_other_nodes_succeed()
    {
        await using var nodes = await StartedAsync();
        using var http = new HttpFiles();
        for (var i = 0; i < Files; i++)
            await StoreAsync(http, nodes[0], $"/eos/dev/f{i}", i);
        await nodes[1].KillAsync();
        for (var i = 0; i < 2 * Files; i++)
        {
            var node = nodes[i % 2 * 2];
            var file = i % Files;
            await StoreAsync(http, node, $"/eos/dev/g{i}", -i);
            Assert.Equal(HttpFiles.Bytes(file, 1000), await http.ReadAsync(node.Status.Http, $"/eos/dev/f{file}"));
        }
    }

    [Fact]
    public async Task A_node_stopped_under_load_exits_promptly_and_no_upload_fails()
    {
        await using var nodes = await StartedAsync();
        using var http = new HttpFiles();
        using var stop = new CancellationTokenSource();
        var stored = new int[4];
        var writers = Enumerable.Range(0, stored.Length).Select(WriteAsync).ToArray();
        await AllWriteAsync("all write");

        using var clock = new MachineClock();
        Assert.Equal(0, await nodes[1].StopAsync());
        Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(15));

        await AllWriteAsync("all write on");
        await stop.CancelAsync();
        await Task.WhenAll(writers);

        // Also awaits the writers, so that a failed writer reports its error.
        async Task AllWriteAsync(string what)
        {
            var before = stored.ToArray();
            var written = Eventually.True(() => stored.Zip(before).All(n => n.First > n.Second + Files), what);
            await await Task.WhenAny([written, .. writers]);
        }

        async Task WriteAsync(int writer)
        {
            for (var i = 0; !stop.IsCancellationRequested; i++)
            {
                await StoreAsync(http, nodes[writer % 2 * 2], $"/eos/dev/w{writer}-{i}", i);
                stored[writer]++;
            }
        }
    }

    private static async Task StoreAsync(HttpFiles http, EosProcess node, string path, int seed)
    {
        var answer = await http.PutAsync(node.Status.Http, path, HttpFiles.Bytes(seed, 1000));
        Assert.True(answer.Status == HttpStatusCode.Created, $"{path}: {answer}");
    }
}
