using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit;

/// <summary>Tests what a client reports while no gateway responds.</summary>
public class SilenceTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_connection_problem_is_reported_within_two_seconds_and_only_once()
    {
        var clock = new StoppedClock();
        var questions = 0;
        var told = new List<string>();
        var watch = new LinkWatchdog(
            () => questions++,
            _ => ValueTask.FromResult<LinkProblem?>(new LinkProblem("nobody listens")),
            p => told.Add(p.Text),
            clock
        );
        for (var i = 0; i < 20; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            watch.Check();
        }
        Assert.Equal((1, "nobody listens"), (questions, Assert.Single(told)));

        for (var i = 0; i < 600; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            watch.Check();
        }
        await Task.Yield();
        Assert.Single(told);
    }

    [Fact]
    public void A_slow_gateway_that_answers_liveness_probes_is_not_reported_as_unresponsive()
    {
        var clock = new StoppedClock();
        LinkWatchdog watch = null!;
        watch = new LinkWatchdog(
            () => watch.RecordActivity(),
            _ => throw new InvalidOperationException("looked for a reason"),
            _ => { },
            clock
        );
        for (var i = 0; i < 600; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            watch.Check();
        }
    }

    [Fact]
    public async Task A_permanent_connection_error_fails_pending_and_later_requests()
    {
        await using var link = Link(new UnresponsiveTransport(new LinkProblem("h:1 refuses this key", IsFinal: true)));
        await using var client = new EosClient(link, Claim.Nobody);
        var first = await Assert.ThrowsAsync<EosException>(() => client.MakeDirectoryAsync("/a").WaitAsync(Limit));
        Assert.Equal((Errno.NoNetwork, "h:1 refuses this key"), (first.Why, first.Message));
        var second = await Assert.ThrowsAsync<EosException>(() => client.MakeDirectoryAsync("/b").WaitAsync(Limit));
        Assert.Equal(Errno.NoNetwork, second.Why);
    }

    [Fact]
    public async Task A_transient_connection_error_is_reported_while_the_request_keeps_waiting()
    {
        var told = new TaskCompletionSource<string>();
        var transport = new UnresponsiveTransport(new LinkProblem("h:1: Connection refused"));
        await using var link = Link(transport, told);
        await using var client = new EosClient(link, Claim.Nobody);
        var making = client.MakeDirectoryAsync("/a");
        Assert.Equal("h:1: Connection refused. Still trying.", await told.Task.WaitAsync(Limit));
        transport.Answers = true;
        await making.WaitAsync(Limit);
    }

    [Fact]
    public async Task A_stalled_caller_is_notified_and_waits_but_a_banned_caller_gets_an_error()
    {
        var told = new TaskCompletionSource<string>();
        var transport = new UnresponsiveTransport(null)
        {
            Answers = true,
            Stall = new Stalled(default, TimeSpan.FromMilliseconds(10), "writing is stalled by a rule"),
        };
        await using var link = Link(transport, told);
        await using var client = new EosClient(link, Claim.Nobody);
        await client.MakeDirectoryAsync("/a").WaitAsync(Limit);
        Assert.StartsWith("writing is stalled by a rule", await told.Task.WaitAsync(Limit), StringComparison.Ordinal);

        transport.Stall = new Stalled(default, TimeSpan.FromMinutes(5), "you are banned") { Why = Errno.NotPermitted };
        var refusal = await Assert.ThrowsAsync<EosException>(() => client.MakeDirectoryAsync("/b").WaitAsync(Limit));
        Assert.Equal((Errno.NotPermitted, "you are banned"), (refusal.Why, refusal.Message));
    }

    [Fact]
    public async Task A_timeout_without_any_reply_points_to_the_node_and_its_address()
    {
        await using var link = Link(new UnresponsiveTransport(null));
        await using var client = new EosClient(link, Claim.Nobody, TimeSpan.FromMilliseconds(10));

        var error = await Assert.ThrowsAsync<EosException>(() => client.MakeDirectoryAsync("/a").WaitAsync(Limit));

        Assert.Equal(Errno.NoNetwork, error.Why);
        Assert.Matches("^no gateway answered in time: check that the node is running", error.Message);
    }

    [Fact]
    public async Task A_timeout_of_a_reachable_gateway_names_an_unresponsive_mount_as_a_possible_cause()
    {
        var transport = new UnresponsiveTransport(null) { Answers = true };
        await using var link = Link(transport);
        await using var client = new EosClient(link, Claim.Nobody, TimeSpan.FromMilliseconds(10));
        await client.WithoutTimeout().MakeDirectoryAsync("/b").WaitAsync(Limit);
        transport.Answers = false;

        var error = await Assert.ThrowsAsync<EosException>(() => client.MakeDirectoryAsync("/a").WaitAsync(Limit));

        Assert.Equal(Errno.NoNetwork, error.Why);
        Assert.Matches("^no gateway answered in time: .* unresponsive mount", error.Message);
    }

    private static GatewayLink Link(IGatewayTransport transport, TaskCompletionSource<string>? told = null) =>
        new(transport, ClientSettings.From(new Settings(Settings.Reference, "eos.client")))
        {
            Notices = text => told?.TrySetResult(text),
        };

    /// <summary>A transport that does not reply until <c>Answers</c> is set, and diagnoses the given problem.</summary>
    private sealed class UnresponsiveTransport(LinkProblem? problem) : IGatewayTransport
    {
        private ITransportListener _user = null!;

        public bool Answers { get; set; }

        /// <summary>A stall notice that is sent once, before the response.</summary>
        public Stalled? Stall { get; set; }

        public void Start(ITransportListener user) => _user = user;

        public void Send(object message)
        {
            if (!Answers || message is not IRequest request)
                return;
            IReply reply = Stall is { } stall ? stall with { Op = request.Head.Op } : new Done(request.Head.Op);
            Stall = null;
            ThreadPool.QueueUserWorkItem(_ => _user.HandleReply(reply));
        }

        public ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) => ValueTask.FromResult(problem);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
