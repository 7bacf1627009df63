using Akka.Actor;
using Eos.Client;
using Eos.Host;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit;

/// <summary>Tests stopping a node while a client request is waiting for the gateway.</summary>
public sealed class DrainedStopTests : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create(
        "stop",
        "akka.loglevel = WARNING\nakka.coordinated-shutdown.phases.service-requests-done.timeout = 5m"
    );

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public async Task A_drained_node_answers_pending_requests_before_it_stops()
    {
        var (gateway, answer) = Ask(isDrained: true);
        var request = await gateway.Next<MakeDirectory>();

        var stop = StopAsync(CoordinatedShutdown.ClrExitReason.Instance);
        await Eventually.Stays(() => !stop.IsCompleted, TimeSpan.FromSeconds(1), "it has not waited");
        gateway.LastSender.Tell(new Refused(request.Head.Op, Errno.Exists, "it is there"));

        Assert.Equal(Errno.Exists, (await Assert.ThrowsAsync<EosException>(() => answer)).Why);
        await stop;
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task A_node_that_is_not_drained_or_was_downed_stops_without_waiting(bool isDrained, bool isDowned)
    {
        var (gateway, answer) = Ask(isDrained);
        await gateway.Next<MakeDirectory>();

        await StopAsync(
            isDowned ? CoordinatedShutdown.ClusterDowningReason.Instance : CoordinatedShutdown.ClrExitReason.Instance
        );

        Assert.Equal(Errno.NoNetwork, (await Assert.ThrowsAsync<EosException>(() => answer)).Why);
    }

    private (Collector Gateway, Task Answer) Ask(bool isDrained)
    {
        var gateway = new Collector(_system);
        var settings = ClientSettings.From(new Settings(Settings.Reference, "eos.client"));
        var client = new EosClient(GatewayLink.To(_system, gateway.Ref, settings), Claim.Nobody);
        DrainedStop.WaitForPendingRequests(_system, client, () => isDrained);
        return (gateway, client.MakeDirectoryAsync("/eos/dev/a"));
    }

    private Task<Akka.Done> StopAsync(CoordinatedShutdown.Reason reason) =>
        CoordinatedShutdown.Get(_system).Run(reason).WaitAsync(Eventually.Timeout);
}
