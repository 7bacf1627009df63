using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Transfers;

public sealed class OpenedFileConflictTests
{
    [Fact]
    public async Task An_open_and_a_write_are_repeated_if_the_replicas_move_meanwhile()
    {
        using var dataPort = new TcpListener(IPAddress.Loopback, 0);
        dataPort.Start();
        var gateway = new MovingReplicas(((IPEndPoint)dataPort.LocalEndpoint).Port);
        await using var client = new EosClient(gateway, Claim.Nobody);

        var file = await client.OpenAsync("/f", OpenIntent.Update);
        await file.WriteAsync(new byte[1], 0);
        await file.AbortAsync();

        Assert.Equal(4, gateway.Opens);
    }

    [Fact]
    public async Task The_open_of_a_direct_update_is_repeated_if_the_replicas_move_meanwhile()
    {
        var gateway = new MovingReplicas(dataPort: 1);
        await using var client = new EosClient(gateway, Claim.Nobody);

        await client.OpenUpdateAsync("/f");

        Assert.Equal(2, gateway.Opens);
    }

    /// <summary>Rejects every other open.</summary>
    private sealed class MovingReplicas(int dataPort) : IGatewayLink
    {
        public int Opens { get; private set; }

        public Eos.Client.TransferSettings Transfer { get; } =
            new(1, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1), TimeSpan.Zero, 1 << 20);

        public async IAsyncEnumerable<IReply> AskAsync(
            IRequest request,
            [EnumeratorCancellation] CancellationToken cancel
        )
        {
            await Task.CompletedTask;
            var op = request.Head.Op;
            if (request is AskVersion)
                yield return new Liveness(op, IsOffline: false);
            else if (++Opens % 2 == 1)
                yield return new Refused(op, Errno.Busy, "reworded") { Reason = ErrorReason.ReplicasMoved };
            else
                yield return new Redirect(op, "127.0.0.1", dataPort, "/f", "cap", default, default, 0);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
