using System.Text;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Resp;

/// <summary>
/// Tests that a client that sends malformed, partial or excessive input, or does not read, affects only its own
/// connection and uses bounded memory.
/// </summary>
public class RoughClientTests
{
    [Theory]
    [InlineData("*1\r\n+PING\r\n", "-ERR Protocol error: expected '$', got '+'")]
    [InlineData("*2\r\n$3\r\nGET\r\n$1073741824\r\n", "-ERR Protocol error: invalid bulk length")]
    [InlineData("*2\r\n$3\r\nGET\r\n$-1\r\n", "-ERR Protocol error: invalid bulk length")]
    [InlineData("*1073741824\r\n", "-ERR Protocol error: invalid multibulk length")]
    [InlineData("*x\r\n", "-ERR Protocol error: invalid multibulk length")]
    [InlineData("GET \"a\r\n", "-ERR Protocol error: unbalanced quotes in request")]
    [InlineData("PING\r\n*1\r\n$x\r\n", "+PONG")]
    public async Task A_malformed_request_gets_an_error_reply_and_closes_the_connection(string bytes, string answer)
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var healthy = await endpoint.ConnectAsync();
        using var rough = await endpoint.ConnectAsync();
        await rough.SendAsync(bytes);
        Assert.Equal(answer, await rough.ReadAsync());
        if (answer == "+PONG")
            Assert.StartsWith("-ERR Protocol error", await rough.ReadAsync());
        Assert.True(await rough.IsClosedAsync());
        Assert.Equal("+PONG", await healthy.AskAsync("ping"));
    }

    [Fact]
    public async Task An_oversized_value_is_rejected_and_the_connection_stays_open()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var client = await endpoint.ConnectAsync();
        var sending = client.SendAsync(
            (byte[])[.. RespClient.Command("set", "k", new string('x', 16 << 20)), .. RespClient.Command("ping")]
        );
        Assert.Equal(
            "-ERR File too large: an argument has 16777216 bytes, the limit is 1048576",
            await client.ReadAsync()
        );
        Assert.Equal("+PONG", await client.ReadAsync());
        await sending;
        Assert.Equal("nil", await client.AskAsync("get k"));
        Assert.Equal("+OK", await client.AskAsync("multi"));
        await client.SendAsync(RespClient.Command("set", "k", new string('x', (1 << 20) + 1)));
        Assert.StartsWith("-ERR File too large", await client.ReadAsync());
        Assert.Equal("-EXECABORT Transaction discarded because of previous errors.", await client.AskAsync("exec"));
    }

    [Fact]
    public async Task Random_bytes_and_truncated_commands_do_not_affect_other_clients()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var healthy = await endpoint.ConnectAsync();
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var bytes = new byte[random.Next(1, 4096)];
            random.NextBytes(bytes);
            if (seed % 3 == 1)
                bytes = RespClient.Command("set", "k", Encoding.Latin1.GetString(bytes));
            if (seed % 3 == 2)
                bytes = [.. RespClient.Command("set", "k", "v"), .. "*3\r\n$3\r\nset\r\n$"u8, .. bytes];
            using var rough = await endpoint.ConnectAsync();
            try
            {
                for (var at = 0; at < bytes.Length; )
                {
                    var piece = Math.Min(bytes.Length - at, random.Next(1, 700));
                    await rough.SendAsync(bytes.AsMemory(at, seed % 3 == 1 ? Math.Max(1, piece - 1) : piece));
                    at += piece;
                }
            }
            catch (System.Net.Sockets.SocketException)
            {
                // The server has already closed the connection.
            }
            if (seed % 50 == 0)
                Assert.Equal("+PONG", await healthy.AskAsync("ping"));
        }
        Assert.Equal("+OK", await healthy.AskAsync("set healthy 1"));
        await Eventually.True(
            () => endpoint.Server.Clients == 1 && endpoint.Server.BacklogBytes == 0,
            "only the healthy client is left"
        );
    }

    [Fact]
    public async Task Commands_sent_byte_by_byte_are_reassembled()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var client = await endpoint.ConnectAsync();
        var bytes = Enumerable.Range(0, 100).SelectMany(i => RespClient.Command("set", $"k{i}", "v")).ToArray();
        for (var i = 0; i < bytes.Length; i++)
            await client.SendAsync(bytes.AsMemory(i, 1));
        for (var i = 0; i < 100; i++)
            Assert.Equal("+OK", await client.ReadAsync());
    }

    [Fact]
    public async Task The_server_stops_reading_requests_when_the_backlog_is_full()
    {
        await using var endpoint = await RespDouble.StartAsync("backlog-commands = 100, backlog-bytes = 1 MiB");
        using var client = await endpoint.ConnectAsync();
        endpoint.Group.Hold();
        var flood = Enumerable
            .Repeat(RespClient.Command("set", "k", new string('x', 10_000)), 5000)
            .SelectMany(c => c)
            .ToArray();
        var sending = client.SendAsync(flood);
        await Eventually.True(() => endpoint.Server.BacklogBytes > 500_000, "the backlog fills");
        await Eventually.Stays(
            () => endpoint.Server.BacklogBytes < 4 << 20 && !sending.IsCompleted,
            TimeSpan.FromMilliseconds(300),
            "more is read than the backlog allows"
        );
        using var healthy = await endpoint.ConnectAsync();
        Assert.Equal("+PONG", await healthy.AskAsync("ping"));
        endpoint.Group.Release();
        for (var i = 0; i < 5000; i++)
            Assert.Equal("+OK", await client.ReadAsync());
        await sending;
    }

    [Fact]
    public async Task The_backlog_of_all_connections_stays_within_the_total_limit()
    {
        await using var endpoint = await RespDouble.StartAsync(
            "backlog-commands = 100000, backlog-bytes = 16 MiB, max-reply = 16 MiB, backlog-total = 32 MiB"
        );
        endpoint.Group.Hold();
        var flood = Enumerable
            .Repeat(RespClient.Command("set", "k", new string('x', 10_000)), 2000)
            .SelectMany(c => c)
            .ToArray();
        var clients = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => endpoint.ConnectAsync()));
        var sending = Task.WhenAll(clients.Select(c => c.SendAsync(flood)));
        await Eventually.True(() => endpoint.Server.BacklogBytes > 15 << 20, "the backlog fills");
        await Eventually.Stays(
            () => endpoint.Server.BacklogBytes < 20 << 20 && !sending.IsCompleted,
            TimeSpan.FromSeconds(1),
            "more is held than the total allows"
        );
        endpoint.Group.Release();
        foreach (var client in clients)
        {
            for (var i = 0; i < 2000; i++)
                Assert.Equal("+OK", await client.ReadAsync());
            client.Dispose();
        }
        await sending;
    }

    [Fact]
    public async Task A_client_that_does_not_read_is_disconnected()
    {
        await using var endpoint = await RespDouble.StartAsync("write-timeout = 300ms, backlog-commands = 200");
        using var slow = await endpoint.ConnectAsync();
        using var healthy = await endpoint.ConnectAsync();
        await healthy.SendAsync(RespClient.Command("set", "k", new string('x', 100_000)));
        Assert.Equal("+OK", await healthy.ReadAsync());
        await slow.SendAsync(string.Concat(Enumerable.Repeat("GET k\r\n", 10_000)));
        await Eventually.True(() => endpoint.Server.Clients == 1, "the slow client is let go");
        Assert.Equal("+PONG", await healthy.AskAsync("ping"));
        await Eventually.True(() => endpoint.Server.BacklogBytes == 0, "nothing is held for it");
    }

    [Fact]
    public async Task A_client_beyond_max_clients_gets_an_error_and_is_disconnected()
    {
        await using var endpoint = await RespDouble.StartAsync("max-clients = 2");
        using var first = await endpoint.ConnectAsync();
        using var second = await endpoint.ConnectAsync();
        Assert.Equal("+PONG", await first.AskAsync("ping"));
        Assert.Equal("+PONG", await second.AskAsync("ping"));
        using var third = await endpoint.ConnectAsync();
        Assert.Equal("-ERR max number of clients reached", await third.ReadAsync());
        Assert.True(await third.IsClosedAsync());
        second.Dispose();
        await Eventually.Is(
            async () =>
            {
                using var next = await endpoint.ConnectAsync();
                return await next.AskAsync("ping");
            },
            a => a == "+PONG",
            "there is room again"
        );
    }

    [Fact]
    public async Task The_idle_timeout_disconnects_idle_clients_but_not_subscribers()
    {
        await using var endpoint = await RespDouble.StartAsync("idle-timeout = 4s");
        using var listener = await endpoint.ConnectAsync();
        await listener.AskAsync("subscribe c");
        using var silent = await endpoint.ConnectAsync();
        Assert.Equal("+PONG", await silent.AskAsync("ping"));
        Assert.True(await silent.IsClosedAsync());
        Assert.Equal("[$pong $]", await listener.AskAsync("ping"));
    }
}
