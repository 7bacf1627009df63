using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Configs;
using Eos.Fst;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Cluster;

/// <summary>
/// Tests a request worker's retries and deadlines. The test acts as the directories and controls the clock.
/// </summary>
public sealed class RequestWorkerTests() : ActorTest(TestConfigs.TestSchedulerConfig)
{
    private static readonly GatewaySettings Reference = GatewaySettings.From(
        new Settings(Settings.Reference, "eos.gateway"),
        "dev",
        TimeSpan.FromSeconds(60)
    );

    private static readonly OpSource Ops = OpSource.Fresh();

    private TestScheduler Time => (TestScheduler)Sys.Scheduler;

    /// <summary>Without backoff, the retries of thousands of requests would overwhelm a slow directory.</summary>
    [Fact]
    public void An_unanswered_query_is_retried_with_backoff()
    {
        var worker = Worker();
        var asked = ExpectMsg<DirectoryProtocol.IQuery>();
        foreach (var pause in new[] { 1, 1, 1.5, 2.25, 3.375, 4, 4 })
        {
            AdvanceAndExpect(worker, Reference.RetryInterval * pause - TimeSpan.FromMilliseconds(100));
            AdvanceAndExpect(worker, TimeSpan.FromMilliseconds(100), asked);
        }
    }

    /// <summary>Queries sent to the lost node are lost, and its directories restart on other nodes.</summary>
    [Fact]
    public void The_loss_of_a_node_triggers_an_immediate_retry_and_resets_the_backoff()
    {
        var worker = Worker();
        var asked = ExpectMsg<DirectoryProtocol.IQuery>();
        foreach (var pause in new[] { 1, 1, 1.5 })
            AdvanceAndExpect(worker, Reference.RetryInterval * pause, asked);
        worker.Tell(new GatewaySignals.NodeGone());
        AdvanceAndExpect(worker, TimeSpan.Zero, asked);
        AdvanceAndExpect(worker, Reference.RetryInterval, asked);
    }

    /// <summary>An access rule can redirect to another instance, which may have what this one lacks.</summary>
    [Fact]
    public void A_failed_request_is_redirected_only_if_a_rule_matches_its_errno()
    {
        var to = new AccessRedirect("far", 1094, TimeSpan.Zero);
        foreach (var (named, isSent) in new[] { (Errno.NoEntry, true), (Errno.NoNetwork, false) })
        {
            var worker = Worker(TestActor, why => why == named ? to : null);
            var asked = ExpectMsg<DirectoryProtocol.IQuery>();
            worker.Tell(new DirectoryProtocol.Refused(asked.Directory, asked.Op, Errno.NoEntry, "not here"));
            if (isSent)
                Assert.Equal(
                    ("far", 1094, Errno.NoEntry),
                    FishForMessage<Elsewhere>(_ => true) is var found ? (found.Host, found.Port, found.Why) : default
                );
            else
                Assert.Equal(Errno.NoEntry, FishForMessage<Refused>(_ => true).Why);
        }
    }

    /// <summary>
    /// An operation is single-threaded because its continuations run inside the worker's message handler. The implicit
    /// sender of their messages is therefore the worker.
    /// </summary>
    [Fact]
    public void An_operation_continues_in_the_context_of_its_worker_actor()
    {
        var worker = Worker(async context =>
        {
            for (var round = 0; round < 3; round++)
            {
                await Task.WhenAll(context.AskDirectoryAsync(Lookup("a")), context.AskDirectoryAsync(Lookup("b")));
                TestActor.Tell(round);
            }
        });
        for (var round = 0; round < 3; round++)
        {
            var asked = new[] { ExpectMsg<DirectoryProtocol.Lookup>(), ExpectMsg<DirectoryProtocol.Lookup>() };
            foreach (var question in asked.Reverse())
                worker.Tell(new DirectoryProtocol.Gone(question.Directory, question.Op));
            ExpectMsg(round);
            Assert.Equal(worker, LastSender);
        }
        ExpectMsg<Done>();
    }

    [Fact]
    public void An_exception_in_an_operation_fails_its_worker_and_the_client_gets_Unknown()
    {
        var worker = Worker(async context =>
        {
            await context.AskDirectoryAsync(Lookup("a"));
            throw new InvalidOperationException("a broken rule");
        });
        var asked = ExpectMsg<DirectoryProtocol.Lookup>();
        EventFilter
            .Exception<InvalidOperationException>("a broken rule")
            .ExpectOne(() => worker.Tell(new DirectoryProtocol.Gone(asked.Directory, asked.Op)));
        ExpectMsg<Unknown>();
    }

