using Eos.Kernel;

namespace Eos.Journal;

/// <summary>
/// Detects a starved node from the renewals of its session. An election or a pause delays them once, and a lack of CPU
/// time does so repeatedly. Not thread-safe.
/// </summary>
/// <param name="validity">How long after its request a renewal with the configured duration can be relied on.</param>
internal sealed class LateRenewals(TimeSpan validity)
{
    public const string Remedy =
        "Give the nodes more CPU time, or set eos.raft.timeouts = relaxed and raise eos.journal.session.duration, "
        + "eos.master.lease and eos.formation.isolation.";

    private const int MinCount = 3;

    private readonly Queue<Instant> _late = [];
    private Instant? _due;

    /// <summary>The time for which a late renewal counts: two minutes with the default duration.</summary>
    private TimeSpan Window => validity * 40;

    public bool IsStarved => _late.Count >= MinCount;

    /// <summary>Records a granted request. Returns whether it is late; a burst of late responses counts once.</summary>
    public bool Record(Instant sentAt, Instant now)
    {
        while (_late.TryPeek(out var oldest) && now - oldest > Window)
            _late.Dequeue();

        var isLate = _due is { } due && now >= due;
        if (isLate)
            _late.Enqueue(now);
        var next = (isLate ? now : sentAt) + validity;
        if (_due is not { } previous || next > previous)
            _due = next;
        return isLate;
    }
}
