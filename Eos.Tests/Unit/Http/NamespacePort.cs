using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Eos.Cli;
using Eos.Client;
using Eos.Fst;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Host.XRootD;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.Cli;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Http;

/// <summary>A real namespace port with an in-memory gateway that redirects clients to a real data port.</summary>
internal sealed class NamespacePort : IAsyncDisposable
{
    /// <summary>The prefix of paths that are routed to another instance.</summary>
    public const string Routed = "/eos/far/";

    /// <summary>The key that signs the port's tickets.</summary>
    public static readonly byte[] TicketKey = new byte[32];

    private readonly HttpDoors _endpoints;
    private readonly EosClient _client;

    private NamespacePort(HttpDoors endpoints, EosClient client, DataPort data, FakeGateway gateway)
    {
        _endpoints = endpoints;
        _client = client;
        Data = data;
        Gateway = gateway;
        Client = OwnHttp.Client(Url, follows: false);
    }

    public DataPort Data { get; }

    public FakeGateway Gateway { get; }

    public HttpClient Client { get; }

    public int Port => _endpoints.MgmPort;

    public int RootPort => _endpoints.RootPort;

    public string Url => $"http://127.0.0.1:{_endpoints.MgmPort}";

    /// <param name="root">The XRootD settings; defaults to those of <c>DataPort</c>.</param>
    /// <param name="commands">The command runner; defaults to that of the command line.</param>
    public static async Task<NamespacePort> StartAsync(
        string folder,
        HttpSettings? settings = null,
        AuthenticationSettings? authentication = null,
        RootSettings? root = null,
        CommandRunner? commands = null
    )
    {
        var data = await DataPort.StartAsync(folder);
        var gateway = new FakeGateway();
        var client = new EosClient(new Link(gateway, data), Claim.Nobody, TimeSpan.FromSeconds(60));
        var health = new Health("node1", ["mgm"], "starting", [new KeyValuePair<string, string>("gateway", "down")]);
        return new NamespacePort(
            await HttpDoors.StartAsync(
                settings ?? DataPort.Settings,
                () => client,
                null,
                () => health,
                null,
                CancellationToken.None,
                () => TicketKey,
                (root ?? DataPort.Root) with
                {
                    Authentication = authentication ?? DataPort.Root.Authentication,
                },
                commands ?? CommandService.RunAsync
            ),
            client,
            data,
            gateway
        );
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _endpoints.DisposeAsync();
        await _client.DisposeAsync();
        await Data.DisposeAsync();
    }

    private sealed class Link(FakeGateway names, DataPort data) : IGatewayLink
    {
        private readonly ConcurrentDictionary<string, Capability> _opens = new();
        private int _file = 100;

        public TransferSettings Transfer => names.Transfer;

        public async IAsyncEnumerable<IReply> AskAsync(
            IRequest request,
            [EnumeratorCancellation] CancellationToken cancel
        )
        {
            switch (request)
            {
                case OpenRead { Path: var path } when path.StartsWith(Routed, StringComparison.Ordinal):
                    yield return new Elsewhere(request.Head.Op, path, "far.example.org", 1094, 8080);
                    yield break;
                case OpenWrite { Path: "/eos/dev/denied" }:
                    yield return new Refused(request.Head.Op, Errno.AccessDenied, "no write permission");
                    yield break;
                case OpenWrite w:
                    names.Requests.Add(w);
                    var capability = data.ToWrite(
                        (ulong)Interlocked.Increment(ref _file),
                        type: w.Checksum ?? ChecksumType.Adler32
                    );
                    _opens[w.Path] = capability;
                    yield return To(request.Head.Op, w.Path, capability);
                    yield break;
                case OpenRead r when _opens.TryGetValue(r.Path, out var written):
                    yield return To(request.Head.Op, r.Path, data.ToRead(written));
                    yield break;
                case OpenRead r when names.Has(r.Path):
                    yield return new Refused(request.Head.Op, Errno.IsADirectory, $"{r.Path} is a directory");
                    yield break;
            }

            await foreach (var reply in names.AskAsync(request, cancel))
                yield return reply;
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        private Redirect To(OpId op, string path, Capability capability) =>
            new(op, "127.0.0.1", data.Port, path, DataPort.Signed(capability), capability.File, capability.Open, 0);
    }
}
