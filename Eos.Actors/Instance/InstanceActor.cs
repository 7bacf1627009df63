using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;
using Eos.Kernel;
using static Eos.Instance.InstanceProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Instance;

/// <summary>
/// Tracks the instance configuration and applies changes one at a time: it reads the latest version, evaluates the
/// change, and writes conditionally, retrying on a conflict. Path: <c>/user/instance</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InstanceActor : ReceiveActor, IWithTimers
{
    private readonly IInstanceBook _store;
    private readonly InstanceSettings _settings;
    private readonly IClock _clock;
    private readonly IActorRef _mediator;
    private readonly Dictionary<IActorRef, InstanceProtocol.Subscribe> _subscribers = [];
    private readonly Queue<(Change Change, IActorRef Asker)> _waiting = new();
    private (Change Change, IActorRef Asker)? _current;

    /// <summary>The edits that the current change has last tried to write, or null if it has not.</summary>
    private ImmutableArray<RowEdit>? _edits;
    private IActorRef? _barrier;
    private InstanceState? _state;
    private bool _isPolling;
    private bool _isPollRequested;

    /// <param name="mediator">The publish/subscribe mediator, or Nobody if there are no other nodes.</param>
    public InstanceActor(IInstanceBook book, InstanceSettings settings, IClock clock, IActorRef mediator)
    {
        _store = book;
        _settings = settings;
        _clock = clock;
        _mediator = mediator;
        Receive<InstanceProtocol.Subscribe>(subscription =>
        {
            if (_subscribers.TryAdd(Sender, subscription))
                Context.Watch(Sender);
            if (_state is not null)
                Sender.Tell(new Published(_state));
        });
        Receive<HoldAcknowledgements>(_ => _barrier = Sender);
        Receive<Terminated>(gone => _subscribers.Remove(gone.ActorRef));
        Receive<Poll>(_ => StartPoll());
        Receive<Wake>(wake =>
        {
            if (_state is null || wake.Version > _state.Version)
                StartPoll();
        });
        Receive<Polled>(x =>
        {
            _isPolling = false;
            UpdateState(x.Answer);
            if (!_isPollRequested)
                return;
            _isPollRequested = false;
            StartPoll();
        });
        Receive<Change>(change =>
        {
            _waiting.Enqueue((change, Sender));
            StartNextChange();
        });
        Receive<Read>(x => EvaluateChange(x.Answer));
        Receive<Written>(x => HandleWriteResult(x.Answer));
        Receive<ReadRows>(x =>
            _store
                .ReadAsync(
                    new ReadConfiguration(x.Prefix, x.Known?.Version) { AcceptsChanges = x.Known is not null },
                    _settings.ChangeTimeout
                )
                .PipeTo(Sender, success: answer =>
                    answer is ConfigurationRead read
                        ? (IReply)new Rows(read.Values ?? read.ApplyTo(x.Known!.Values)) { Version = read.Version }
                        : new NotKnown("the metadata store does not respond")
                )
        );
        Receive<WriteRows>(x =>
            _store
                .WriteAsync(new SetConfiguration(null, x.Rows, null), _settings.ChangeTimeout)
                .PipeTo(Sender, success: answer =>
                    answer is ConfigurationSet
                        ? (IReply)new RowWritten()
                        : new NotKnown("the metadata store does not respond")
                )
        );
        Receive<SubscribeAck>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IInstanceBook book, InstanceSettings settings, IClock clock, IActorRef mediator) =>
        Akka.Actor.Props.Create(() => new InstanceActor(book, settings, clock, mediator));

    protected override void PreStart()
    {
        _mediator.Tell(new Akka.Cluster.Tools.PublishSubscribe.Subscribe(Topic, Self));
        Timers.StartPeriodicTimer("poll", new Poll(), _settings.PollInterval);
        StartPoll();
    }

    private void StartPoll()
    {
        if (_isPolling)
        {
            _isPollRequested = true;
            return;
        }
        _isPolling = true;
        ReadLatest(answer => new Polled(answer));
    }

    /// <summary>Reads what has changed since the known version.</summary>
    private void ReadLatest(Func<IAnswer, object> wrap) =>
        _store.ReadAsync(InstanceRows.ChangesAfter(_state), _settings.ChangeTimeout).PipeTo(Self, success: wrap);

    /// <summary>Adopts a newly read configuration and notifies subscribers. Ignores stale responses.</summary>
    private void UpdateState(IAnswer answer)
    {
        if (answer is not ConfigurationRead read || read.Version <= _state?.Version)
            return;
        var before = _state;
        (_state, var edits) = InstanceRows.Update(before ?? InstanceState.Empty, read);
        if (_state.Changes == before?.Changes && edits.IsEmpty)
            return;

        var published = new Published(_state) { Edits = before is null ? [] : edits };
        var hasSettings = published.HasSettings;
        foreach (var (reader, subscription) in _subscribers)
            if (hasSettings || !subscription.SkipsAccounts)
                reader.Tell(published);
    }

    private void StartNextChange()
    {
        if (_current is not null || !_waiting.TryDequeue(out var next))
            return;
        _current = next;
        ReadLatest(answer => new Read(answer));
    }

    private void EvaluateChange(IAnswer answer)
    {
        UpdateState(answer);
        if (answer is not ConfigurationRead || _state is null)
        {
            CompleteChange(new NotKnown("the metadata store does not respond"));
            return;
        }
        var (error, rows) = InstanceRows.Plan(_state, _current!.Value.Change, _clock.Now, (ulong)_settings.LogSize);
        if (error is not null)
            CompleteChange(new NotChanged(error));
        else if (rows.IsEmpty)
            CompleteChange(new Changed(_state));
        else
            Write(_state, rows);
    }

    private void Write(InstanceState state, ImmutableSortedDictionary<string, string?> rows)
    {
        _edits = InstanceRows.EditsOf(state, rows);
        _store
            .WriteAsync(new SetConfiguration(state.Version, rows, null), _settings.ChangeTimeout)
            .PipeTo(Self, success: outcome => new Written(outcome));
    }

    /// <summary>
    /// Handles a write result by reading again. After a success, the read finds the operation among the recent ones;
    /// after a conflict, the change is evaluated again.
    /// </summary>
    private void HandleWriteResult(IAnswer answer)
    {
        switch (answer)
        {
            case ConfigurationSet set:
                _mediator.Tell(new Publish(Topic, new Wake(set.Version)));
                ReadLatest(a => new Read(a));
                break;
            case Refused { Why: Errno.Stale }:
                ReadLatest(a => new Read(a));
                break;
            case Refused refused:
                CompleteChange(new NotChanged(new Refusal(refused.Why, refused.Text)));
                break;
            default:
                Context.GetLogger().Warning("the outcome of a configuration change is unknown: {0}", answer);
                CompleteChange(new NotKnown("the metadata store does not respond"));
                break;
        }
    }

    private void CompleteChange(IReply reply)
    {
        var (change, asker) = _current!.Value;
        var needsBarrier = reply switch
        {
            Changed changed => change.MayRevoke
                || _edits is not null
                || changed.State.Recent.Contains(change.Op.ToString()),
            NotChanged { Refusal.Why: Errno.NoEntry } => change.MayRevoke,
            _ => false,
        };
        if (_barrier is not null && needsBarrier)
            _barrier.Tell(new Acknowledgement(reply, _state!, _edits), asker);
        else
            asker.Tell(reply);
        _current = null;
        _edits = null;
        StartNextChange();
    }

    private sealed record Poll;

    private sealed record Polled(IAnswer Answer);

    private sealed record Read(IAnswer Answer);

    private sealed record Written(IAnswer Answer);
}
