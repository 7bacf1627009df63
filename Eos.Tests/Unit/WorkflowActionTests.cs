using System.Net;
using System.Net.Sockets;
using System.Text;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Workflows;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Eos.Tests.Unit;

public sealed class WorkflowActionTests : IDisposable
{
    private const string Key = "sys.workflow.closew.default";
    private readonly TcpListener _server = new(IPAddress.Loopback, 0);

    public WorkflowActionTests() => _server.Start();

    private int Port => ((IPEndPoint)_server.LocalEndpoint).Port;

    public void Dispose() => _server.Dispose();

    [Fact]
    public void Random_text_is_either_a_valid_action_or_rejected_as_invalid()
    {
        string[] pieces =
        [
            "bash",
            "mail",
            "notify",
            "proto",
            "http",
            "redis",
            ":",
            "|",
            "'",
            "\"",
            " ",
            "/",
            "a@b.c",
            "1",
            "\n",
        ];
        var random = new Random(1);
        var verdicts = Enumerable
            .Range(0, 20_000)
            .Select(_ => WorkflowNames.Validate(Key, string.Concat(random.GetItems(pieces, random.Next(8))))?.Why)
            .Distinct();
        Assert.Equal([null, Errno.Invalid], verdicts.Order());
    }

    [Theory]
    [InlineData("<eos::wfe::path> <eos::wfe::fxid>", "/eos/d/<eos::wfe::fid> 0000002a")]
    [InlineData("<eos::wfe::base64:cxattr:k><eos::wfe::cxattr:base64:k>", "dg==dg==")]
    [InlineData("<eos::wfe::size> <eos::wfe::fxattr:k> <eos::wfe::other>", "UNDEF UNDEF <eos::wfe::other>")]
    public void Placeholders_are_expanded_only_once(string text, string filled) =>
        Assert.Equal(filled, Job("proto").ExpandPlaceholders(text));

    [Theory]
    [InlineData("bash:x", 0, 0, "", "d")]
    [InlineData("bash:x", 11, 0, "", "f")]
    [InlineData("bash:x", 11, 1, "2", "e")]
    [InlineData("bash:x", 11, 2, "2", "f")]
    [InlineData("bash:x", 1, 0, "2", "f")]
    [InlineData("proto", 1, 24, "", "e")]
    [InlineData("proto", 1, 25, "", "f")]
    public void Failed_actions_are_retried_up_to_the_limit_set_on_the_directory(
        string action,
        int code,
        uint retries,
        string max,
        string queue
    )
    {
        var attributes = GatewayProtocol.NoOptions.SetItem($"{Key}.retry.max", max);
        Assert.Equal(queue, RetryRules.After(new WorkflowOutcome(code, ""), action, retries, Key, attributes).Queue);
    }

    [Theory]
    [InlineData("redis|127.0.0.1|{0}|events|60000", ":1\r\n", "PUBLISH\r\n$6\r\nevents", 0)]
    [InlineData("redis|127.0.0.1|{0}|events|60000", ":0\r\n", "PUBLISH", 11)]
    [InlineData("http|127.0.0.1:{0}/notify|||60000", "HTTP/1.1 204 No Content\r\n\r\n", "POST /notify", 0)]
    [InlineData("qclient|127.0.0.1|{0}|events|60000", "-NOAUTH\r\n", "PUBLISH", 11)]
    [InlineData("activemq|127.0.0.1|{0}|events|60000", "CONNECTED\n\n\0RECEIPT\n\n\0", "destination:/queue/events", 0)]
    [InlineData("http|http://127.0.0.1/hook|{0}||60000", "HTTP/1.1 204 No Content\r\n\r\n", "POST /hook", 0)]
    [InlineData("http|http://127.0.0.1:{0}/|||60000", "HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n", "POST /", 11)]
    public async Task A_notification_succeeds_only_if_the_receiver_accepts_it(
        string notice,
        string answer,
        string expected,
        int code
    )
    {
        var run = RunAsync("notify:" + notice.Replace("{0}", $"{Port}"));
        using var peer = await _server.AcceptTcpClientAsync();
        var heard = await ReceiveUntilAsync(peer, until: "\"cxattr\":{\"k\":\"v\"}}");
        await peer.GetStream().WriteAsync(Encoding.ASCII.GetBytes(answer));

        Assert.Equal(code, (await run).Code);
        Assert.Contains(expected, heard);
        Assert.Contains("\"notify::event\":\"closew\"", heard);
    }

