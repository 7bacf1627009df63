using System.Collections.Immutable;
using Akka.Actor;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>Passes the latest <see cref="QuotaCensus.Oversized"/> to the recycle service. Thread-safe.</summary>
internal sealed class OversizedBins
{
    private volatile HistoryHolder[] _holders = [];

    public IReadOnlyList<HistoryHolder> Holders => _holders;

    public void Set(ImmutableArray<HistoryHolder> holders) => _holders = [.. holders];
}

/// <summary>A master service that runs the steps of a <see cref="QuotaCensus"/> on the local gateway.</summary>
[Deletion(DeletionKind.Exempt, "Deletes nothing, and a purge must end a charge also during a pause.")]
internal sealed class QuotaWatch : ReceiveActor, IWithTimers
{
    public const string Name = "quota-watch";

    /// <summary>The time after which a step counts as lost, and the census starts over.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(5);

    private readonly OpSource _ops = OpSource.Fresh();
    private readonly ICanTell _gateway;
    private readonly OversizedBins _oversized;
    private readonly Func<bool> _mayAct;
    private readonly TimeSpan _interval;
    private QuotaCensus _census = new();
    private OpId? _pending;

    /// <param name="mayAct">Checks before each step that this node's session is still valid.</param>
    public QuotaWatch(OversizedBins oversized, Func<bool> mayAct, TimeSpan interval)
    {
        _gateway = Context.System.ActorSelection(GatewayProtocol.Path);
        _oversized = oversized;
        _mayAct = mayAct;
        _interval = interval;
        Receive<CensusDue>(_ => StartStep());
        Receive<IFinal>(EndStep);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(OversizedBins oversized, Func<bool> mayAct, TimeSpan interval) =>
        Akka.Actor.Props.Create(() => new QuotaWatch(oversized, mayAct, interval));

    protected override void PreStart() => Schedule(_interval);

    protected override void PostStop() => AbandonStep();

    private void Schedule(TimeSpan delay) => Timers.StartSingleTimer(nameof(CensusDue), new CensusDue(), delay);

    private void StartStep()
    {
        AbandonStep();
        if (!_mayAct())
        {
            Schedule(_interval);
            return;
        }

        var census = _census;
        var op = _ops.Next();
        _pending = op;
        _gateway.Tell(
            new GatewaySignals.RunForService(typeof(QuotaWatch), op, "", (head, facts) =>
                new QuotaCensusOperation(head, census, facts)
            ),
            Self
        );
        Schedule(StepTimeout);
    }

    private void EndStep(IFinal answer)
    {
        if (answer.Op != _pending)
            return;

        _pending = null;
        _oversized.Set(_census.Oversized);
        Schedule(_interval);
    }

    private void AbandonStep()
    {
        if (_pending is not { } op)
            return;

        _gateway.Tell(new Abandon(op), ActorRefs.Nobody);
        _pending = null;
        _census = new QuotaCensus();
    }

    private sealed record CensusDue;
}
