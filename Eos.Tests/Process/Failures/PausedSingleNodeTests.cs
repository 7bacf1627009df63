using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

[Collection(AloneCollection.Name)]
public sealed class PausedSingleNodeTests
{
    [Fact]
    public async Task A_single_node_keeps_its_session_through_a_pause_longer_than_the_session_timeout()
    {
        await using var node = await EosProcess.StartedAsync();
        (await node.CliAsync("mkdir", "/eos/dev/before")).MustBe(Errno.None, "");

        await node.PauseAsync();
        using var http = OwnHttp.Client();
        http.Timeout = TimeSpan.FromSeconds(5);
        await Assert.ThrowsAsync<TaskCanceledException>(() => http.GetAsync($"http://{node.Status.Http}/health"));
        await node.ContinueAsync();

        (await node.CliAsync("mkdir", "/eos/dev/before/after")).MustBe(Errno.None, "");
        Assert.DoesNotContain("is lost", node.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("its node is unreachable", node.Log, StringComparison.Ordinal);
    }
}
