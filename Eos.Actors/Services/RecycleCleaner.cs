using System.ComponentModel;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// A master service that purges expired entries from the recycle bin, at the intervals set by <c>recycle config</c>.
/// Each purge is a request to the local gateway with no time limit. Lost requests are retried.
/// </summary>
[Obsolete("The master runs this service automatically; see `eos service ls`.")]
[EditorBrowsable(EditorBrowsableState.Never)]
[Deletion(DeletionKind.Exempt, "'recycle clean' checks the pause itself.")]
public sealed class RecycleCleaner : ReceiveActor, IWithTimers
{
    public const string Name = "recycle-cleaner";

    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Func<bool> _mayAct;
    private readonly IClock _clock;
    private readonly TimeSpan _interval;
    private readonly ICanTell _gateway;
    private CleaningPlan _plan = CleaningPlan.Begin;
    private InstanceState? _instance;
    private (OpId Op, CleaningStep Step)? _pending;

    /// <param name="mayAct">Checks before each request that this node's session is still valid.</param>
    public RecycleCleaner(IActorRef instance, Func<bool> mayAct, IClock clock, TimeSpan interval)
    {
        _mayAct = mayAct;
        _clock = clock;
        _interval = interval;
        _gateway = Context.System.ActorSelection(GatewayProtocol.Path);
        Receive<InstanceProtocol.Published>(p => _instance = p.State);
        Receive<RecycleTick>(_ => SendNextRequest());
        Receive<IFinal>(answer => _pending?.Op == answer.Op, HandleAnswer);
        instance.Tell(new InstanceProtocol.Subscribe());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef instance, Func<bool> mayAct, IClock clock, TimeSpan interval) =>
        Akka.Actor.Props.Create(() => new RecycleCleaner(instance, mayAct, clock, interval));

    protected override void PreStart() => Timers.StartPeriodicTimer("look", new RecycleTick(), _interval);

    /// <summary>Sends the next request, or resends an unanswered one with the same operation id.</summary>
    private void SendNextRequest()
    {
        if (_instance is null || !_mayAct())
            return;
        var step = _pending?.Step ?? _plan.Next(RecycleBin.PolicyOf(_instance), _clock.Now);
        if (step == CleaningStep.Nothing)
            return;
        _pending ??= (_ops.Next(), step);
        var head = new Head(_pending.Value.Op, 0, new Claim(0, 0, "root", "localhost", Name));
        _gateway.Tell(
            new Administer(
                head,
                "recycle",
                "clean",
                [],
                step == CleaningStep.Count ? NoOptions.SetItem("count", "") : NoOptions
            ),
            Self
        );
    }

    private void HandleAnswer(IFinal answer)
    {
        if (answer is Report report)
        {
            var found = report
                .Records.SelectMany(r => r.Pairs)
                .Where(p => p.Key is "trees" or "files")
                .Aggregate(0ul, (sum, p) => sum + ulong.Parse(p.Value, CultureInfo.InvariantCulture));
            if (found > 0 && !report.Lines.IsEmpty)
                Context.GetLogger().Info("recycle bin: {0}", report.Lines[0]);
            if (report.Lines.Length > 1)
                Context
                    .GetLogger()
                    .Warning(
                        "recycle bin: {0} entries could not be removed; the first error: {1}",
                        report.Lines.Length - 1,
                        report.Lines[1]
                    );
            _plan = _plan.After(_pending!.Value.Step, found, _clock.Now);
        }
        _pending = null;
    }

    private sealed record RecycleTick;
}
