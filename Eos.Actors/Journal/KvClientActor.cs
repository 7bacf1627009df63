using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using static Eos.Journal.KvDoorProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// Sends a node's requests to the metadata store: to the local member if it is the leader, otherwise to the leader's
/// endpoint. Requests are batched and pipelined. A request that is rejected, lost or has an unknown outcome is resent,
/// and an entry keeps its sequence number.
/// </summary>
internal sealed partial class KvClientActor : UntypedActor, IWithTimers
{
    private readonly Guid _session = OpSource.Fresh().Next().Client;
    private readonly IClock _clock;
    private readonly KvClientSettings _settings;
    private readonly CallWindow _entries = new();
    private readonly Dictionary<ulong, KvCall> _queries = [];
    private readonly Queue<KvCall> _waiting = new();

    /// <summary>The refs of endpoints that have replied. An actor selection costs several times as much.</summary>
    private readonly Dictionary<MemberId, IActorRef> _endpoints = [];
    private readonly Action<MemberId?>? _onLeaderChanged;
    private readonly GroupFigures _figures;
    private readonly CallTimer _timer;
    private MemberId? _reportedLeader;
    private readonly Inlet<(KvCall Call, MemberId By, KvFate Fate)> _outcomes;
    private LeaderRoute _route = LeaderRoute.None;
    private (MemberId Id, IActorRef Member)? _localMember;
    private readonly List<KvCall> _fresh = [];
    private ulong _lastQueryNumber;
    private bool _isFlushing;
    private bool _isDue;

    /// <param name="leads">Called whenever the presumed leader changes.</param>
    public KvClientActor(
        KvClientSettings settings,
        IClock clock,
        Func<Serve?> served,
        GroupFigures figures,
        Action<MemberId?>? leads = null
    )
    {
        _settings = settings;
        _clock = clock;
        _figures = figures;
        _onLeaderChanged = leads;
        _outcomes = new(Self, OutcomesReady.Instance);
        _timer = new CallTimer(settings.Tick, delay => Timers.StartSingleTimer(nameof(Tick), Tick.Instance, delay));
        if (served() is { } group)
            SetMembers(group);
    }

    /// <summary>Sets the members of the Raft group, including the local member if there is one.</summary>
    public sealed record Serve(MemberId? Own, IActorRef? Member, ImmutableArray<MemberId> Members);

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="served">
    /// Returns the last known members, for use after a restart, or null if there are none yet.
    /// </param>
    public static Props Props(
        KvClientSettings settings,
        IClock clock,
        Func<Serve?> served,
        GroupFigures? figures = null,
        Action<MemberId?>? leads = null
    ) =>
        Akka.Actor.Props.Create(() => new KvClientActor(settings, clock, served, figures ?? new GroupFigures(), leads));

