using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Probes data ports by <c>/health</c>, which every release serves without TLS or credentials.</summary>
/// <param name="http">The client of the transfers, so that a probe takes the same route.</param>
/// <param name="gateway">Returns the link to a gateway. Throws <see cref="EosException"/> if there is none yet.</param>
internal sealed class LivenessSource(HttpClient http, Func<IGatewayLink> gateway) : ILivenessSource
{
    /// <summary>The state that <c>/health</c> reports while a node is not a working member of the cluster.</summary>
    public const string WaitingForGroup = "waiting-for-group";

    private readonly OpSource _ops = OpSource.Fresh();

    public async Task<NodeResponse> ProbeAsync(DnsEndPoint dataPort, CancellationToken cancel)
    {
        try
        {
            using var response = await http.GetAsync(HttpUrl.Build(dataPort.Host, dataPort.Port, "/health"), cancel);
            return !response.IsSuccessStatusCode && IsWaiting(await response.Content.ReadAsByteArrayAsync(cancel))
                ? NodeResponse.OutsideCluster
                : NodeResponse.Member;
        }
        catch (HttpRequestException broken)
        {
            // A node that rejects new connections may be finishing its transfers. If it has exited or rebooted instead,
            // its kernel resets their connections.
            var isRejected =
                broken.HttpRequestError == HttpRequestError.ResponseEnded
                || broken.GetBaseException()
                    is SocketException
                    {
                        SocketErrorCode: SocketError.ConnectionRefused or SocketError.ConnectionReset
                    };
            return isRejected ? NodeResponse.Member : NodeResponse.Silent;
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
        {
            return NodeResponse.Silent;
        }
    }

    public async Task<bool> IsOfflineAsync(FsId fs, CancellationToken cancel)
    {
        try
        {
            var link = gateway();
            var op = _ops.Next();
            var head = new Head(op, op.Number, await link.ProveAsync(Claim.Nobody, cancel));
            await foreach (var reply in link.AskAsync(new AskVersion(head) { LivenessOf = fs }, cancel))
                return reply is Liveness { IsOffline: true };
            return false;
        }
        catch (Exception failure) when (failure is EosException or OperationCanceledException)
        {
            return false;
        }
    }

    private static bool IsWaiting(byte[] page)
    {
        try
        {
            using var health = JsonDocument.Parse(page);
            return health.RootElement.ValueKind == JsonValueKind.Object
                && health.RootElement.TryGetProperty("state", out var state)
                && state.ValueKind == JsonValueKind.String
                && state.ValueEquals(WaitingForGroup);
        }
        catch (JsonException)
        {
            return false; // A node that has too many connections responds with a plain error.
        }
    }
}
