using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;
using Transfer = Eos.Client.Transfer;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Transfers data over real connections to a node that goes silent, or is only slow.</summary>
public sealed class SilentNodeTests : IAsyncLifetime
{
    /// <summary>Longer than a test may take, so that no timeout ends a wait.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private static readonly FsId Head = new(1);
    private readonly Relay _relay = new();
    private readonly byte[] _bytes = [.. Enumerable.Range(0, 3 << 20).Select(i => (byte)(i % 251))];
    private DataPorts _all = null!;

    public async Task InitializeAsync()
    {
        _all = await DataPorts.StartAsync(3);
        _all.Transfer = new(4, TimeSpan.FromMilliseconds(1), Timeout, Timeout, 16 << 20);
        _relay.To(_all.Ports[0].Port);
        _all.Replaced[Head] = _relay.Port;
    }

    public async Task DisposeAsync()
    {
        _relay.Dispose();
        _relay.Resume();
        await _all.DisposeAsync();
    }

    [Fact]
    public async Task An_upload_that_waits_for_the_response_of_a_lost_head_is_retried_elsewhere()
    {
        var client = _all.Client();
        LoseNode();

        await client.PutAsync("/f", new MemoryStream("small"u8.ToArray())).WaitAsync(Eventually.Timeout);

        Assert.Single(_all.Ports[1].Gate.Committed);
    }

    [Fact]
    public async Task A_source_that_is_being_read_when_its_head_is_lost_loses_no_data()
    {
        var client = _all.Client();
        var source = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await source.Writer.WriteAsync(_bytes.AsMemory(0, 1000));
        var sent = 0L;
        var upload = client.PutAsync(
            "/f",
            new FragileStream(source.Reader.AsStream()),
            progress: new Progress<long>(n => sent = n)
        );
        await Eventually.True(() => sent == 1000, "the first bytes are sent");

        LoseNode();
        await Eventually.True(() => _all.LivenessQueries > 0, "the client asks the gateway");
        await Eventually.Stays(() => !upload.IsCompleted, 3 * DataPortWatchdog.Tick, "the upload waits for its source");
        await source.Writer.WriteAsync(_bytes.AsMemory(1000));
        await source.Writer.CompleteAsync();
        await upload.WaitAsync(Eventually.Timeout);

        using var stored = new MemoryStream();
        await client.GetAsync("/f", stored);
        Assert.Equal(_bytes, stored.ToArray());
    }

    [Fact]
    public async Task A_download_continues_from_another_replica_if_its_node_is_lost_in_the_middle()
    {
        var client = _all.Client();
        await client.PutAsync("/f", new MemoryStream(_bytes));
        await Eventually.True(() => _all.Ports[1].Gate.Held.Count == 0, "the second replica is kept");
        _all.Offline[Head] = true;
        _relay.StallAfter(10);

        using var read = new MemoryStream();
        await client.GetAsync("/f", read).WaitAsync(Eventually.Timeout);

        Assert.Equal(_bytes, read.ToArray());
        Assert.Equal(2, _all.Opened.OfType<OpenRead>().Count());
    }

    [Fact]
    public async Task Every_request_of_a_server_to_a_lost_peer_fails_with_the_filesystem_of_that_peer()
    {
        using IPeers peers = new PeerPort(Timeout, () => _all);
        var stored = await _all.StoreAsync(5, _bytes);
        _relay.StallAfter(10);
        using var reading = await peers.ReadAsync(Relayed(stored), 0, default);
        await _relay.Holds();
        _all.Offline[Head] = true;

        Task[] requests =
        [
            ReadAllAsync(reading),
            peers.ReadAsync(Relayed(stored), 0, default),
            peers.StoreAsync(
                Relayed(_all.Chain(6)),
                1,
                (to, end) => to.WriteAsync(new byte[1], end).AsTask(),
                default,
                default
            ),
            peers.SettleAsync(Relayed(_all.Chain(7)), Settlement.Drop, default),
        ];

        foreach (var request in requests)
        {
            var fault = await Assert.ThrowsAsync<PeerFault>(() => request.WaitAsync(Eventually.Timeout));
            Assert.Equal((Head, Errno.Communication), (fault.Fs, fault.Why));
        }

        async Task ReadAllAsync(IPeerBytes from)
        {
            var buffer = new byte[1 << 16];
            while (await from.ReadAsync(buffer, default) > 0) { }
        }
    }