    [Fact]
    public void Only_the_first_response_to_a_query_is_used()
    {
        var worker = Worker(async context =>
        {
            TestActor.Tell(await context.AskDirectoryAsync(Lookup("a")));
            TestActor.Tell(await context.AskDirectoryAsync(Lookup("b")));
        });
        var first = ExpectMsg<DirectoryProtocol.Lookup>();
        var gone = new DirectoryProtocol.Gone(first.Directory, first.Op);
        worker.Tell(gone);
        worker.Tell(new DirectoryProtocol.Unborn(first.Directory, first.Op));
        ExpectMsg(gone);
        var second = ExpectMsg<DirectoryProtocol.Lookup>();
        AdvanceAndExpect(worker, TimeSpan.Zero);
        worker.Tell(new DirectoryProtocol.Gone(second.Directory, second.Op));
        ExpectMsg<DirectoryProtocol.Gone>();
        ExpectMsg<Done>();
    }

    [Fact]
    public void An_operation_continues_without_a_response_when_its_query_times_out()
    {
        var worker = Worker(async context =>
        {
            var reply = await context.AskDirectoryAsync(Lookup("a"), Reference.PathPatience);
            TestActor.Tell(reply is null ? "no answer" : "an answer");
            await context.AskDirectoryAsync(Lookup("b"));
        });
        var asked = ExpectMsg<DirectoryProtocol.Lookup>();
        AdvanceAndExpect(worker, TimeSpan.Zero); // the worker starts its timer after sending
        AdvanceAndExpect(worker, Reference.PathPatience - TimeSpan.FromMilliseconds(1));
        Time.Advance(TimeSpan.FromMilliseconds(1));
        ExpectMsg("no answer");
        ExpectMsg<DirectoryProtocol.Lookup>();
        worker.Tell(new DirectoryProtocol.Gone(asked.Directory, asked.Op));
        AdvanceAndExpect(worker, TimeSpan.Zero);
    }

    [Fact]
    public void An_idle_worker_takes_the_next_request_and_ignores_late_responses_to_the_previous_one()
    {
        var worker = Worker(context => context.AskDirectoryAsync(Lookup("a")));
        var first = ExpectMsg<DirectoryProtocol.Lookup>();
        worker.Tell(new DirectoryProtocol.Gone(first.Directory, first.Op));
        ExpectMsg<Done>();

        var next = Request(
            TestActor,
            _ => null,
            (head, who, facts) => new TestOperation(head, who, facts, context => context.AskDirectoryAsync(Lookup("b")))
        );
        worker.Tell(next);
        var second = ExpectMsg<DirectoryProtocol.Lookup>();
        worker.Tell(new DirectoryProtocol.Gone(first.Directory, first.Op));
        AdvanceAndExpect(worker, TimeSpan.Zero);
        worker.Tell(new DirectoryProtocol.Gone(second.Directory, second.Op));
        Assert.Equal(next.Op, ExpectMsg<Done>().Op);
    }

    /// <param name="repeats">
    /// The retries of the first request. With none, its timer fires too early for the next request; otherwise too late.
    /// </param>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void The_next_request_of_a_worker_is_retried_on_its_own_schedule(int repeats)
    {
        var moment = TimeSpan.FromMilliseconds(100);
        var worker = Worker(context => context.AskDirectoryAsync(Lookup("a")));
        var first = ExpectMsg<DirectoryProtocol.Lookup>();
        for (var i = 0; i < repeats; i++)
            AdvanceAndExpect(worker, Reference.RetryInterval, first);
        AdvanceAndExpect(worker, moment);
        worker.Tell(new DirectoryProtocol.Gone(first.Directory, first.Op));
        ExpectMsg<Done>();

        worker.Tell(
            Request(TestActor, _ => null, (head, who, facts) => new StatOperation(new Stat(head, "/b"), who, facts))
        );
        var second = ExpectMsg<DirectoryProtocol.Lookup>();
        AdvanceAndExpect(worker, Reference.RetryInterval - moment);
        AdvanceAndExpect(worker, moment, second);
    }

    [Fact]
    public void A_request_ends_with_Unknown_at_its_deadline()
    {
        var moment = TimeSpan.FromMilliseconds(100);
        var worker = Worker(context => context.AskDirectoryAsync(Lookup("a")));
        var asked = ExpectMsg<DirectoryProtocol.Lookup>();
        AdvanceAndExpect(worker, Reference.RequestDeadline - moment, asked);
        Time.Advance(moment);
        ExpectMsg<Unknown>();
    }

