using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Eos.Host.XRootD;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests third-party copies from a fake source server.</summary>
public sealed class CopySourceTests : IAsyncLifetime
{
    private const int Close = 3003,
        Open = 3010,
        Sync = 3016;

    private readonly TemporaryFolder _folder = new();
    private readonly TcpListener _source = new(IPAddress.Loopback, 0);
    private DataPort _port = null!;
    private RootClient _client = null!;

    public async Task InitializeAsync()
    {
        _source.Start();
        _port = await DataPort.StartAsync(_folder.Path, DataPort.WithCopies("any"));
        _client = await RootClient.OpenedAsync(_port.RootPort);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        _source.Dispose();
        await _port.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_source_receives_its_own_query_keys_and_its_redirect_is_followed(bool isWholeUrl)
    {
        var query = $"cap={DataPort.Signed(await _port.StoreAsync(1, "bytes"u8.ToArray()))}";
        var asked = AnswerOpenAsync(
            isWholeUrl
                ? Reply.Redirect($"root://127.0.0.1:{_port.RootPort}//eos/dev/x", -1, query)
                : Reply.Redirect("127.0.0.1", _port.RootPort, query)
        );

        Assert.Equal(RootAnswer.Ok, (await CopyAsync("&authz=of-target&tpc.scgi=authz=of-source\ta=b")).Status);
        Assert.StartsWith("/f?a=b&authz=of-source&tpc.key=k&", await asked);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Close, "00000000")).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_error_from_the_source_keeps_its_code_and_message(bool isDelayed)
    {
        var error = Reply.Error(RootError.NotAuthorized, "tpc authorization expired");
        _ = isDelayed ? AnswerOpenAsync(Reply.WaitForResponse(5), error.AsAttention(0)) : AnswerOpenAsync(error);

        var refused = await CopyAsync("");

        Assert.Equal(3010, refused.Number);
        Assert.EndsWith("tpc authorization expired", refused.Message);
    }

    [Fact]
    public async Task A_copy_from_a_roots_source_fails_instead_of_falling_back_to_plain_text()
    {
        _ = AnswerOpenAsync();

        Assert.Contains("does not support TLS", (await CopyAsync("&tpc.spr=roots")).Message);
    }

    private async Task<RootAnswer> CopyAsync(string keys)
    {
        var order = $"&tpc.src={_source.LocalEndpoint}&tpc.key=k&tpc.lfn=/f{keys}";
        Assert.Equal(
            RootAnswer.Ok,
            (await _client.AskAsync(Open, "01a4 0468", DataPort.Url(_port.ToWrite(2), order))).Status
        );
        await _client.AskAsync(Sync, "00000000");
        return await _client.AskAsync(Sync, "00000000");
    }

    /// <summary>Accepts one login, replies to its open request, and returns the requested path and query.</summary>
    private async Task<string> AnswerOpenAsync(params Reply[] replies)
    {
        using var connection = await _source.AcceptTcpClientAsync();
        var stream = connection.GetStream();
        var writer = new ResponseWriter(stream, CancellationToken.None);
        foreach (var (requestLength, answerLength) in new[] { (20, 8), (24, 8), (24, 16) })
        {
            await stream.ReadExactlyAsync(new byte[requestLength]);
            await writer.SendAsync(0, Reply.Ok(new byte[answerLength]));
        }
        var head = new byte[24];
        await stream.ReadExactlyAsync(head);
        var path = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(20))];
        await stream.ReadExactlyAsync(path);
        foreach (var reply in replies)
            await writer.SendAsync(0, reply);
        return Encoding.UTF8.GetString(path);
    }
}
