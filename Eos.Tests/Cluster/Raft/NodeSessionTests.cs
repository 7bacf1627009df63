using Akka.Actor;
using Eos.Journal;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Cluster;

/// <summary>
/// Tests when a node treats its session as valid. The test acts as the Raft group and controls the clock.
/// </summary>
public sealed class NodeSessionTests : ActorTest
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private static readonly SessionSettings Settings = new(
        TimeSpan.FromSeconds(3),
        TimeSpan.FromMilliseconds(20),
        0.01
    );

    private readonly StoppedClock _clock = new();
    private readonly NodeSession _session;
    private readonly IActorRef _sessionActor;

    public NodeSessionTests()
    {
        _session = new NodeSession("host:1", 7, _clock);
        var client = new KvClient(TestActor);
        _sessionActor = Sys.ActorOf(NodeSessionActor.Props(_session, client, Settings, _clock));
    }

    [Fact]
    public void The_session_duration_counts_from_when_the_request_was_sent()
    {
        var asked = NextRequest<AcquireLease>();
        Assert.Equal(
            ("node-session/host:1#7", "host:1#7", TimeSpan.FromSeconds(3)),
            (_session.LeaseName, ((AcquireLease)asked.Entry!).Holder, ((AcquireLease)asked.Entry!).Duration)
        );
        Assert.False(_session.Holds);
        _clock.Advance(TimeSpan.FromSeconds(2));
        Grant(asked);
        AwaitAssert(() => Assert.True(_session.Holds), Soon);
        _clock.Advance(TimeSpan.FromSeconds(0.95));
        Assert.False(_session.Holds); // 3 s minus the allowed clock drift
    }

    [Fact]
    public void A_first_grant_that_arrives_too_late_is_requested_again_without_ending_the_session()
    {
        var asked = NextRequest<AcquireLease>();
        _clock.Advance(TimeSpan.FromSeconds(4));
        Grant(asked);
        var again = NextRequest<AcquireLease>();
        Assert.False(_session.Begun.IsCompleted);
        Grant(again);
        AwaitAssert(() => Assert.True(_session.Begun.IsCompletedSuccessfully), Soon);
        Assert.True(_session.Holds);
        Assert.False(_session.Over.IsCancellationRequested);
    }

    [Fact]
    public void A_renewal_counts_from_when_it_was_sent_even_if_the_response_is_late()
    {
        Grant(NextRequest<AcquireLease>());
        var renewal = NextRequest<RenewLease>();
        Assert.Equal(42ul, ((RenewLease)renewal.Entry!).Token);
        _clock.Advance(TimeSpan.FromSeconds(2.9));
        Grant(renewal);
        AwaitAssert(() => Assert.True(_session.Holds), Soon);
        _clock.Advance(TimeSpan.FromSeconds(0.1));
        Assert.False(_session.Holds);
    }

    [Fact]
    public void A_late_response_to_an_older_renewal_does_not_shorten_the_session()
    {
        Grant(NextRequest<AcquireLease>());
        var older = NextRequest<RenewLease>();
        _clock.Advance(TimeSpan.FromSeconds(2));
        Grant(NextFreshRenewal());
        Grant(older);
        _clock.Advance(TimeSpan.FromSeconds(2.5));
        AwaitAssert(() => Assert.True(_session.Holds), Soon);
    }

    [Fact]
    public void An_unanswered_renewal_does_not_end_the_session()
    {
        Grant(NextRequest<AcquireLease>());
        NextRequest<RenewLease>().Answer(new KvClient.Unknown("no leader"));
        _clock.Advance(TimeSpan.FromSeconds(10));
        Assert.False(_session.Holds);
        Grant(NextFreshRenewal());
        AwaitAssert(() => Assert.True(_session.Holds), Soon);
        Assert.False(_session.Over.IsCancellationRequested);
    }

    [Fact]
    public void A_node_whose_renewals_are_repeatedly_late_is_starved_and_keeps_its_session_duration()
    {
        Grant(NextRequest<AcquireLease>());
        AwaitAssert(() => Assert.True(_session.Holds), Soon);
        for (var late = 0; late < 3; late++)
        {
            _clock.Advance(TimeSpan.FromSeconds(4));
            Grant(NextFreshRenewal());
            AwaitAssert(() => Assert.True(_session.Holds), Soon);
        }

        Assert.True(_session.IsStarved);
        Assert.Equal(Settings.Duration, ((RenewLease)NextFreshRenewal().Entry!).Duration);
    }

    [Fact]
    public void A_pause_does_not_count_as_time_without_a_response()
    {
        Grant(NextRequest<AcquireLease>());
        AwaitAssert(() => Assert.True(_session.Holds), Soon);

        _clock.Advance(TimeSpan.FromHours(1));

        AwaitAssert(() => Assert.InRange(_session.Silence, Settings.Renewal, TimeSpan.FromMinutes(10)), Soon);
        Grant(NextFreshRenewal());
        AwaitAssert(() => Assert.Equal(TimeSpan.Zero, _session.Silence), Soon);
    }

    [Fact]
    public void A_rejected_renewal_ends_the_session()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(NodeSessionLost));
        Grant(NextRequest<AcquireLease>());
        AwaitAssert(() => Assert.True(_session.Begun.IsCompletedSuccessfully), Soon);
        _session.Bind("shard", 43);
        Assert.Equal(new Fence("shard", 43), _session.FenceOf("shard"));
        var late = NextRequest<RenewLease>();
        NextRequest<RenewLease>().Answer(new Refused(Errno.Stale, "it is over"));
        Assert.Equal("host:1#7", FishForMessage<NodeSessionLost>(_ => true, Soon).Holder);
        Grant(late);
        Assert.False(_session.Holds);
        Assert.True(_session.Over.IsCancellationRequested);
        Assert.Null(_session.FenceOf("shard"));
    }

    /// <summary>Returns the next request whose entry has type <c>T</c>.</summary>
    private KvCall NextRequest<T>() => FishForMessage<KvCall>(c => c.Entry is T, Soon);

    /// <summary>
    /// Returns a renewal sent after the last clock change. An <c>Identify</c> round trip skips earlier ones.
    /// </summary>
    private KvCall NextFreshRenewal()
    {
        _sessionActor.Tell(new Identify(1));
        FishForMessage<ActorIdentity>(_ => true, Soon);
        return NextRequest<RenewLease>();
    }

    private void Grant(KvCall call) => call.Answer(new LeaseGranted(_session.LeaseName, 42, default));
}
