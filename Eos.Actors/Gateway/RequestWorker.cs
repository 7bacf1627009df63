using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Runs one operation at a time: sends its queries, matches the replies, retries with backoff, and answers the client.
/// The operation runs only while this actor processes a message: the awaited reply completes a task, whose continuation
/// runs inline. A worker that finishes cleanly is reused, because creating an actor and resolving its path on other
/// nodes costs more than a stat.
/// </summary>
internal sealed partial class RequestWorker(GatewayParts parts) : UntypedActor, IWithTimers
{
    private const string NodesTimer = "nodes";
    private const string OrdersTimer = "orders";

    private readonly GatewayParts _parts = parts;
    private readonly GatewaySettings _settings = parts.Settings;
    private GatewaySignals.Run? _request;
    private OpId _run;
    private Instant _startedAt;
    private Task<IFinal> _running = null!;

    /// <summary>The response if it is known before the worker is done, or else null.</summary>
    private IFinal? _outcome;
    private Task _afterResponse = Task.CompletedTask;
    private IActorRef _client = ActorRefs.Nobody;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(GatewayParts parts) => Akka.Actor.Props.Create(() => new RequestWorker(parts));

    Task IOperationContext.WaitAsync(Task work)
    {
        var done = new StepDone(_run, null);
        _ = work.PipeTo(Self, success: () => done, failure: _ => done);
        return ReceiveAsync<StepDone>(again => ReferenceEquals(again, done));
    }

    Task IOperationContext.GiveUpAsync(string reason)
    {
        _outcome = new Unknown(_request!.Op, reason);
        return new TaskCompletionSource().Task;
    }

    Task IOperationContext.FinishAfterResponseAsync(Task work)
    {
        _afterResponse = Task.WhenAll(_afterResponse, work);
        return Task.CompletedTask;
    }

    Task IOperationContext.DelayAsync(TimeSpan time)
    {
        var done = new StepDone(_run, null);
        Timers.StartSingleTimer(nameof(StepDone), done, time);
        return ReceiveAsync<StepDone>(again => ReferenceEquals(again, done));
    }

    private void StartRequest(GatewaySignals.Run request)
    {
        _request = request;
        _startedAt = _parts.Clock.Now;
        _client = request.Client;
        _run = request.Facts.NewOp();
        _retryDelay = _settings.RetryInterval;
        StartDeadline();
        ScheduleRetry(_retryDelay);
        _outcome = null;
        _running = request.Operation.RunAsync(this);
    }

    protected override void PostStop()
    {
        if (_request is { } request)
            Finish(request, new Unknown(request.Op, "the request's worker stopped"), isFree: false);
    }

    protected override void OnReceive(object message)
    {
        if (message is GatewaySignals.Run next)
            StartRequest(next);
        else if (message is Alarm)
            HandleAlarm();
        else if (_request is not null)
            Handle(message);
        AnswerIfDone();
    }

    private void Handle(object message)
    {
        // No client retries a service's operation, so its deadline is extended as long as replies arrive.
        if (_request!.IsForService && message is not DirectoryProtocol.Unknown)
            StartDeadline();

        switch (message)
        {
            case DirectoryProtocol.IReply reply:
                if (Queries.Complete(reply, Sender))
                    SignalAnswer();
                break;
            case GatewaySignals.StopWaiting over:
                Queries.StopWaiting(over);
                break;
            case INodeReply reply:
                Complete(reply);
                break;
            case OrderResult result:
                Complete(result);
                break;
            case InlineProtocol.Response response when _inline?.Add(response) == true:
                EndInlineRequests();
                break;
            case FstProtocol.Noted or InlineProtocol.Response:
                break;
            case GatewaySignals.OrdersTimeout:
                EndOrders();
                break;
            case GatewaySignals.NodesTimeout:
                EndSurvey();
                break;
            case Acknowledge acknowledge:
                HandleAcknowledge(acknowledge);
                break;
            case GatewaySignals.ClientRetried again:
                SendAgain(again.Client);
                break;
            case GatewaySignals.NodeGone:
                _hasAsked = true;
                Repeat();
                break;
            case Abandon:
                Context.Stop(Self);
                break;
            case GatewaySignals.RowsRead read:
                Complete(read);
                break;
            default:
                if (_complete?.Invoke(message) != true)
                    Unhandled(message);
                break;
        }
    }

    private void EndInlineRequests() => Interlocked.Exchange(ref _inline, null)?.End();

    /// <summary>Replies if the operation is done. Rethrows its exception, which stops the worker.</summary>
    private void AnswerIfDone()
    {
        if (_request is not { } request || (!_running.IsCompleted && _outcome is null))
            return;
        var answer = _outcome ??= _running.GetAwaiter().GetResult();
        if (answer is Done && !_afterResponse.IsCompleted)
        {
            _client.Tell(answer);
            _client = ActorRefs.Nobody; // A retry of the client replaces it.
            return;
        }
        if (_afterResponse.Exception is { } fault)
            throw fault;
        Answer(
            request,
            answer is Refused refused && request.Facts.Elsewhere(refused.Why) is { } to
                ? new Elsewhere(refused.Op, refused.Text, to.Host, to.Port, to.HttpPort) { Why = refused.Why }
                : answer
        );
    }

    /// <summary>
    /// Ends the request. The worker is reused, unless a late reply could still arrive and be mistaken for a reply to
    /// the next request.
    /// </summary>
    private void Answer(GatewaySignals.Run request, IFinal result)
    {
        var isFree = _running.IsCompleted && _afterResponse.IsCompleted && !_mayGetLateReply && _complete is null;
        _request = null;
        Finish(request, result, isFree);
        if (!isFree)
        {
            Context.Stop(Self);
            return;
        }
        Queries.Clear();
        _rowReads.Clear();
        _window = null;
        _inline = null;
        _nextAnswer = null;
        _hasAsked = false;
        _client = ActorRefs.Nobody;
    }

    private void Finish(GatewaySignals.Run request, IFinal result, bool isFree)
    {
        result = _outcome as Done ?? result;
        _client.Tell(result);
        Context.Parent.Tell(
            new GatewaySignals.Finished(
                request.Op,
                request.Command,
                _parts.Clock.Now - _startedAt,
                result is not (Refused or Unknown),
                (result as Refused)?.Why ?? Errno.None
            )
            {
                Worker = isFree ? Self : null,
            }
        );
    }
}
