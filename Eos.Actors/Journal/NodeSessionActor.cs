using Akka.Actor;
using Akka.Event;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// Acquires and renews the node's session. A grant is timed from when its request was sent, on a clock that runs during
/// suspend, minus the allowed clock drift, so the session never expires elsewhere before it does on this node.
/// </summary>
internal sealed class NodeSessionActor : UntypedActor, IWithTimers
{
    /// <summary>The timeout of a renewal, in session durations. A late response still resumes a session.</summary>
    private const int RenewalTimeoutFactor = 4;

    private readonly NodeSession _session;
    private readonly LateRenewals _late;
    private readonly KvClient _client;
    private readonly SessionSettings _settings;
    private readonly IClock _clock;
    private ulong _token;
    private bool _isLost;

    public NodeSessionActor(NodeSession session, KvClient client, SessionSettings settings, IClock clock)
    {
        _session = session;
        _client = client;
        _settings = settings;
        _clock = clock;
        _late = new LateRenewals(settings.Believed);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeSession session, KvClient client, SessionSettings settings, IClock clock) =>
        Akka.Actor.Props.Create(() => new NodeSessionActor(session, client, settings, clock));

    protected override void PreStart()
    {
        Acquire();
        Timers.StartPeriodicTimer(nameof(Renew), Renew.Instance, _settings.Renewal);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Renew when _token != 0 && !_isLost:
                RenewSession();
                break;
            case Renew:
                break;
            case Answered m:
                HandleAnswered(m);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Acquire() => Ask(new AcquireLease(_session.LeaseName, _session.Holder, _settings.Duration), null);

    private void RenewSession()
    {
        if (!_session.Holds)
            _session.Silence += _settings.Renewal;
        Ask(new RenewLease(_session.LeaseName, _token, _settings.Duration), _settings.Duration * RenewalTimeoutFactor);
    }

    private void Ask(Kv.KvProtocol.IEntry entry, TimeSpan? within)
    {
        var self = Self;
        var sent = _clock.Now;
        _client.Do(entry, within, answer => self.Tell(new Answered(sent, answer), ActorRefs.NoSender));
    }

    private void HandleAnswered(Answered m)
    {
        if (_isLost)
            return;
        switch (m.Answer)
        {
            case LeaseGranted when _token == 0 && _clock.Now - m.SentAt >= _settings.Believed:
                // The lease may have expired already if the leader had a backlog to apply. Nothing depends on it yet.
                Acquire();
                break;
            case LeaseGranted granted:
                var isFirst = _token == 0;
                _token = granted.Token;
                Extend(m);
                if (!isFirst)
                    break;
                Context.GetLogger().Info("session of {0} started with token {1}", _session.Holder, _token);
                _session.Begin(_token);
                break;
            case Refused refused:
                Lose(refused.Text);
                break;
            case LeaseHeld held:
                Lose($"the lease is held by {held.Holder}");
                break;
            case KvClient.Unknown:
                // There is no leader at the moment. The session may outlast that, as the next renewal will show.
                break;
            default:
                throw new InvalidOperationException(
                    $"unexpected response {m.Answer.GetType().Name} to a lease request"
                );
        }
    }

    private void Extend(Answered grant)
    {
        var isLate = _late.Record(grant.SentAt, _clock.Now);
        _session.IsStarved = _late.IsStarved;
        _session.Silence = TimeSpan.Zero;
        _session.ExtendUntil(grant.SentAt + _settings.Believed);
        if (isLate)
            LogStarvation("the session was renewed late");
    }

    private void LogStarvation(string symptom) =>
        Context
            .GetLogger()
            .Warning(
                "{0}. If that recurs without a pause or an outage, this node or the metadata leader is starved of "
                    + "CPU. {1}",
                symptom,
                LateRenewals.Remedy
            );

    private void Lose(string why)
    {
        _isLost = true;
        _session.Lose();
        Context.GetLogger().Warning("session of {0} is lost: {1}", _session.Holder, why);
        LogStarvation("the session was not renewed in time");
        Context.System.EventStream.Publish(new NodeSessionLost(_session.Holder, why));
    }

    private sealed record Answered(Instant SentAt, IAnswer Answer) : INoSerializationVerificationNeeded;

    private sealed class Renew
    {
        public static readonly Renew Instance = new();
    }
}
