using Eos.Tests.Support;

namespace Eos.Tests.Unit.Resp;

/// <summary>
/// Tests how much memory clients can make the endpoint hold. Runs alone because it measures the whole process.
/// </summary>
[Collection(AloneCollection.Name)]
public class HeldMemoryTests
{
    [Fact]
    public async Task Partial_large_requests_hold_no_more_memory_than_was_sent()
    {
        await using var endpoint = await RespDouble.StartAsync();
        var halves = new List<RespClient>();
        var before = GC.GetTotalMemory(true);
        for (var i = 0; i < 200; i++)
        {
            halves.Add(await endpoint.ConnectAsync());
            await halves[^1].SendAsync("*3\r\n$3\r\nset\r\n$1\r\nk\r\n$1048576\r\nonly this");
        }
        await Eventually.True(() => endpoint.Server.Clients == 200, "all are connected");
        Assert.InRange(GC.GetTotalMemory(true) - before, long.MinValue, 60L << 20);
        using var healthy = await endpoint.ConnectAsync();
        Assert.Equal("+PONG", await healthy.AskAsync("ping"));
        halves.ForEach(h => h.Dispose());
    }
}
