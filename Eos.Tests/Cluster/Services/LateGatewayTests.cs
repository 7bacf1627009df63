using Akka.Actor;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Views;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Cluster;

/// <summary>Tests master services that start before their node's gateway.</summary>
public sealed class LateGatewayTests : ActorTest
{
    private ServiceParts Node => new(Sys, "host:1", ActorRefs.Nobody, ActorRefs.Nobody, SystemClock.Instance);

    [Fact]
    public void The_job_runner_sends_its_first_read_once_the_gateway_exists()
    {
        var observer = TestActor;
        var dependencies = new JobRunnerDependencies(
            Node,
            GatewaySettings.From(new Settings(Settings.Reference, "eos.gateway"), "dev", TimeSpan.FromSeconds(60)),
            ServiceSettings.From(new Settings(Settings.Reference, "eos.services")),
            () =>
            {
                observer.Tell("resumed", ActorRefs.NoSender);
                return new IService[] { new ReadingService() };
            },
            SystemClock.Instance.Now
        );
        var runner = Sys.ActorOf(Props.Create(() => new JobRunner(dependencies, 1UL)));
        runner.Tell(new ViewProtocol.Published(ViewState.Empty), observer);
        runner.Tell(new InstanceProtocol.Published(InstanceState.Empty), observer);
        Assert.Equal("resumed", ExpectMsg<string>());
        runner.Tell(new Identify(0), observer); // The reply shows that the runner has handled the messages above.
        ExpectMsg<ActorIdentity>();

        Sys.ActorOf(Props.Create(() => new StubGateway(observer)), GatewayProtocol.Path.Split('/')[^1]);

        ExpectMsg<GatewaySignals.RunForService>();
    }

    private sealed class ReadingService : IService
    {
        public string Name => "reading";

        public bool IsOn(ServiceContext context) => true;

        public int MaxConcurrency(ServiceContext context) => 1;

        public IEnumerable<Source> Sources(ServiceContext context) =>
            [new Source("incomplete", FileSource.Incomplete, TimeSpan.FromSeconds(1), (_, _, _) => null)];
    }

    private sealed class StubGateway : ReceiveActor
    {
        public StubGateway(IActorRef observer) => ReceiveAny(observer.Forward);
    }
}