    private TimeSpan Now => _clock.Now - Instant.Epoch;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case KvCall call:
                StartCall(call);
                break;
            case Flush:
                Send();
                break;
            case OutcomesReady:
                HandleLocalOutcomes();
                break;
            case Answers m:
                HandleAnswers(m);
                break;
            case Tick:
                CheckTimeouts();
                break;
            case Terminated:
                HandleLocalMemberStopped();
                break;
            case RaftNodeProtocol.LeadershipChanged m:
                HandleLeaderChange(m);
                break;
            case Serve m:
                SetMembers(m);
                break;
            default:
                Unhandled(message);
                break;
        }
        if (_route.Leader == _reportedLeader)
            return;
        _reportedLeader = _route.Leader;
        _onLeaderChanged?.Invoke(_reportedLeader);
    }

    /// <summary>Completes all outstanding calls as Unknown, since their outcome can no longer be found.</summary>
    protected override void PostStop()
    {
        foreach (var call in PendingCalls().Concat(_waiting))
        {
            call.Answer(KvClient.ClientStopped);
            RecordDuration(call);
        }
    }

    private void StartCall(KvCall call)
    {
        if (call.Entry is { } entry && KvLimits.Refusal(entry) is { } refused)
        {
            call.Answer(refused);
            return;
        }
        var now = Now;
        call.Due = now;
        call.StartedAt = now;
        _figures.Began();
        if (call.Timeout is { } within)
            call.Deadline = now + within;
        _timer.FireBy(call.Deadline, now);
        if (call.Query is null)
            _waiting.Enqueue(call);
        else
        {
            call.Number = ++_lastQueryNumber;
            _queries.Add(call.Number, call);
            _fresh.Add(call);
        }
        FlushSoon();
    }

    /// <summary>Schedules a flush. Calls that arrive before the flush message are sent as one batch.</summary>
    private void FlushSoon()
    {
        if (_isFlushing)
            return;
        _isFlushing = true;
        Self.Tell(Flush.Instance);
    }

    private void Send()
    {
        _isFlushing = false;
        while (_entries.HasCapacity && _waiting.TryDequeue(out var call))
        {
            _entries.Add(call);
            _fresh.Add(call);
        }
        var now = Now;
        if (_route.Target is not { } target)
        {
            if (!_entries.IsEmpty || _queries.Count > 0)
                _timer.FireBy(now, now);
            _fresh.Clear();
            return;
        }
        List<KvCall> due = _isDue ? [.. PendingCalls().Where(c => c.Due <= now && !c.IsAnswered)] : [.. _fresh];
        _fresh.Clear();
        _isDue = false;
        if (due.Count == 0)
            return;
        foreach (var call in due)
        {
            call.Attempts = call.Attempts + 1;
            call.SentTo = target;
        }
        if (_localMember is { } own && own.Id == target)
            SendLocal(own.Member, target, due);
        else
            SendRemote(target, due, now);
        _timer.FireBy(due.Min(call => call.Due), now);
    }

    private IEnumerable<KvCall> PendingCalls() => _entries.Unanswered().Concat(_queries.Values);

    /// <summary>Sends calls to the local member. It always replies, so the calls need no retry timer.</summary>
    private void SendLocal(IActorRef member, MemberId target, List<KvCall> due)
    {
        foreach (var call in due)
            call.Due = TimeSpan.MaxValue;
        ImmutableArray<ISubmission> entries =
        [
            .. due.Where(c => c.Entry is not null)
                .Select(c => new KvSubmission(OnceOf(c), fate => AnswerCall(c, target, fate))),
        ];
        ImmutableArray<IReading> questions =
        [
            .. due.Where(c => c.Query is not null)
                .Select(c => new KvReading(c.Query!, fate => AnswerCall(c, target, fate))),
        ];
        if (!entries.IsEmpty)
            member.Tell(new RaftNodeProtocol.Submit(entries));
        if (!questions.IsEmpty)
            member.Tell(new RaftNodeProtocol.Ask(questions));
    }

    /// <summary>Completes a call directly on the member's thread, so that the caller does not wait.</summary>
    private void AnswerCall(KvCall call, MemberId by, KvFate fate)
    {
        if (fate.Kind == KvFateKind.Done)
            call.Answer(fate.Outcome is KvProtocol.Outcome outcome ? outcome.Answer : (IAnswer)fate.Outcome!);
        _outcomes.Put((call, by, fate));
    }

    private void SendRemote(MemberId target, List<KvCall> due, TimeSpan now)
    {
        ICanTell endpoint = _endpoints.TryGetValue(target, out var known)
            ? known
            : Context.ActorSelection(KvEndpointActor.PathAt(Context.System, target));
        var entries = ImmutableArray.CreateBuilder<Item>();
        var questions = ImmutableArray.CreateBuilder<Item>();
        var size = 0L;
        foreach (var call in due)
        {
            if (call.Bytes.IsEmpty)
                call.Bytes = call.Query is { } question ? KvWire.Encode(question) : KvWire.Encode(OnceOf(call));
            call.Due = now + _settings.PatienceAt(call.Attempts);
            if (size > 0 && size + call.Bytes.Length > _settings.BatchBytes)
                Post();
            (call.Query is null ? entries : questions).Add(new Item(call.Number, call.Bytes));
            size += call.Bytes.Length;
        }
        Post();

        void Post()
        {
            endpoint.Tell(new Requests(entries.DrainToImmutable(), questions.DrainToImmutable()), Self);
            size = 0;
        }
    }

    private Once OnceOf(KvCall call) => new(new OpId(_session, call.Number), _entries.Floor, call.Entry!);

    private void HandleLocalOutcomes()
    {
        foreach (var (call, by, fate) in _outcomes.Take())
        {
            if (fate.Kind == KvFateKind.Done)
                End(call);
            else
                ScheduleRetry(call, by, fate.Kind == KvFateKind.Refused, fate.Leader);
            if (fate.Kind == KvFateKind.Done)
                _route = _route.OnResponse(by);
        }
        if (_waiting.Count > 0)
            FlushSoon();
    }

    private void HandleAnswers(Answers answers)
    {
        var by = new MemberId($"{Sender.Path.Address.Host}:{Sender.Path.Address.Port}");
        _endpoints[by] = Sender;
        foreach (var fate in answers.Entries)
            HandleRemoteOutcome(_entries.Find(fate.Number), by, fate);
        foreach (var fate in answers.Questions)
            HandleRemoteOutcome(_queries.GetValueOrDefault(fate.Number), by, fate);
        if (_waiting.Count > 0)
            FlushSoon();
    }

    private void HandleRemoteOutcome(KvCall? call, MemberId by, Fate fate)
    {
        if (call is null)
            return;
        if (fate.Kind != FateKind.Done)
        {
            ScheduleRetry(
                call,
                by,
                fate.Kind == FateKind.Refused,
                fate.Leader.Length == 0 ? null : new MemberId(fate.Leader)
            );
            return;
        }
        call.Answer(KvWire.DecodeAnswer(fate.Answer));
        End(call);
        _route = _route.OnResponse(by);
    }

    /// <summary>Schedules a retry, which is immediate if the next member to try is known.</summary>
    private void ScheduleRetry(KvCall call, MemberId by, bool isRefused, MemberId? leader)
    {
        var atOnce = false;
        if (isRefused)
            (_route, atOnce) = _route.OnRejected(by, leader);
        call.SentTo = null;
        call.Due = atOnce ? TimeSpan.Zero : Now + _settings.Pause;
        _timer.FireBy(call.Due, Now);
        if (!atOnce)
            return;
        _isDue = true;
        FlushSoon();
    }

    /// <summary>Records a call's duration once, even if duplicate responses arrive.</summary>
    private void RecordDuration(KvCall call)
    {
        if (call.StartedAt is not { } begun)
            return;
        call.StartedAt = null;
        var now = Now;
        _figures.Ended(now - begun, now);
    }

    private void End(KvCall call)
    {
        RecordDuration(call);
        if (call.Query is null)
            _entries.Remove(call.Number);
        else
            _queries.Remove(call.Number);
    }

    /// <summary>
    /// Times out expired calls and resends those that are due. A remote member that has not responded in time is
    /// suspected to have failed.
    /// </summary>
    private void CheckTimeouts()
    {
        var now = Now;
        foreach (var call in PendingCalls().Where(c => c.Deadline <= now).ToList())
        {
            call.Answer(new KvClient.Unknown("the metadata store did not respond in time"));
            End(call);
        }
        for (var left = _waiting.Count; left > 0; left--)
        {
            var call = _waiting.Dequeue();
            if (call.Deadline > now)
                _waiting.Enqueue(call);
            else
            {
                call.Answer(new Refused(Errno.TryAgain, "the metadata store did not respond in time"));
                RecordDuration(call);
            }
        }
        if (
            _route.Target is { } target
            && target != _localMember?.Id
            && PendingCalls().Any(c => c.SentTo == target && c.Due > TimeSpan.Zero && c.Due <= now)
        )
        {
            _endpoints.Remove(target);
            _route = _route.OnTimeout(target);
        }
        _isDue = true;
        Send();
        _timer.Restart(PendingCalls(), _waiting, now);
    }

    private sealed class Flush
    {
        public static readonly Flush Instance = new();
    }

    private sealed class Tick
    {
        public static readonly Tick Instance = new();
    }

    /// <summary>Notifies the actor that request outcomes are queued.</summary>
    private sealed class OutcomesReady
    {
        public static readonly OutcomesReady Instance = new();
    }
}
