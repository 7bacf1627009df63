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
    private readonly Dictionary<ulong, KvCall> _questions = [];
    private readonly Queue<KvCall> _waiting = new();

    /// <summary>The refs of endpoints that have replied. An actor selection costs several times as much.</summary>
    private readonly Dictionary<MemberId, IActorRef> _endpoints = [];
    private readonly Action<MemberId?>? _leads;
    private readonly GroupFigures _figures;
    private readonly CallTimer _timer;
    private MemberId? _told;
    private readonly Inlet<(KvCall Call, MemberId By, KvFate Fate)> _fates;
    private LeaderRoute _route = LeaderRoute.None;
    private (MemberId Id, IActorRef Member)? _own;
    private readonly List<KvCall> _fresh = [];
    private ulong _lastQuestion;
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
        _leads = leads;
        _fates = new(Self, Told.Instance);
        _timer = new CallTimer(settings.Tick, delay => Timers.StartSingleTimer(nameof(Tick), Tick.Instance, delay));
        if (served() is { } group)
            Know(group);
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
            case Told:
                HandleFates();
                break;
            case Answers m:
                HandleAnswers(m);
                break;
            case Tick:
                Look();
                break;
            case Terminated:
                Lose();
                break;
            case RaftNodeProtocol.LeadershipChanged m:
                Follow(m);
                break;
            case Serve m:
                Know(m);
                break;
            default:
                Unhandled(message);
                break;
        }
        if (_route.Leader == _told)
            return;
        _told = _route.Leader;
        _leads?.Invoke(_told);
    }

    /// <summary>Completes all outstanding calls as Unknown, since their outcome can no longer be found.</summary>
    protected override void PostStop()
    {
        foreach (var call in Open().Concat(_waiting))
        {
            call.Answer(KvClient.Ended);
            Count(call);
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
        call.Begun = now;
        _figures.Began();
        if (call.Within is { } within)
            call.Deadline = now + within;
        _timer.FireBy(call.Deadline, now);
        if (call.Question is null)
            _waiting.Enqueue(call);
        else
        {
            call.Number = ++_lastQuestion;
            _questions.Add(call.Number, call);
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
        while (_entries.HasRoom && _waiting.TryDequeue(out var call))
        {
            _entries.Add(call);
            _fresh.Add(call);
        }
        var now = Now;
        if (_route.Target is not { } target)
        {
            if (!_entries.IsEmpty || _questions.Count > 0)
                _timer.FireBy(now, now);
            _fresh.Clear();
            return;
        }
        List<KvCall> due = _isDue ? [.. Open().Where(c => c.Due <= now && !c.IsAnswered)] : [.. _fresh];
        _fresh.Clear();
        _isDue = false;
        if (due.Count == 0)
            return;
        foreach (var call in due)
        {
            call.Sendings = call.Sendings + 1;
            call.Asked = target;
        }
        if (_own is { } own && own.Id == target)
            SendWithin(own.Member, target, due);
        else
            SendAway(target, due, now);
        _timer.FireBy(due.Min(call => call.Due), now);
    }

    private IEnumerable<KvCall> Open() => _entries.Open().Concat(_questions.Values);

    /// <summary>Sends calls to the local member. It always replies, so the calls need no retry timer.</summary>
    private void SendWithin(IActorRef member, MemberId target, List<KvCall> due)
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
            .. due.Where(c => c.Question is not null)
                .Select(c => new KvReading(c.Question!, fate => AnswerCall(c, target, fate))),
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
        _fates.Put((call, by, fate));
    }

    private void SendAway(MemberId target, List<KvCall> due, TimeSpan now)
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
                call.Bytes = call.Question is { } question ? KvWire.Encode(question) : KvWire.Encode(OnceOf(call));
            call.Due = now + _settings.PatienceAt(call.Sendings);
            if (size > 0 && size + call.Bytes.Length > _settings.BatchBytes)
                Post();
            (call.Question is null ? entries : questions).Add(new Item(call.Number, call.Bytes));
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

    private void HandleFates()
    {
        foreach (var (call, by, fate) in _fates.Take())
        {
            if (fate.Kind == KvFateKind.Done)
                End(call);
            else
                Again(call, by, fate.Kind == KvFateKind.Refused, fate.Leader);
            if (fate.Kind == KvFateKind.Done)
                _route = _route.Answered(by);
        }
        if (_waiting.Count > 0)
            FlushSoon();
    }

    private void HandleAnswers(Answers answers)
    {
        var by = new MemberId($"{Sender.Path.Address.Host}:{Sender.Path.Address.Port}");
        _endpoints[by] = Sender;
        foreach (var fate in answers.Entries)
            HandleFate(_entries.Find(fate.Number), by, fate);
        foreach (var fate in answers.Questions)
            HandleFate(_questions.GetValueOrDefault(fate.Number), by, fate);
        if (_waiting.Count > 0)
            FlushSoon();
    }

    private void HandleFate(KvCall? call, MemberId by, Fate fate)
    {
        if (call is null)
            return;
        if (fate.Kind != FateKind.Done)
        {
            Again(call, by, fate.Kind == FateKind.Refused, fate.Leader.Length == 0 ? null : new MemberId(fate.Leader));
            return;
        }
        call.Answer(KvWire.DecodeAnswer(fate.Answer));
        End(call);
        _route = _route.Answered(by);
    }

    /// <summary>Schedules a retry, which is immediate if the next member to try is known.</summary>
    private void Again(KvCall call, MemberId by, bool isRefused, MemberId? leader)
    {
        var atOnce = false;
        if (isRefused)
            (_route, atOnce) = _route.Refused(by, leader);
        call.Asked = null;
        call.Due = atOnce ? TimeSpan.Zero : Now + _settings.Pause;
        _timer.FireBy(call.Due, Now);
        if (!atOnce)
            return;
        _isDue = true;
        FlushSoon();
    }

    /// <summary>Records a call's duration once, even if duplicate responses arrive.</summary>
    private void Count(KvCall call)
    {
        if (call.Begun is not { } begun)
            return;
        call.Begun = null;
        var now = Now;
        _figures.Ended(now - begun, now);
    }

    private void End(KvCall call)
    {
        Count(call);
        if (call.Question is null)
            _entries.Remove(call.Number);
        else
            _questions.Remove(call.Number);
    }

    /// <summary>
    /// Times out expired calls and resends those that are due. A remote member that has not responded in time is
    /// suspected to have failed.
    /// </summary>
    private void Look()
    {
        var now = Now;
        foreach (var call in Open().Where(c => c.Deadline <= now).ToList())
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
                Count(call);
            }
        }
        if (
            _route.Target is { } target
            && target != _own?.Id
            && Open().Any(c => c.Asked == target && c.Due > TimeSpan.Zero && c.Due <= now)
        )
        {
            _endpoints.Remove(target);
            _route = _route.Silent(target);
        }
        _isDue = true;
        Send();
        _timer.Restart(Open(), _waiting, now);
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
    private sealed class Told
    {
        public static readonly Told Instance = new();
    }
}
