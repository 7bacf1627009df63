using Akka.Actor;
using Akka.Configuration;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Checks that a newly joined gateway can place files without waiting for the next reports.</summary>
public sealed class ReportRelayTests
{
    [Fact]
    public async Task A_view_gets_the_latest_reports_and_new_filesystems_before_its_subscription_has_spread()
    {
        var roles = ConfigurationFactory.ParseString("akka.cluster.roles = [mgm]");
        await using var cluster = await LoopbackCluster.Start(2, rest: roles.WithFallback(EosSerializer.Bindings));
        var local = new Collector(cluster[0]);
        var relay = cluster[0].ActorOf(ReportRelay.Props(local.Ref));
        var early = EosInProcess.Report(SystemClock.Instance.Now);
        relay.Tell(early, new Collector(cluster[0]).Ref);
        await local.Next<FsReport>();

        var view = new Collector(cluster[1]);
        cluster[1].ActorOf(Props.Create(() => new Forwarder(view.Ref)), "views");
        Assert.Equal(early.Identity, (await view.Next<FsReport>()).Identity);

        var late = early with { Identity = early.Identity with { Id = new FsId(77) } };
        var filesystem = new Collector(cluster[0]).Ref;
        relay.Tell(late with { Usage = late.Usage with { Replicas = 0 } }, filesystem);
        Assert.Equal(late.Identity, (await view.Next<FsReport>()).Identity);

        relay.Tell(late with { Usage = late.Usage with { Replicas = 251 } }, filesystem);
        Assert.Equal(251ul, (await view.Next<FsReport>()).Usage.Replicas);
    }

    private sealed class Forwarder : ReceiveActor
    {
        public Forwarder(IActorRef to) => ReceiveAny(to.Forward);
    }
}
