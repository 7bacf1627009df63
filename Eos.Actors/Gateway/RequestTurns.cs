using Akka.Actor;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>Starts a gateway's queued requests when <see cref="Admission{T}"/> gives them their turn.</summary>
/// <param name="gateway">The owner, which passes each <see cref="Tick"/> to <see cref="StartAdmitted"/>.</param>
internal sealed class RequestTurns(GatewayParts parts, IWithTimers gateway, Action<IRequest, IActorRef> start)
{
    /// <summary>How often the windows are checked for long requests while no request ends.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private readonly Admission<(IRequest Request, IActorRef Client)> _admission = new(
        parts.Settings.MaxRequests,
        parts.Settings.MaxRequestsPerClient,
        parts.Settings.MaxWaiting
    )
    {
        Window = parts.Settings.UserWindow,
        Clock = parts.SteadyClock,
    };
    private bool _isStarting;

    public int Waiting => _admission.Waiting;

    /// <summary>Returns who shares a turn: a user, or the anonymous and rejected callers at one address.</summary>
    public static object UserOf(Claim claim, Mapped caller) =>
        caller is { Refusal: null, Who.Uid: not VirtualIdentity.NobodyId and var uid } ? uid : claim.Host;

    /// <summary>Returns true if the gateway must start the request now.</summary>
    public bool Enter(IRequest request, Mapped caller, IActorRef client)
    {
        var user = UserOf(request.Head.Claim, caller);
        var isAdmitted = _admission.Enter(request.Head.Op, user, request is ILook, client, (request, client));
        ScheduleTick();
        return isAdmitted;
    }

    public void Forget(OpId op) => _admission.Forget(op);

    public void Leave(OpId op)
    {
        _admission.End(op);
        StartAdmitted();
    }

    /// <summary>A request may end while it starts. That must not recurse, as thousands may be waiting.</summary>
    public void StartAdmitted()
    {
        if (_isStarting || Waiting == 0)
            return;

        _isStarting = true;
        foreach (var (request, client) in _admission.TakeAdmitted())
            start(request, client);
        _isStarting = false;
        ScheduleTick();
    }

    private void ScheduleTick()
    {
        if (Waiting > 0 && !gateway.Timers.IsTimerActive(nameof(Tick)))
            gateway.Timers.StartSingleTimer(nameof(Tick), new Tick(), TickInterval);
    }

    public sealed record Tick : INoSerializationVerificationNeeded;
}