    [Fact]
    public void Progress_restarts_the_deadline()
    {
        var moment = TimeSpan.FromMilliseconds(100);
        var worker = Worker(async context =>
        {
            await context.AskDirectoryAsync(Lookup("a"));
            context.NoteProgress();
            await context.AskDirectoryAsync(Lookup("b"));
        });
        var first = ExpectMsg<DirectoryProtocol.Lookup>();
        AdvanceAndExpect(worker, Reference.RequestDeadline - moment, first);
        worker.Tell(new DirectoryProtocol.Gone(first.Directory, first.Op));
        var second = ExpectMsg<DirectoryProtocol.Lookup>();
        AdvanceAndExpect(worker, Reference.RequestDeadline - moment, second);
        Time.Advance(moment);
        ExpectMsg<Unknown>();
    }

    /// <summary>A late response without an operation id could be mistaken for the next request's.</summary>
    [Fact]
    public void A_worker_that_may_still_receive_uncorrelated_responses_is_not_reused()
    {
        var worker = Worker(context => context.AskMasterAsync(new MasterProtocol.ClearLog()));
        ExpectMsg<MasterProtocol.ClearLog>();
        Watch(worker);
        worker.Tell(new MasterProtocol.Done());
        ExpectMsg<Done>();
        ExpectTerminated(worker);
    }

    private static DirectoryProtocol.Lookup Lookup(string name) => new(DirectoryId.Root, Ops.Next(), name, null);

    /// <summary>
    /// Advances the clock, waits until the worker is idle, and checks that it sent exactly <c>says</c>.
    /// </summary>
    private void AdvanceAndExpect(IActorRef worker, TimeSpan time, params object[] says)
    {
        Time.Advance(time);
        foreach (var one in says)
            ExpectMsg(one);
        worker.Tell(new Identify(1));
        ExpectMsg<ActorIdentity>();
    }

    private sealed class SchedulerClock(IScheduler scheduler) : IClock
    {
        public Instant Now => Instant.From(scheduler.Now);
    }

    private sealed class TestOperation(
        Head head,
        VirtualIdentity who,
        OperationFacts facts,
        Func<IOperationContext, Task> run
    ) : Operation(head, who, facts)
    {
        protected override async Task<IFinal> RunAsync()
        {
            await run(Context);
            return new Done(Op);
        }
    }

    private IActorRef Worker(Func<IOperationContext, Task> run) =>
        Worker(TestActor, _ => null, (head, who, facts) => new TestOperation(head, who, facts, run));

    private IActorRef Worker(IActorRef? client = null, Func<Errno, AccessRedirect?>? elsewhere = null) =>
        Worker(client, elsewhere, (head, who, facts) =>
            Routes.FindOperation(new List(head, "/", "", true), who, facts)!
        );

    private IActorRef Worker(
        IActorRef? client,
        Func<Errno, AccessRedirect?>? elsewhere,
        Func<Head, VirtualIdentity, OperationFacts, Operation> make
    )
    {
        var parts = new GatewayParts(TestActor, TestActor, TestActor, TestActor, Reference, SystemClock.Instance, () =>
            new CapabilityKey(1, [.. new byte[32]])
        )
        {
            SteadyClock = new SchedulerClock(Time),
        };
        var worker = Sys.ActorOf(RequestWorker.Props(parts));
        worker.Tell(Request(client, elsewhere, make));
        return worker;
    }

    private static GatewaySignals.Run Request(
        IActorRef? client,
        Func<Errno, AccessRedirect?>? elsewhere,
        Func<Head, VirtualIdentity, OperationFacts, Operation> make
    )
    {
        var head = new Head(Ops.Next(), 0, new Claim(0, 0, "root", "here", "test"));
        var who = new VirtualIdentity(Caller.Root, "root", "here", Proof.ClusterKey);
        var facts = new OperationFacts(
            Reference,
            new PathCache(TimeSpan.Zero, TimeSpan.Zero, 1),
            () => ViewState.Empty,
            SystemClock.Instance,
            Ops.Next,
            _ => "",
            1
        )
        {
            Elsewhere = elsewhere ?? (_ => null),
        };
        return new GatewaySignals.Run(make(head, who, facts), head.Op, "List", client ?? ActorRefs.Nobody, facts);
    }
}
