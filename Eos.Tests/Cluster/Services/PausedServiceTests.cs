using Akka.Actor;
using Eos.Api;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests both ways from a service to its gateway while automatic deletion is paused.</summary>
public sealed class PausedServiceTests : ActorTest
{
    private const string Folder = "/eos/dev/d";

    private readonly EosInProcess _eos;

    public PausedServiceTests() => _eos = new EosInProcess(Sys, SystemClock.Instance, ActorRefs.Nobody);

    [Fact]
    public async Task The_gateway_runs_only_the_operations_of_declared_services()
    {
        await PauseAsync();

        Assert.Equal(DeletionPause.Refusal, Assert.IsType<Refused>(await RemoveAsync(typeof(Undeclared))).Refusal);
        await _eos.Client.StatAsync(Folder);
        Assert.IsType<Done>(await RemoveAsync(typeof(Declared)));

        Task<IFinal> RemoveAsync(Type service) =>
            _eos.Gateway.Ask<IFinal>(
                new GatewaySignals.RunForService(service, OpSource.Fresh().Next(), "", (head, facts) =>
                    new RemoveDirectoryOperation(new RemoveDirectory(head, Folder), RecycleBin.Keeper, facts)
                ),
                TimeSpan.FromSeconds(60)
            );
    }

    [Fact]
    public async Task The_client_of_an_undeclared_service_can_only_read()
    {
        await PauseAsync();
        var gateway = _eos.Gateway;
        Sys.ActorOf(Props.Create(() => new Forwarder(gateway)), GatewayProtocol.Path.Split('/')[^1]);
        await using var undeclared = LocalRootClient.Connect(Sys, "test", typeof(Undeclared), SystemClock.Instance);
        await using var declared = LocalRootClient.Connect(Sys, "test", typeof(Declared), SystemClock.Instance);

        var error = await Assert.ThrowsAsync<EosException>(() => undeclared.RemoveDirectoryAsync(Folder));

        Assert.Contains(DeletionPause.Refusal.Text, error.Message);
        await undeclared.StatAsync(Folder);
        await declared.RemoveDirectoryAsync(Folder);
    }

    private async Task PauseAsync()
    {
        DeletionGate.Of(Sys).Set(new DeletionPause { AwaitsOtherClocks = true }, null, TimeSpan.Zero);
        await _eos.Client.MakeDirectoryAsync(Folder);
    }

    private sealed class Undeclared;

    [Deletion(DeletionKind.Cleanup, "Ignores the age of files.")]
    private sealed class Declared;

    private sealed class Forwarder : ReceiveActor
    {
        public Forwarder(IActorRef gateway) => ReceiveAny(gateway.Forward);
    }
}
