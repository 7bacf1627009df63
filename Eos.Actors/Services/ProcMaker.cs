using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// A master service that creates the standard directories below <c>/eos/INSTANCE/proc</c>, one at a time, through the
/// local gateway. Existing directories are left unchanged. Lost requests are retried.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Deletion(DeletionKind.Exempt, "Only creates directories.")]
public sealed class ProcMaker : ReceiveActor, IWithTimers
{
    public const string Name = "proc-maker";

    private static readonly uint PublicMode = Modes.Parse("755"),
        OwnerOnlyMode = Modes.Parse("700"),
        GroupWritableMode = Modes.Parse("770");

    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Func<bool> _mayAct;
    private readonly TimeSpan _interval;
    private readonly ICanTell _gateway;
    private readonly Queue<(string Path, uint Mode)> _remaining;
    private OpId _pendingOp;

    /// <param name="mayAct">Checks before each request that this node's session is still valid.</param>
    public ProcMaker(string instance, Func<bool> mayAct, TimeSpan interval)
    {
        (_mayAct, _interval, _remaining, _pendingOp) = (mayAct, interval, new(Directories(instance)), _ops.Next());
        _gateway = Context.System.ActorSelection(GatewayProtocol.Path);
        Receive<Make>(_ => CreateNext());
        Receive<IFinal>(answer => answer.Op == _pendingOp, HandleAnswer);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(string instance, Func<bool> mayAct, TimeSpan interval) =>
        Akka.Actor.Props.Create(() => new ProcMaker(instance, mayAct, interval));

    /// <summary>Returns EOS's root-owned proc directories with their modes, parents first.</summary>
    public static ImmutableArray<(string Path, uint Mode)> Directories(string instance)
    {
        var proc = $"/eos/{instance}/proc";
        return
        [
            (proc, PublicMode),
            ($"{proc}/archive", GroupWritableMode),
            ($"{proc}/clone", OwnerOnlyMode),
            ($"{proc}/conversion", GroupWritableMode),
            ($"{proc}/devices", OwnerOnlyMode),
            ($"{proc}/recycle", RecycleBin.Mode),
            ($"{proc}/tape-rest-api", OwnerOnlyMode),
            ($"{proc}/tape-rest-api/bulkrequests", OwnerOnlyMode),
            ($"{proc}/tape-rest-api/bulkrequests/stage", OwnerOnlyMode),
            ($"{proc}/tape-rest-api/bulkrequests/evict", OwnerOnlyMode),
            ($"{proc}/token", OwnerOnlyMode),
            ($"{proc}/tracker", OwnerOnlyMode),
            ($"{proc}/workflow", GroupWritableMode),
        ];
    }

    protected override void PreStart() => Timers.StartPeriodicTimer("make", new Make(), TimeSpan.Zero, _interval);

    private void CreateNext()
    {
        if (!_mayAct())
            return;
        var (path, mode) = _remaining.Peek();
        _gateway.Tell(
            new MakeDirectory(
                new Head(_pendingOp, 0, new Claim(0, 0, "root", "localhost", Name)),
                path,
                Parents: true,
                mode
            ),
            Self
        );
    }

    private void HandleAnswer(IFinal answer)
    {
        _pendingOp = _ops.Next();
        if (answer is not (Done or Refused))
            return; // Retried at the next tick.
        if (answer is Refused refused)
            Context.GetLogger().Warning("can't create directory {0}: {1}", _remaining.Peek().Path, refused.Text);
        _remaining.Dequeue();
        if (_remaining.Count > 0)
            CreateNext();
        else
            Timers.CancelAll();
    }

    private sealed record Make;
}
