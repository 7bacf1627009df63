using System.Net;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests when a real node sweeps its disk at startup.</summary>
public sealed class RestartSweepTests
{
    [Fact]
    public async Task The_startup_sweep_is_skipped_after_a_clean_stop_but_runs_after_a_later_kill()
    {
        await using var node = await EosProcess.StartedAsync();
        using var files = new HttpFiles();
        var disk = Path.Combine(node.Data, "fst", "1");
        var cutOff = Path.Combine(disk, "00000000", $"00000999.{Guid.Empty:n}-8.part");
        await Eventually.True(() => node.LastLines(1000).Contains("sweep done"), "the first start sweeps");
        foreach (var size in new[] { 10, DiskInspector.UnpackedSize })
            await Eventually.Is(
                () => files.PutAsync(node.Status.Http, $"/eos/dev/f{size}", new byte[size]),
                answer => answer.Status == HttpStatusCode.Created,
                "it stores"
            );

        Assert.Equal(0, await node.StopAsync());
        Assert.Equal("replicas=2\n", await File.ReadAllTextAsync(Path.Combine(disk, ".eosclean")));
        await File.WriteAllTextAsync(cutOff, "only a sweep removes this");
        await node.StartAsync();
        await CountsAsync(2);
        await files.DeleteAsync(node.Status.Http, "/eos/dev/f10");
        await CountsAsync(1);
        Assert.True(File.Exists(cutOff));

        await node.KillAsync();
        await node.StartAsync();
        await Eventually.True(() => !File.Exists(cutOff), "it has swept");
        await CountsAsync(1);

        Task CountsAsync(int replicas) =>
            Eventually.Is(
                () => node.CliAsync("fs", "ls", "-m"),
                listed => listed.Output.Contains($" stat.usedfiles={replicas} "),
                $"it counts {replicas}"
            );
    }
}
