using Eos.Host.Resp;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Resp;

/// <summary>Tests that the endpoint runs FLUSHALL in batches, so that other clients are served in between.</summary>
public class FlushTests
{
    private const int Keys = 100_000;

    [Fact]
    public async Task Writes_of_other_clients_are_applied_while_FLUSHALL_runs()
    {
        await using var endpoint = await RespDouble.StartAsync("flush-rows = 1000");
        using var client = await endpoint.ConnectAsync();
        using var other = await endpoint.ConnectAsync();
        for (var first = 0; first < Keys; first += 5000)
            Assert.Equal(
                "+OK",
                await client.AskAsync("mset " + string.Join(' ', Enumerable.Range(first, 5000).Select(i => $"k{i} v")))
            );
        var before = endpoint.Group.Entries.Count;
        endpoint.Group.Hold();
        await client.SendAsync("FLUSHALL\r\nSET after 1\r\n");
        await Eventually.Is(() => Task.FromResult(endpoint.Group.Writing), n => n == 1, "the first part waits");
        await other.SendAsync("INCR z\r\n");
        await Eventually.Is(() => Task.FromResult(endpoint.Group.Writing), n => n == 2, "the other's entry waits");
        endpoint.Group.Release();
        Assert.Equal(":1", await other.ReadAsync());
        Assert.Equal("+OK", await client.ReadAsync());
        Assert.Equal("+OK", await client.ReadAsync());
        Assert.Equal("[$after]", await client.AskAsync("keys *")); // A later batch removed z.
        Assert.InRange(endpoint.Group.Entries.Count - before, Keys / 1000, Keys / 1000 + 3);
    }

    [Fact]
    public async Task FLUSHALL_is_one_entry_in_a_transaction_and_keeps_its_order_in_a_pipeline()
    {
        await using var endpoint = await RespDouble.StartAsync("flush-rows = 1");
        using var client = await endpoint.ConnectAsync();
        await client.SendAsync("MSET a 1 b 2 c 3\r\nMULTI\r\nFLUSHALL\r\nSET d 4\r\nEXEC\r\nKEYS *\r\n");
        Assert.Equal(
            ["+OK", "+OK", "+QUEUED", "+QUEUED", "[+OK +OK]", "[$d]"],
            await RespServerTests.ReadAsync(client, 6)
        );
        Assert.Equal([1, 2], endpoint.Group.Entries);
        await client.SendAsync("SET e 5\r\nFLUSHALL\r\nSET f 6\r\nKEYS *\r\nflushall now\r\nCONFIG-SET c 1\r\n");
        Assert.Equal(
            ["+OK", "+OK", "+OK", "[$f]", "-ERR wrong number of arguments for 'flushall' command", "+OK"],
            await RespServerTests.ReadAsync(client, 6)
        );
    }

    [Fact]
    public async Task An_interrupted_FLUSHALL_returns_an_error_and_can_be_retried()
    {
        await using var endpoint = await RespDouble.StartAsync("flush-rows = 1");
        using var client = await endpoint.ConnectAsync();
        Assert.Equal("+OK", await client.AskAsync("mset a 1 b 2 c 3"));
        endpoint.Group.Forgets = true;
        Assert.Equal("-ERR unavailable", await client.AskAsync("flushall"));
        endpoint.Group.Forgets = false;
        Assert.Equal("[$b $c]", await client.AskAsync("keys *"));
        endpoint.Group.View = new GroupView(false, "10.0.0.1:7777");
        Assert.Equal("-MOVED 0 10.0.0.1:7777", await client.AskAsync("flushall"));
        endpoint.Group.View = new GroupView(true, null);
        Assert.Equal("+OK", await client.AskAsync("flushall"));
        Assert.Equal("[]", await client.AskAsync("keys *"));
    }
}
