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

    private sealed record Beat;

    private sealed record Greet;

    /// <summary>The coordinated shutdown phase in which members stop, after everything that uses them.</summary>
    private const string EndPhase = "qdb-member-end";

    private readonly RaftNodeParts _parts;
    private readonly RaftNodeFiles _files;
    private readonly EffectRunner _runner;
    private readonly TickSchedule _ticks;
    private readonly PeerTable _peers;
    private readonly MemberTraces _traces;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HashSet<IActorRef> _followers = [];
    private readonly Action<Exception> _stopped;
    private List<Func<Instant, IInput>> _came = [];
    private List<Func<Instant, IInput>> _next = [];
    private LeadershipChanged _leadership;
    private (RoleKind, Term, MemberId?) _role;
    private Instant _changed;
    private DigestWatch _digests = DigestWatch.Empty;
    private LogIndex _digestTold;
    private bool _flushing;
    private bool _closed;

    /// <param name="stopped">Called with the reason if the member stops itself.</param>
    public RaftNodeActor(RaftNodeParts parts, RaftNodeFiles files, Action<Exception> stopped)
    {
        _parts = parts;
        _files = files;
        _stopped = stopped;
        _runner = new EffectRunner(files, Qdb.Limits, parts.Clock, Self, text =>
            _log.Info("{0}: {1}", parts.Self, text)
        );
        _ticks = new TickSchedule(State.Settings.Heartbeat);
        _traces = new MemberTraces(files.Log.Contents.Traces, files.Log.Trace);
        _peers = new PeerTable(Context, Mine, Validate, Heard, text => _log.Warning("{0}: {1}", parts.Self, text));
        _leadership = Leadership();
        _changed = _runner.Now;
        _digestTold = files.Start.AppliedUpTo;
        Running();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private QdbSettings Qdb => _parts.Settings.Qdb;

    private RaftState State => _runner.State;

    public static Props Props(RaftNodeParts parts, RaftNodeFiles files, Action<Exception> stopped) =>
        Akka.Actor.Props.Create(() => new RaftNodeActor(parts, files, stopped));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("greet", new Greet(), TimeSpan.Zero, Qdb.HandshakeInterval);
        _files.Upcalls.Attach(Self);
        _log.Info("{0}: {1}", _parts.Self, _files.Report.Opened);
        if (_files.Rebuild is { } rebuild)
            _log.Warning("{0}: the member rebuilds its state: {1}", _parts.Self, rebuild.Reason);
        Farewell();
    }

    /// <summary>
    /// Registers the shutdown tasks. A leader hands over after the node's last transfers, whose commits would otherwise
    /// wait for the handover, and before the directories stop. The member runs until the rest of the node has stopped.
    /// </summary>
    private void Farewell()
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
                    _log.Debug("{0}: {1}", _parts.Self, no.Why);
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
                Gather(now => new Received(now, from, m));
        });
        Receive<Beat>(_ =>
        {
            _ticks.TimerFired();
            FlushSoon();
        });
        Receive<Upcalls.Wake>(_ => Round());
        Receive<Flush>(_ => Round());
        Receive<Greet>(_ => GreetAll());
        Receive<Hello>(m =>
        {
            if (_peers.HandleHello(m, Sender, _runner.Now))
                FlushSoon();
        });
        Receive<DigestTold>(m =>
        {
            if (_peers.Sender(Sender, _runner.Now) is { } from)
                HearDigest(from, m);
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
        Always("");
    }

    private void Always(string stopped)
    {
        Receive<DescribeMember>(_ => Sender.Tell(Describe(stopped)));
        Receive<FollowLeadership>(_ =>
        {
            if (_followers.Add(Sender))
                Context.Watch(Sender);
            Sender.Tell(_leadership);
        });
        Receive<Terminated>(t => _followers.Remove(t.ActorRef));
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
        Always(why);
        ReceiveAny(_ => { });

        void No() => Sender.Tell(new NotDone(null, why, Unknown: false));
    }

    private void Request(Func<ulong, Func<Instant, IInput>> input, MemberRequests.Until until)
    {
        var tag = _runner.NextTag();
        _runner.Requests.Asked(tag, Sender, until);
        Gather(input(tag));
    }

    private void Gather(Func<Instant, IInput> input)
    {
        _came.Add(input);
        FlushSoon();
    }

    private void FlushSoon()
    {
        if (_flushing)
            return;
        _flushing = true;
        Self.Tell(Flush.Instance);
    }

    private void Round()
    {
        _flushing = false;
        if (_ticks.TryTick(_parts.Clock.Now))
            _came.Add(now => new Tick(now));
        (_came, _next) = (_next, _came);
        try
        {
            _runner.Round(_next);
            CompareDigests();
            if (_files.Report.Applied(State.AppliedUpTo, _runner.Now) is { } line)
                _log.Info("{0}: {1}", _parts.Self, line);
            if (State.Memberships[^1] is { } newest && newest.At <= State.Committed && newest.At > LogIndex.None)
                _traces.Keep(newest.Membership);
        }
        catch (Exception e)
        {
            Stop(e);
            return;
        }
        finally
        {
            _next.Clear();
        }
        if (_closed)
            return;
        _runner.Requests.Look(State);
        _runner.Outbox.Post(Post);
        if (_ticks.NextTimer(State, _runner.HasDeferredWork, _runner.Now) is { } delay)
            Timers.StartSingleTimer(nameof(Beat), new Beat(), delay);
        TellLeadership();
    }

    private void Stop(Exception why)
    {
        if (_closed)
            return;
        _log.Error(why, "{0}: the member is stopping: {1}", _parts.Self, why.Message);
        _ = Close($"the member has stopped: {why.Message}");
        _stopped(why);
    }

    /// <summary>Fails all pending and future requests. The task completes when the files are closed.</summary>
    private Task<Done> Close(string why)
    {
        _closed = true;
        Timers.CancelAll();
        _runner.Close(why);
        Become(() => Stopped(why));
        TellLeadership();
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
        var now = _parts.Clock.Now;
        return new MemberStatus(
            new MemberIdentity(
                _parts.Self,
                Qdb.Group,
                Qdb.Cluster,
                _parts.Card.Endpoints,
                _parts.Card.Version,
                _parts.Settings.Timeouts
            ),
            new LeadershipStatus(
                s.Role,
                s.Term,
                _leadership.Leader,
                _leadership.Endpoints,
                _leadership.Serves,
                now - _changed
            ),
            MemberStatuses.Log(s, now),
            s.Membership,
            new MemberHealth(_runner.Trouble, stopped, (ulong)_runner.Proposals.Count, _peers.Strangers),
            MemberStatuses.Replicas(s, now, _peers.InfoOf),
            [.. s.Membership.Voters.Concat(s.Membership.Observers).Select(m => new MemberPlace(m, EndpointsOf(m)))]
        );
    }

    private MemberEndpoints EndpointsOf(MemberId member)
    {
        var info = member == _parts.Self ? _parts.Card : _peers.InfoOf(member);
        return info?.Endpoints ?? MemberEndpoints.None;
    }

    private LeadershipChanged Leadership()
    {
        if (_closed)
            return new LeadershipChanged(State.Term, null, MemberEndpoints.None, Serves: false);
        var endpoints = State.Leader is { } leader ? EndpointsOf(leader) : MemberEndpoints.None;
        return new LeadershipChanged(State.Term, State.Leader, endpoints, MemberStatuses.Serves(State));
    }

    private void TellLeadership()
    {
        if ((State.Role, State.Term, State.Leader) is var role && role != _role)
        {
            _role = role;
            _changed = _runner.Now;
            _log.Info(
                "{0}: {1} in term {2}, leader {3}",
                _parts.Self,
                State.Role,
                State.Term,
                State.Leader?.Value ?? "unknown"
            );
        }
        var now = Leadership();
        if (now == _leadership)
            return;
        if (now.Serves)
            _log.Info("{0}: serves as leader of term {1}", _parts.Self, State.Term);
        _leadership = now;
        foreach (var follower in _followers)
            follower.Tell(now);
    }
}
