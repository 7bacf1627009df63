using System.IO.Pipelines;
using System.Net;
using System.Text;
using Eos.Host.Resp;
using Eos.Tests.Support;
using static Eos.Tests.Unit.Resp.RespServerTests;

namespace Eos.Tests.Unit.Resp;

public class PubSubTests
{
    [Fact]
    public async Task Published_messages_reach_channel_and_pattern_subscribers()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var listener = await endpoint.ConnectAsync();
        using var speaker = await endpoint.ConnectAsync();
        await listener.SendAsync("SUBSCRIBE news sport\r\n");
        Assert.Equal(["[$subscribe $news :1]", "[$subscribe $sport :2]"], await ReadAsync(listener, 2));
        Assert.Equal("[$psubscribe $n*s :3]", await listener.AskAsync("psubscribe n*s"));
        Assert.Equal(":2", await speaker.AskAsync("publish news hello"));
        Assert.Equal(["[$message $news $hello]", "[$pmessage $n*s $news $hello]"], await ReadAsync(listener, 2));
        Assert.Equal(":0", await speaker.AskAsync("publish other hello"));
        Assert.Equal(
            "-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in "
                + "this context",
            await listener.AskAsync("GET a")
        );
        Assert.Equal("[$pong $]", await listener.AskAsync("ping"));
        Assert.Equal("[$unsubscribe $sport :2]", await listener.AskAsync("unsubscribe sport"));
        Assert.Equal("[$unsubscribe $news :1]", await listener.AskAsync("unsubscribe"));
        Assert.Equal("[$punsubscribe $n*s :0]", await listener.AskAsync("punsubscribe"));
        Assert.Equal("[$punsubscribe nil :0]", await listener.AskAsync("punsubscribe"));
        Assert.Equal("nil", await listener.AskAsync("get a"));
        Assert.Equal(":0", await speaker.AskAsync("publish news hello"));
    }

    [Fact]
    public async Task With_push_types_activated_a_subscriber_can_run_other_commands()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var listener = await endpoint.ConnectAsync();
        using var speaker = await endpoint.ConnectAsync();
        Assert.Equal("+OK", await listener.AskAsync("activate-push-types"));
        await listener.SendAsync("SUBSCRIBE a b\r\n");
        Assert.Equal(
            [">($pubsub $subscribe $a :1)", ">($pubsub $subscribe $b :2)", "+OK"],
            await ReadAsync(listener, 3)
        );
        Assert.Equal("nil", await listener.AskAsync("get x"));
        await speaker.AskAsync("publish a 1");
        Assert.Equal(">($pubsub $message $a $1)", await listener.ReadAsync());
    }

    [Fact]
    public async Task RESP3_subscribers_receive_push_messages()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var listener = await endpoint.ConnectAsync();
        await listener.AskAsync("hello 3");
        Assert.Equal(">($psubscribe $* :1)", await listener.AskAsync("psubscribe *"));
        await listener.SendAsync("PUBLISH c x\r\nGET a\r\n");
        Assert.Equal(
            [":1", ">($pmessage $* $c $x)", "nil"],
            (await ReadAsync(listener, 3)).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Changes_to_versioned_hashes_are_published()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var listener = await endpoint.ConnectAsync();
        using var writer = await endpoint.ConnectAsync();
        await listener.AskAsync("subscribe __vhash@v");
        await writer.SendAsync("VHSET v f 1\r\n");
        Assert.Equal(":1", await writer.ReadAsync());
        Assert.Equal("[$message $__vhash@v $*2\r\n:1\r\n*2\r\n$1\r\nf\r\n$1\r\n1\r\n]", await listener.ReadAsync());
        await writer.AskAsync("vhdel v f");
        Assert.Equal("[$message $__vhash@v $*2\r\n:2\r\n*2\r\n$1\r\nf\r\n$0\r\n\r\n]", await listener.ReadAsync());
    }

    [Fact]
    public async Task Subscribers_are_redirected_to_the_new_leader()
    {
        await using var endpoint = await RespDouble.StartAsync();
        using var listener = await endpoint.ConnectAsync();
        using var other = await endpoint.ConnectAsync();
        await listener.AskAsync("subscribe c");
        endpoint.Group.View = new GroupView(false, "10.0.0.1:7777");
        Assert.Equal("-MOVED 0 10.0.0.1:7777", await listener.ReadAsync());
        Assert.True(await listener.IsClosedAsync());
        Assert.Equal("+PONG", await other.AskAsync("ping"));
    }

    /// <summary>The client receives the reply before the server's flush has completed.</summary>
    [Fact]
    public async Task A_redirect_is_sent_even_if_it_is_raised_while_a_reply_is_being_flushed()
    {
        await using var endpoint = await RespDouble.StartAsync();
        var asked = new Pipe();
        var answered = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var connection = new Connection(
            endpoint.Server,
            new DuplexPipe(asked.Reader, answered.Writer),
            1,
            new IPEndPoint(IPAddress.Loopback, 1),
            null,
            () => { }
        );
        var running = connection.RunAsync();
        await asked.Writer.WriteAsync("PING\r\n"u8.ToArray());
        var pong = await answered.Reader.ReadAsync(); // The server blocks until this reply is consumed.
        Assert.Equal("+PONG\r\n", Encoding.ASCII.GetString(pong.Buffer));
        connection.CloseWithError("MOVED 0 10.0.0.1:7777");
        answered.Reader.AdvanceTo(pong.Buffer.End);
        var last = await answered.Reader.ReadAsync();
        Assert.Equal("-MOVED 0 10.0.0.1:7777\r\n", Encoding.ASCII.GetString(last.Buffer));
        answered.Reader.AdvanceTo(last.Buffer.End);
        await running.WaitAsync(Eventually.Timeout);
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    [Fact]
    public async Task A_subscriber_that_does_not_read_is_disconnected_without_affecting_others()
    {
        await using var endpoint = await RespDouble.StartAsync("push-queue = 64 KiB");
        using var slow = await endpoint.ConnectAsync();
        using var quick = await endpoint.ConnectAsync();
        using var speaker = await endpoint.ConnectAsync();
        await slow.AskAsync("subscribe c");
        await quick.AskAsync("subscribe c");
        var payload = new string('x', 20_000);
        var receivers = ":2";
        for (var i = 0; receivers == ":2"; i++)
        {
            Assert.True(i < 100_000, "the slow subscriber stays");
            receivers = await speaker.AskAsync($"publish c {payload}");
            Assert.Equal($"[$message $c ${payload}]", await quick.ReadAsync());
        }
        Assert.Equal("+PONG", await speaker.AskAsync("ping"));
    }
}
