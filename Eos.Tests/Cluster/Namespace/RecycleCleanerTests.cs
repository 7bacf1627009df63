using Akka.Actor;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests when the recycle bin cleaner sends requests to its gateway.</summary>
[Obsolete("Tests a type that is kept for programs which use it.")]
public sealed class RecycleCleanerTests : ActorTest
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(10);
    private readonly StoppedClock _clock = new();
    private bool _isSessionValid = true;

    private readonly HashSet<OpId> _seen = [];
    private IActorRef _cleaner = ActorRefs.Nobody;

    [Fact]
    public void The_cleaner_counts_and_removes_entries_at_the_intervals_of_the_policy()
    {
        Start();
        Answer(ExpectRequest(isCount: true), files: 2);
        Answer(ExpectRequest(isCount: false), files: 2);
        ExpectNoNewRequest();
        _clock.Advance(TimeSpan.FromSeconds(21));
        Answer(ExpectRequest(isCount: true), files: 0);
        ExpectNoNewRequest();
    }

    [Fact]
    public void An_unanswered_request_is_retried_with_the_same_id_and_a_rejected_one_with_a_new_id()
    {
        Start();
        var first = ExpectRequest(isCount: true);
        Assert.Equal(first.Head.Op, ExpectMsg<Administer>().Head.Op);
        _cleaner.Tell(new Refused(first.Head.Op, Errno.TryAgain, "not now"));
        ExpectRequest(isCount: true);
    }

    [Fact]
    public void A_node_whose_session_has_expired_sends_no_requests()
    {
        _isSessionValid = false;
        Start();
        ExpectNoNewRequest();
        _isSessionValid = true;
        ExpectRequest(isCount: true);
    }

    private void Start()
    {
        Sys.ActorOf(Props.Create(() => new StubGateway(TestActor)), GatewayProtocol.Path.Split('/')[^1]);
        var instance = CreateTestProbe();
        _cleaner = Sys.ActorOf(RecycleCleaner.Props(instance.Ref, () => _isSessionValid, _clock, TickInterval));
        instance.ExpectMsg<InstanceProtocol.Subscribe>();
        ExpectNoNewRequest(); // the cleaner has no policy yet
        _cleaner.Tell(
            new InstanceProtocol.Published(
                InstanceState
                    .Empty.With(RecycleBin.Section, "collect-interval", "20")
                    .With(RecycleBin.Section, "remove-interval", "20")
            )
        );
    }

    /// <summary>Returns the cleaner's next new request, skipping retries of earlier ones.</summary>
    private Administer ExpectRequest(bool isCount)
    {
        var order = (Administer)FishForMessage(m => m is Administer a && _seen.Add(a.Head.Op));
        Assert.Equal(("recycle", "clean", isCount), (order.Noun, order.Verb, order.Options.ContainsKey("count")));
        return order;
    }

    private void Answer(Administer order, ulong files) =>
        _cleaner.Tell(new Report(order.Head.Op, [AdminRecord.Empty.Add("trees", 0ul).Add("files", files)], ["done"]));

    private void ExpectNoNewRequest() =>
        Assert.All(ReceiveWhile(20 * TickInterval, m => (Administer)m), order => Assert.Contains(order.Head.Op, _seen));

    private sealed class StubGateway : ReceiveActor
    {
        public StubGateway(IActorRef ear) => ReceiveAny(ear.Forward);
    }
}
