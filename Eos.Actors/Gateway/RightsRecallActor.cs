using Akka.Actor;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Mounts;

namespace Eos.Gateway;

/// <summary>
/// Recalls the mounts' leases on the rights that a change of the configuration or the expiry of a share affects. The
/// gateway passes on each change after adopting it, so a mount that asks again gets the new rights.
/// </summary>
internal sealed class RightsRecallActor : ReceiveActor, IWithTimers
{
    /// <summary>The max time between checks, which bounds the effect of a clock that was set forward.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(1);

    private readonly RecallGate _gate;
    private readonly List<Task> _recalls = [];
    private InstanceState _state = InstanceState.Empty;
    private VidBook _vid = VidBook.Usual;
    private Instant _checkedAt;

    public RightsRecallActor(RecallGate gate, Func<UserBook> users, IClock clock)
    {
        _gate = gate;
        _checkedAt = clock.Now;
        Receive<Adopted>(adopted =>
        {
            (_state, _vid) = (adopted.Change.State, adopted.Vid);
            var affected = new AffectedRights(_state, _vid, users(), clock.Now);
            affected.Add(adopted.Change);
            Recall(affected);
        });
        Receive<Check>(_ => Recall(new AffectedRights(_state, _vid, users(), clock.Now)));
        Receive<AwaitRecalls>(request => Task.WhenAll(_recalls).PipeTo(Sender, success: () => request.Reply));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RecallGate gate, Func<UserBook> users, IClock clock) =>
        Akka.Actor.Props.Create(() => new RightsRecallActor(gate, users, clock));

    /// <summary>Adds the shares that have expired since the last call, and recalls the leases.</summary>
    private void Recall(AffectedRights affected)
    {
        var (shares, now) = (ShareTable.Of(_state), affected.Now);
        foreach (var share in shares.ExpiringAfter(_checkedAt).TakeWhile(share => share.HasExpired(now)))
            affected.Add(share);
        _checkedAt = now;
        _recalls.AddRange(affected.Leases.Select(lease => _gate.NoteChange(new DirectoryId(lease))));
        _recalls.RemoveAll(recall => recall.IsCompleted);

        if (shares.ExpiringAfter(now).FirstOrDefault() is not { } next)
            return;
        var delay = DateTimeOffset.FromUnixTimeSeconds(next.Expires) - now.ToDateTimeOffset();
        Timers.StartSingleTimer(nameof(Check), new Check(), delay < MaxDelay ? delay : MaxDelay);
    }

    /// <summary>A change that the gateway has adopted, with the mapping rules after it.</summary>
    internal sealed record Adopted(InstanceProtocol.Published Change, VidBook Vid);

    /// <summary>Requests the reply once the mounts have confirmed all recalls so far.</summary>
    internal sealed record AwaitRecalls(InstanceProtocol.IReply Reply);

    private sealed record Check;
}
