using Akka.Actor;
using Akka.Event;
using Eos.Kernel;
using static Eos.Raft.RaftNodeProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// The actor of a Raft member, at <c>/user/qdb/GROUP</c>. It processes its mailbox in rounds: the first message
/// enqueues a flush marker, and everything received before the marker becomes one log batch, one read request and one
/// message per peer. A failure in the Raft rules, the files or the state machine stops the member permanently; it then
/// rejects all requests with the reason.
/// </summary>
internal sealed partial class RaftNodeActor : ReceiveActor, IWithTimers
{
    private sealed record Flush
    {
        public static readonly Flush Instance = new();
    }

    private sealed record TickTimer;

    private sealed record Greet;

    private const string EndPhase = "qdb-member-end"; // Members stop in this phase, after everything that uses them.

    private readonly RaftNodeParts _dependencies;
    private readonly RaftNodeFiles _files;
    private readonly EffectRunner _runner;
    private readonly TickSchedule _ticks;
    private readonly PeerTable _peers;
    private readonly MemberTraces _traces;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HashSet<IActorRef> _leadershipSubscribers = [];
    private readonly Action<Exception> _stopped;
    private List<Func<Instant, IInput>> _inputs = [];
    private List<Func<Instant, IInput>> _roundInputs = [];
    private LeadershipChanged _leadership;
    private (RoleKind, Term, MemberId?) _role;
    private Instant _roleChangedAt;
    private DigestWatch _digests = DigestWatch.Empty;
    private LogIndex _lastDigestIndex;
    private bool _flushing;
    private bool _closed;

    /// <param name="stopped">Called with the reason if the member stops itself.</param>
    public RaftNodeActor(RaftNodeParts parts, RaftNodeFiles files, Action<Exception> stopped)
    {
        _dependencies = parts;
        _files = files;
        _stopped = stopped;
        _runner = new EffectRunner(files, Qdb.Limits, parts.Clock, Self, text =>
            _log.Info("{0}: {1}", parts.Self, text)
        );
        _ticks = new TickSchedule(State.Settings.Heartbeat);
        _traces = new MemberTraces(files.Log.Contents.Traces, files.Log.Trace);
        _peers = new PeerTable(Context, CreateHello, Validate, OnHelloAccepted, text =>
            _log.Warning("{0}: {1}", parts.Self, text)
        );
        _leadership = Leadership();
        _roleChangedAt = _runner.Now;
        _lastDigestIndex = files.Start.AppliedUpTo;
        Running();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private QdbSettings Qdb => _dependencies.Settings.Qdb;

    private RaftState State => _runner.State;

    public static Props Props(RaftNodeParts parts, RaftNodeFiles files, Action<Exception> stopped) =>
        Akka.Actor.Props.Create(() => new RaftNodeActor(parts, files, stopped));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("greet", new Greet(), TimeSpan.Zero, Qdb.HandshakeInterval);
        _files.Upcalls.Attach(Self);
        _log.Info("{0}: {1}", _dependencies.Self, _files.Report.Opened);
        if (_files.Rebuild is { } rebuild)
            _log.Warning("{0}: the member rebuilds its state: {1}", _dependencies.Self, rebuild.Reason);
        RegisterShutdownTasks();
    }

    /// <summary>
    /// Registers the shutdown tasks. A leader hands over after the node's last transfers, whose commits would otherwise
    /// wait for the handover, and before the directories stop. The member runs until the rest of the node has stopped.
    /// </summary>
    private void RegisterShutdownTasks()
    {
        var self = Self;
        var timeout = Qdb.HandOverTimeout;
        var shutdown = CoordinatedShutdown.Get(Context.System);
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceStop, $"{Qdb.Group}: another leads", () =>
            Ask(new RaftNodeProtocol.Retire())
        );
        shutdown.AddTask(EndPhase, $"{Qdb.Group}: the member ends", () => Ask(new End()));

