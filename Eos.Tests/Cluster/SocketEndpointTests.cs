using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Eos.Api;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Host.Local;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Cluster;

/// <summary>
/// Tests a node's Unix socket, which identifies a client by the user of its process, whatever the client claims.
/// </summary>
public sealed class SocketEndpointTests : IAsyncLifetime
{
    private static readonly SocketSettings Reference = SocketSettings.From(
        new Settings(Settings.Reference, "eos.socket")
    );
    private readonly TemporaryFolder _folder = new();
    private ActorSystem _system = null!;
    private EosInProcess _eos = null!;
    private SocketDoor _endpoint = null!;

    private byte[] Key => SignedTicket.KeyOf(_eos.Parts.Keys());

    public Task InitializeAsync()
    {
        SQLitePCL.Batteries_V2.Init();
        _system = ActorSystem.Create(
            "eos",
            ConfigurationFactory
                .ParseString(SqlitePlugins.Hocon(_folder.Of("journal.db")) + "\nakka.loglevel = WARNING")
                .WithFallback(EosSerializer.Bindings)
        );
        _eos = new EosInProcess(_system, SystemClock.Instance, ActorRefs.Nobody);
        _endpoint = Open(Reference)!;
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _endpoint.DisposeAsync();
        await _system.Terminate();
        _folder.Dispose();
    }

    private SocketDoor? Open(SocketSettings settings, string name = "socket") =>
        SocketDoor.Open(_system, _eos.Gateway, settings, _folder.Of(name), () => Key, SystemClock.Instance);

    private EosClient Connect(Claim claim) => new(SocketLink.To(_endpoint.Path), claim, TimeSpan.FromSeconds(60));

    [Fact]
    public async Task The_user_who_runs_the_node_is_root_on_its_socket_regardless_of_the_claimed_identity()
    {
        await using var client = Connect(new Claim(4711, 4711, "somebody", "far", "test"));
        var line = Assert.Single((await client.AdministerAsync("whoami", "", [])).Lines);
        Assert.Contains("uid=0 (", line);
        Assert.Contains("gid=0 (", line);
        Assert.Contains("[authz:unix]", line);
        Assert.Contains("host=localhost", line);
    }