    [Fact]
    public async Task An_update_fails_with_an_unknown_outcome_if_its_head_is_silent_and_no_gateway_knows()
    {
        _all.Transfer = new(4, Timeout, TimeSpan.FromSeconds(1), Timeout, 0);
        using var transfer = new Transfer(_all);
        _relay.Stall();

        var fault = await Assert.ThrowsAsync<TransferFault>(() => PatchAsync(transfer, _relay.Port));

        Assert.Equal((Errno.TimedOut, true), (fault.Why, fault.MayBeCommitted));
    }

    [Fact]
    public async Task A_head_that_gives_signs_of_life_may_sync_for_longer_than_the_timeout()
    {
        await using var slow = await WebServer.StartAsync();
        slow.Files["/health"] = [];
        slow.Pages["/f"] = async http =>
        {
            await Eventually.True(() => slow.Requests.Count(request => request.Path == "/health") > 4, "five probes");
            http.Response.StatusCode = StatusCodes.Status204NoContent;
        };
        _all.Transfer = new(4, Timeout, TimeSpan.FromSeconds(3), Timeout, 0);
        using var transfer = new Transfer(_all);

        await PatchAsync(transfer, new Uri(slow.Url).Port);

        Assert.Single(slow.Requests, request => request.Method == "PATCH");
    }

    [Theory]
    [InlineData(200, """{"state":"up"}""", false)]
    [InlineData(503, """{"state":"drained"}""", false)]
    [InlineData(503, "too many connections", false)]
    [InlineData(503, "[]", false)]
    [InlineData(503, """{"node":"n1","state":"waiting-for-group"}""", true)]
    public async Task A_node_counts_as_a_member_unless_it_reports_that_it_waits_for_the_others(
        int status,
        string page,
        bool isOutside
    )
    {
        await using var node = await WebServer.StartAsync();
        node.Pages["/health"] = http =>
        {
            http.Response.StatusCode = status;
            return http.Response.WriteAsync(page);
        };
        using var http = DirectHttp.Client(Timeout);

        var response = await new LivenessSource(http, () => _all).ProbeAsync(
            new("127.0.0.1", new Uri(node.Url).Port),
            default
        );

        Assert.Equal(isOutside ? NodeResponse.OutsideCluster : NodeResponse.Member, response);
    }

    [Fact]
    public async Task The_kernel_probes_every_outgoing_connection()
    {
        using var socket = await HostSockets.ConnectAsync($"{IPAddress.Loopback}", _relay.Port, default);

        Assert.Equal(1, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(4, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
    }

    private static Task PatchAsync(Transfer transfer, int port)
    {
        var head = new Redirect(default, "127.0.0.1", port, "/f", "cap", default, default, 0) { Locations = [Head] };
        return transfer
            .PatchAsync(head, new MemoryStream(new byte[9]), 9, SeriesRequest.None, default)
            .WaitAsync(Eventually.Timeout);
    }

    private void LoseNode()
    {
        _relay.Stall();
        _all.Offline[Head] = true;
    }

    private ChainGrant Relayed(Capability capability)
    {
        var relayed = capability with { Places = [new(Head, "127.0.0.1", _relay.Port)] };
        return new(relayed, DataPort.Signed(relayed), 0);
    }

    /// <summary>Ends after a canceled read, as the body of an HTTP response does.</summary>
    private sealed class FragileStream(Stream inner) : ForwardStream
    {
        private bool _isBroken;

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            await using var watch = cancellationToken.Register(() => _isBroken = true);
            return _isBroken ? 0 : await inner.ReadAsync(buffer, cancellationToken);
        }
    }
}