    [Theory]
    [InlineData("00000000020801", 0)]
    [InlineData("0000000000", 11)]
    [InlineData("000000000108", 11)]
    public async Task A_gRPC_notification_succeeds_only_if_the_response_reports_success(string frame, int code)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2)
            );
        await using var receiver = builder.Build();
        receiver.Run(async http =>
        {
            await http.Request.Body.CopyToAsync(Stream.Null);
            await http.Response.Body.WriteAsync(Convert.FromHexString(frame));
            http.Response.AppendTrailer("grpc-status", "0");
        });
        await receiver.StartAsync();

        var outcome = await RunAsync($"notify:grpc|127.0.0.1|{new Uri(receiver.Urls.Single()).Port}||60000");

        Assert.Equal(code, outcome.Code);
    }

    [Theory]
    [InlineData("a\n<eos::wfe::path::fxattr:sys.x>1", false)]
    [InlineData("<eos::wfe::vpath::fxattr:sys.x>1", false)]
    [InlineData(@"a\n\0074eos::wfe::path::\0146x\141\x74\u0074r\072sys.x>1", false)]
    [InlineData("<a>\n\\2024", true)]
    public void Program_output_sets_attributes_only_if_user_input_could_not_have_injected_the_line(
        string text,
        bool isSet
    )
    {
        var plain = Job("proto").Event;
        plain = plain with { Attributes = plain.Attributes.Add(Key, "bash:x:<eos::wfe::fxattr:k>") };
        WorkflowEvent[] events =
        [
            plain with
            {
                Path = $"/eos/d/{text}",
            },
            plain with
            {
                Detail = text,
            },
            plain with
            {
                Attributes = plain.Attributes.Add("user.note", text),
            },
            plain with
            {
                Caller = plain.Caller with { Client = new("", "", "", text) },
            },
        ];

        Assert.All(events, cause =>
        {
            var outcome = WorkflowOutcome.OfProgram(0, "", "indexing\n<eos::wfe::path::fxattr:sys.x>1\n", cause);
            Assert.Equal(isSet ? (0, 1) : ((int)Errno.Invalid, 0), (outcome.Code, outcome.FileAttributes.Count));
            Assert.Equal(0, WorkflowOutcome.OfProgram(0, "", "indexed\n", cause).Code);
        });
    }

    [Fact]
    public async Task A_notification_to_an_unresponsive_receiver_times_out() =>
        Assert.Equal((int)Errno.TimedOut, (await RunAsync($"notify:redis|127.0.0.1|{Port}|c|50")).Code);

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    public async Task Mail_is_sent_to_the_configured_SMTP_server(string host)
    {
        var run = RunAsync("mail:owner@example.org: file <eos::wfe::fxid>", host);
        using var probe = host == "localhost" ? await _server.AcceptTcpClientAsync() : null;
        using var peer = await _server.AcceptTcpClientAsync();
        var heard = "";
        foreach (
            var (answer, until) in new[]
            {
                ("220", "\n"),
                ("250", "\n"),
                ("250", "\n"),
                ("250", "\n"),
                ("354", "\r\n.\r\n"),
                ("250", ""),
            }
        )
        {
            await peer.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{answer} ok\r\n"));
            heard += await ReceiveUntilAsync(peer, until);
        }
        peer.Client.Shutdown(SocketShutdown.Send);

        Assert.Equal(0, (await run).Code);
        Assert.Contains("RCPT TO:<owner@example.org>", heard);
        Assert.Contains("file 0000002a", heard);
    }

    private static async Task<string> ReceiveUntilAsync(TcpClient peer, string until)
    {
        var (heard, buffer) = ("", new byte[4096]);
        while (
            !heard.Contains(until)
            && await peer.GetStream().ReadAsync(buffer).AsTask().WaitAsync(Eventually.Timeout) is var read and > 0
        )
            heard += Encoding.UTF8.GetString(buffer, 0, read);
        return heard;
    }

    private static WorkflowJob Job(string action)
    {
        var attributes = GatewayProtocol.NoOptions.SetItem("k", "v");
        var what = new WorkflowEvent(
            "closew",
            "default",
            WorkflowCaller.Unknown,
            "/eos/d/<eos::wfe::fid>",
            new FileId(42),
            null,
            default,
            attributes
        );
        return new WorkflowJob("1", action, what, Instant.Epoch);
    }

    private async Task<WorkflowOutcome> RunAsync(string action, string mailHost = "127.0.0.1")
    {
        var settings = new WorkflowSettings("", "", Eventually.Timeout, 1, $"{mailHost}:{Port}", "eos@example.org");
        using var runner = new WorkflowRunner(settings, "here");
        return await runner.RunAsync(Job(action), default);
    }
}
