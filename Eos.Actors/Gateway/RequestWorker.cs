using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Runs one operation at a time: sends its questions, matches the answers, repeats ever more slowly what stays
/// unanswered, and answers the client. The operation goes on only within a turn of this actor: the message that it
/// waits for completes its task, and the awaiting code runs inline. A worker that has ended its request cleanly takes
/// the gateway's next one: making an actor, and making its path known on other nodes, costs more than a stat.
/// </summary>
internal sealed partial class RequestWorker(GatewayParts parts) : UntypedActor, IWithTimers
{
    private const string NodesTimer = "nodes";
    private const string OrdersTimer = "orders";

    private readonly GatewayParts _parts = parts;
    private readonly GatewaySettings _settings = parts.Settings;
    private GatewaySignals.Run? _request;
    private OpId _run;
    private Instant _begun;
    private Task<IFinal> _running = null!;
    private IActorRef _client = ActorRefs.Nobody;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(GatewayParts parts) => Akka.Actor.Props.Create(() => new RequestWorker(parts));

    private void StartRequest(GatewaySignals.Run request)
    {
        _request = request;
        _begun = _parts.Clock.Now;
        _client = request.Client;
        _run = request.Facts.NewOp();
        _pause = _settings.RetryInterval;
        StartDeadline();
        RepeatAfter(_pause);
        _running = request.Operation.RunAsync(this);
    }

    protected override void PostStop()
    {
        if (_request is { } request)
            Finish(request, new Unknown(request.Op, "the worker stopped"), isFree: false);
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
        // no client asks again for a service: its operation lives as long as it is answered
        if (_request!.IsForService && message is not DirectoryProtocol.Unknown)
            StartDeadline();

        switch (message)
        {
            case DirectoryProtocol.IReply reply:
                Complete(reply);
                break;
            case GatewaySignals.StopWaiting over:
                StopWaiting((over.Directory, over.Op));
                break;
            case INodeReply reply:
                Complete(reply);
                break;
            case OrderResult result:
                Complete(result);
                break;
            case FstProtocol.Noted:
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
            case GatewaySignals.AskedAgain again:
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

    /// <summary>What the operation has thrown is thrown here, and stops the worker.</summary>
    private void AnswerIfDone()
    {
        if (_request is not { } request || !_running.IsCompleted)
            return;
        var answer = _running.GetAwaiter().GetResult();
        Answer(
            request,
            answer is Refused refused && request.Facts.Elsewhere(refused.Why) is { } to
                ? new Elsewhere(refused.Op, refused.Text, to.Host, to.Port, 0)
                : answer
        );
    }

    /// <summary>
    /// Ends the request. The worker is free for another one, unless an answer to this one may still come that the next
    /// one could take for its own.
    /// </summary>
    private void Answer(GatewaySignals.Run request, IFinal result)
    {
        var isFree = _running.IsCompleted && !_mayHearMore && _complete is null;
        _request = null;
        Finish(request, result, isFree);
        if (!isFree)
        {
            Context.Stop(Self);
            return;
        }
        foreach (var key in _open.Keys)
            Timers.Cancel(key);
        _open.Clear();
        _rowReads.Clear();
        _unacknowledged.Clear();
        _nextAnswer = null;
        _clientIsReady = null;
        _sent = 0;
        _hasAsked = false;
        _client = ActorRefs.Nobody;
    }

    private void Finish(GatewaySignals.Run request, IFinal result, bool isFree)
    {
        _client.Tell(result);
        Context.Parent.Tell(
            new GatewaySignals.Finished(
                request.Op,
                request.Command,
                _parts.Clock.Now - _begun,
                result is not (Refused or Unknown),
                (result as Refused)?.Why ?? Errno.None
            )
            {
                Worker = isFree ? Self : null,
            }
        );
    }
}