    [Fact]
    public async Task A_client_finds_an_awaited_socket_that_appears_later_and_then_uses_no_other()
    {
        var link = SocketLink.ToFirst([_folder.Of("later"), _folder.Of("other")]);
        await using var client = new EosClient(link, Claim.Nobody, TimeSpan.FromSeconds(60));
        var request = client.AdministerAsync("whoami", "", []);
        await using (Open(Reference, "later"))
            await request;

        await using var other = Open(Reference, "other");
        using var cancel = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.StatAsync("/", cancel.Token));
    }

    [Fact]
    public async Task A_socket_that_accepts_but_does_not_respond_is_named_as_the_reason_for_the_wait()
    {
        var path = _folder.Of("silent");
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        var notice = new TaskCompletionSource<string>();
        await using var link = SocketLink.To([path], null, text => notice.TrySetResult(text));
        using var cancel = new CancellationTokenSource();
        var request = new EosClient(link, Claim.Nobody).StatAsync("/", cancel.Token);

        Assert.Equal(
            $"no local node has responded yet: {path}: the node is starting or busy. Still trying.",
            await notice.Task.WaitAsync(Eventually.Timeout)
        );
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
    }

    [Fact]
    public async Task A_gateway_tells_any_client_that_a_filesystem_without_a_report_is_offline()
    {
        await using var link = SocketLink.To(_endpoint.Path);
        using var http = DirectHttp.Client(Eventually.Timeout);

        Assert.True(await new LivenessSource(http, () => link).IsOfflineAsync(new FsId(4711), default));
    }

    [Fact]
    public async Task Mkdir_list_and_find_work_through_the_socket_also_after_the_endpoint_restarts()
    {
        await _eos.Client.MakeDirectoryAsync("/eos/dev/all", mode: 0x1ff);
        await using var client = Connect(Claim.Nobody);
        for (var i = 0; i < 20; i++)
            await client.MakeDirectoryAsync($"/eos/dev/all/d{i}");
        await _endpoint.DisposeAsync();
        _endpoint = Open(Reference)!;
        var names = new List<string>();
        await foreach (var entry in client.ListAsync("/eos/dev/all"))
            names.Add(entry.Name);
        Assert.Equal(20, names.Count);
        var found = 0;
        await client.FindAsync("/eos/dev/all", FindQuery.Everything, part =>
        {
            found += part.Rows.Length;
            return ValueTask.CompletedTask;
        });
        Assert.Equal(21, found);
        Assert.Equal(0u, (await client.StatAsync("/eos/dev/all/d7")).Attributes.Owner.Uid);
    }

    /// <summary>
    /// The first node accepts but never replies, and the second stops mid-request. The third has the same key and
    /// namespace.
    /// </summary>
    [Fact]
    public async Task A_command_fails_over_to_the_next_local_node_when_one_hangs_or_stops()
    {
        using var silent = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        silent.Bind(new UnixDomainSocketEndPoint(_folder.Of("silent")));
        silent.Listen();
        await using var second = Open(Reference, "second")!;
        await _eos.Client.MakeDirectoryAsync("/eos/dev/all", mode: 0x1ff);
        await Parallel.ForAsync(0, 3000, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, _) =>
            await _eos.Client.TouchAsync($"/eos/dev/all/f{i}")
        );
        var transport = new SocketTransport(
            [_folder.Of("silent"), _folder.Of("missing"), _endpoint.Path, second.Path],
            TimeSpan.FromSeconds(2),
            null
        );
        await using var client = new EosClient(
            new GatewayLink(transport, ClientSettings.From(new Settings(Settings.Reference, "eos.client"))),
            Claim.Nobody
        );

        var found = new HashSet<string>();
        await client.FindAsync("/eos/dev/all", FindQuery.Everything, async part =>
        {
            if (found.Count == 0)
                await _endpoint.DisposeAsync();
            Assert.All(part.Rows, row => Assert.True(found.Add(row.Path)));
        });
        Assert.Equal(3001, found.Count);
    }

    [Fact]
    public async Task The_client_falls_back_to_the_network_when_no_socket_responds()
    {
        var opened = 0;
        var transport = new FallbackTransport([_endpoint.Path], TimeSpan.FromSeconds(10), () =>
        {
            opened++;
            return ActorTransport.To(_system, _eos.Gateway);
        });
        await using var client = new EosClient(
            new GatewayLink(transport, ClientSettings.From(new Settings(Settings.Reference, "eos.client"))),
            _eos.Client.Claim
        );
        await client.VersionAsync();
        Assert.Equal(0, opened);
        await _endpoint.DisposeAsync();
        await client.VersionAsync();
        await client.VersionAsync();
        Assert.Equal(1, opened);
    }

    [Fact]
    public async Task A_request_without_the_ticket_of_its_connection_is_rejected()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(_endpoint.Path), limit.Token);
        await using var stream = new NetworkStream(socket);
        var own = Assert.IsType<string>(await SocketFrames.ReadAsync(stream, limit.Token));
        var root = new Claim(0, 0, "root", "localhost", "test");
        await _eos.Client.VersionAsync(); // waits until the gateway is ready
        var soon = SystemClock.Instance.Now + TimeSpan.FromMinutes(1);
        Ticket Seen(Proof credentials, uint uid) => new(credentials, uid, 0, "", "localhost", soon);

        // the claim that a holder of the client key sends
        Assert.Equal(Errno.NotPermitted, (await RefusalAsync(root)).Why);
        Assert.Equal(Errno.NotPermitted, (await RefusalAsync(root with { Door = "http" })).Why);
        Assert.Equal(
            Errno.NotPermitted,
            (await RefusalAsync(root with { Ticket = SignedTicket.Sign(Seen(Proof.UnixSocket, 0), new byte[32]) })).Why
        );
        Assert.Equal(
            Errno.NotPermitted,
            (await RefusalAsync(root with { Ticket = SignedTicket.Sign(Seen(Proof.UnixSocket, 1), Key) })).Why
        );
        Assert.Equal(
            Errno.NotPermitted,
            (await RefusalAsync(root with { Ticket = SignedTicket.Sign(Seen(Proof.Certificate, 0), Key) })).Why
        );
        Assert.IsType<InstanceVersion>(await AskAsync(root with { Ticket = own }));

        await stream.WriteAsync(SocketFrames.Encode(new Done(default)), limit.Token); // not a valid client message
        while (await SocketFrames.ReadAsync(stream, limit.Token) is { } last)
            Assert.IsType<string>(last);

        async Task<Refused> RefusalAsync(Claim claim) => Assert.IsType<Refused>(await AskAsync(claim));

        async Task<object> AskAsync(Claim claim)
        {
            var request = SocketFrames.Encode(new AskVersion(new Head(OpSource.Fresh().Next(), 1, claim)));
            await stream.WriteAsync(request, limit.Token);
            while (true)
                if (await SocketFrames.ReadAsync(stream, limit.Token) is not string and { } message)
                    return message;
        }
    }

    /// <summary>Sends out-of-range lengths, unknown message names, malformed bodies and truncated frames.</summary>
    [Fact]
    public async Task A_client_that_sends_garbage_is_disconnected_and_the_endpoint_stays_open()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var random = new Random(7);
        var whole = SocketFrames.Encode(new AskVersion(new Head(OpSource.Fresh().Next(), 1, Claim.Nobody)));
        var noise = new byte[100];
        random.NextBytes(noise);
        byte[] Named(string name, byte[] body) =>
            [
                .. BitConverter.GetBytes(1 + name.Length + body.Length),
                (byte)name.Length,
                .. name.Select(c => (byte)c),
                .. body,
            ];
        byte[][] garbage =
        [
            [0, 0, 0, 0, 0],
            [255, 255, 255, 255, 255],
            [255, 255, 255, 127, 0],
            [1, 0, 0, 0, 200],
            Named("gw.nobody-has-this", noise),
            Named("gw.ask-version", noise),
            Named("gw.ask-version", []),
            Named("dir.lookup", noise),
            whole[..^3],
            .. Enumerable
                .Range(0, 50)
                .Select(_ =>
                {
                    random.NextBytes(noise);
                    return Named("gw.make-directory", noise);
                }),
        ];
        foreach (var bytes in garbage)
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(_endpoint.Path), limit.Token);
            await using var stream = new NetworkStream(socket);
            Assert.IsType<string>(await SocketFrames.ReadAsync(stream, limit.Token));
            await stream.WriteAsync(bytes, limit.Token);
            socket.Shutdown(SocketShutdown.Send);
            while (await SocketFrames.ReadAsync(stream, limit.Token) is { } said)
                Assert.True(said is string or Refused, said.GetType().Name);
        }
        await using var client = Connect(Claim.Nobody);
        await client.VersionAsync(limit.Token);
    }

    [Fact]
    public void Open_returns_null_if_the_socket_is_disabled_or_its_path_is_unusable()
    {
        Assert.Null(Open(Reference with { Path = SocketSettings.Off }));
        Assert.Null(Open(Reference with { Path = _folder.Of(new string('x', 200)) }));
        Assert.Null(Open(Reference with { Path = _folder.Of("missing/socket") }));
    }

    [Fact]
    public async Task A_user_with_too_many_connections_gets_an_error_that_names_the_limit()
    {
        var budget = new ConnectionBudget(2);
        using var other = budget.Admit("uid 0");
        await using var endpoint = Open(Reference with { Connections = budget }, "full")!;
        await using var client = new EosClient(SocketLink.To(endpoint.Path), Claim.Nobody, TimeSpan.FromSeconds(60));

        var refused = await Assert.ThrowsAsync<EosException>(() => client.StatAsync("/eos"));

        Assert.StartsWith("too many connections: uid 0 has 1", refused.Message);
    }
}
