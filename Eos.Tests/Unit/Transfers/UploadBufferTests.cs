using Eos.Api;
using Eos.Client;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit;

/// <summary>Tests when the buffer of a stored object may return to its pool.</summary>
public sealed class UploadBufferTests
{
    [Fact]
    public async Task A_buffer_is_not_reused_after_a_redirect()
    {
        var ports = await DataPorts.StartAsync(2);
        await using var client = ports.Client();

        Assert.True((await StoreAsync(client)).MayStillReadBytes);
        Assert.Single(ports.Opened);
    }

    [Fact]
    public async Task A_buffer_is_reused_only_if_its_request_was_sent_once()
    {
        var settings = ClientSettings.From(new Settings(Settings.Reference, "eos.client"));
        await using var client = new EosClient(new GatewayLink(new FirstTimesOut(), settings), Claim.Nobody);

        Assert.True((await StoreAsync(client)).MayStillReadBytes);
        Assert.False((await StoreAsync(client)).MayStillReadBytes);
    }

    private static async Task<Upload> StoreAsync(EosClient client)
    {
        var upload = new Upload(new(client, "/eos/dev/x"));
        await upload.RunAsync(new MemoryStream(new byte[100]), new(100) { MayBuffer = _ => true }, null, default);
        return upload;
    }

    /// <summary>A gateway that gives up its first upload request, and stores all others inline.</summary>
    private sealed class FirstTimesOut : IGatewayTransport
    {
        private ITransportListener _user = null!;
        private int _requests;

        public void Start(ITransportListener user) => _user = user;

        public void Send(object message)
        {
            if (message is OpenWrite { Head.Op: var op })
                _user.HandleReply(_requests++ == 0 ? new Unknown(op, "the request timed out") : new Done(op));
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