        async Task<Akka.Done> Ask(object message)
        {
            try
            {
                if (await self.Ask<object>(message, timeout).ConfigureAwait(false) is NotDone no)
                    _log.Debug("{0}: {1}", _dependencies.Self, no.Why);
            }
            catch (AskTimeoutException)
            {
                // The shutdown continues, and the member stops as if it had been killed.
            }
            return Akka.Done.Instance;
        }
    }

    protected override void PostStop()
    {
        if (_closed)
            return;
        _runner.Close("the member is shut down");
        _files.Dispose();
    }

    private void Running()
    {
        Receive<Submit>(m =>
        {
            foreach (var s in m.Submissions)
                _runner.Proposals.Add(s);
            FlushSoon();
        });
        Receive<RaftNodeProtocol.Ask>(m =>
        {
            _runner.Read(m.Readings);
            FlushSoon();
        });
        Receive<IPeerMessage>(m =>
        {
            if (_peers.Sender(Sender, _runner.Now) is { } from)
                AddInput(now => new Received(now, from, m));
        });
        Receive<TickTimer>(_ =>
        {
            _ticks.TimerFired();
            FlushSoon();
        });
        Receive<Upcalls.Wake>(_ => RunRound());
        Receive<Flush>(_ => RunRound());
        Receive<Greet>(_ => GreetAll());
        Receive<Hello>(m =>
        {
            if (_peers.HandleHello(m, Sender, _runner.Now))
                FlushSoon();
        });
        Receive<DigestTold>(m =>
        {
            if (_peers.Sender(Sender, _runner.Now) is { } from)
                HandleDigest(from, m);
        });
        Receive<ChangeMember>(m =>
            Request(tag => now => new ChangeMembership(now, tag, m.Change, m.Member), MemberRequests.Until.Committed)
        );
        Receive<HandOver>(m => Request(tag => now => new Transfer(now, tag, m.To), MemberRequests.Until.Taken));
        Receive<Coup>(_ => Request(tag => now => new AttemptCoup(now, tag), MemberRequests.Until.Taken));
        Receive<RaftNodeProtocol.Retire>(_ =>
            Request(tag => now => new RaftProtocol.Retire(now, tag), MemberRequests.Until.Succeeded)
        );
        Receive<End>(_ => Close("the member is shut down").PipeTo(Sender, Self));
        Receive<FetchEntries>(m =>
        {
            var asker = Sender;
            var self = Self;
            _files.Log.Read(m.From, m.MaxBytes, slice => asker.Tell(new Entries(slice.Previous, slice.Batches), self));
        });
        ReceiveStatusQueries("");
    }

    private void ReceiveStatusQueries(string stopped)
    {
        Receive<DescribeMember>(_ => Sender.Tell(Describe(stopped)));
        Receive<FollowLeadership>(_ =>
        {
            if (_leadershipSubscribers.Add(Sender))
                Context.Watch(Sender);
            Sender.Tell(_leadership);
        });
        Receive<Terminated>(t => _leadershipSubscribers.Remove(t.ActorRef));
    }

    /// <summary>The behavior of a stopped member, which rejects all requests except status queries.</summary>
    private void Stopped(string why)
    {
        Receive<Submit>(m =>
        {
            foreach (var s in m.Submissions)
                s.Refused(null, why);
        });
        Receive<RaftNodeProtocol.Ask>(m =>
        {
            foreach (var r in m.Readings)
                r.Refused(null, why);
        });
        Receive<ChangeMember>(_ => No());
        Receive<HandOver>(_ => No());
        Receive<Coup>(_ => No());
        Receive<RaftNodeProtocol.Retire>(_ => No());
        Receive<End>(_ => Sender.Tell(new Done()));
        Receive<FetchEntries>(_ => Sender.Tell(new Entries(LogPosition.Start, [])));
        ReceiveStatusQueries(why);
        ReceiveAny(_ => { });

        void No() => Sender.Tell(new NotDone(null, why, Unknown: false));
    }

    private void Request(Func<ulong, Func<Instant, IInput>> input, MemberRequests.Until until)
    {
        var tag = _runner.NextTag();
        _runner.Requests.Add(tag, Sender, until);
        AddInput(input(tag));
    }

    private void AddInput(Func<Instant, IInput> input)
    {
        _inputs.Add(input);
        FlushSoon();
    }

    private void FlushSoon()
    {
        if (_flushing)
            return;
        _flushing = true;
        Self.Tell(Flush.Instance);
    }

    private void RunRound()
    {
        _flushing = false;
        if (_ticks.TryTick(_dependencies.Clock.Now))
            _inputs.Add(now => new Tick(now));
        (_inputs, _roundInputs) = (_roundInputs, _inputs);
        try
        {
            _runner.Round(_roundInputs);
            CompareDigests();
            if (_files.Report.Applied(State.AppliedUpTo, _runner.Now) is { } line)
                _log.Info("{0}: {1}", _dependencies.Self, line);
            if (State.Memberships[^1] is { } newest && newest.At <= State.Committed && newest.At > LogIndex.None)
                _traces.RetainOnly(newest.Membership);
        }
        catch (Exception e)
        {
            Stop(e);
            return;
        }
        finally
        {
            _roundInputs.Clear();
        }
        if (_closed)
            return;
        _runner.Requests.CheckHandOver(State);
        _runner.Outbox.Post(Post);
        if (_ticks.NextTimer(State, _runner.HasDeferredWork, _runner.Now) is { } delay)
            Timers.StartSingleTimer(nameof(TickTimer), new TickTimer(), delay);
        PublishLeadership();
    }

    private void Stop(Exception why)
    {
        if (_closed)
            return;
        _log.Error(why, "{0}: the member is stopping: {1}", _dependencies.Self, why.Message);
        _ = Close($"the member has stopped: {ErrorText.Of(why)}");
        _stopped(why);
    }

    /// <summary>Fails all pending and future requests. The task completes when the files are closed.</summary>
    private Task<Done> Close(string why)
    {
        _closed = true;
        Timers.CancelAll();
        _runner.Close(why);
        Become(() => Stopped(why));
        PublishLeadership();
        return Task.Factory.StartNew(
            () =>
            {
                _files.Dispose();
                return new Done();
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    private MemberStatus Describe(string stopped)
    {
        var s = State;
        var now = _dependencies.Clock.Now;
        return new MemberStatus(
            new MemberIdentity(
                _dependencies.Self,
                Qdb.Group,
                Qdb.Cluster,
                _dependencies.Card.Endpoints,
                _dependencies.Card.Version,
                _dependencies.Settings.Timeouts
            ),
            new LeadershipStatus(
                s.Role,
                s.Term,
                _leadership.Leader,
                _leadership.Endpoints,
                _leadership.Serves,
                now - _roleChangedAt
            ),
            MemberStatuses.Log(s, now),
            s.Membership,
            new MemberHealth(_runner.Trouble, stopped, (ulong)_runner.Proposals.Count, _peers.IgnoredMessages),
            MemberStatuses.Replicas(s, now, _peers.InfoOf),
            [.. s.Membership.Voters.Concat(s.Membership.Observers).Select(m => new MemberPlace(m, EndpointsOf(m)))]
        );
    }

    private MemberEndpoints EndpointsOf(MemberId member)
    {
        var info = member == _dependencies.Self ? _dependencies.Card : _peers.InfoOf(member);
        return info?.Endpoints ?? MemberEndpoints.None;
    }

    private LeadershipChanged Leadership()
    {
        if (_closed)
            return new LeadershipChanged(State.Term, null, MemberEndpoints.None, Serves: false);
        var endpoints = State.Leader is { } leader ? EndpointsOf(leader) : MemberEndpoints.None;
        return new LeadershipChanged(State.Term, State.Leader, endpoints, MemberStatuses.Serves(State));
    }

    private void PublishLeadership()
    {
        if ((State.Role, State.Term, State.Leader) is var role && role != _role)
        {
            _role = role;
            _roleChangedAt = _runner.Now;
            _log.Info(
                "{0}: {1} in term {2}, leader {3}",
                _dependencies.Self,
                State.Role,
                State.Term,
                State.Leader?.Value ?? "unknown"
            );
        }
        var now = Leadership();
        if (now == _leadership)
            return;
        if (now.Serves)
            _log.Info("{0}: serves as leader of term {1}", _dependencies.Self, State.Term);
        _leadership = now;
        foreach (var follower in _leadershipSubscribers)
            follower.Tell(now);
    }
}
