using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using static Eos.Fst.FstProtocol;

namespace Eos.Uplinks;

/// <summary>Tracks the filesystems of a disk-only node and records changes from their reports in the ledger.</summary>
/// <param name="interval">The time between two reports of a filesystem.</param>
internal sealed class LocalDiskTracker(Incarnation node, TimeSpan interval)
{
    /// <summary>The number of missed reports after which a filesystem is considered hung or stopped.</summary>
    private const int MaxMissed = 2;

    private readonly Dictionary<FsId, (IActorRef Actor, Instant Heard)> _disks = [];
    private Instant? _measured;

    public DiskLedger Ledger { get; } = new(node);

    /// <summary>The first change number at which the ledger includes all filesystems.</summary>
    public ulong CompleteSince { get; private set; }

    /// <summary>Returns the actor of a filesystem, or null if the filesystem has not reported.</summary>
    public IActorRef? ActorOf(FsId fs) => _disks.GetValueOrDefault(fs).Actor;

    /// <param name="now">The current time on a monotonic clock.</param>
    /// <param name="isWanted">Whether to record a change even if only the report's time is new.</param>
    /// <returns>Whether the gateways must be notified immediately.</returns>
    public bool RecordReport(FsReport report, IActorRef actor, Instant now, bool isWanted)
    {
        var fs = report.Identity.Id;
        var isNew = !_disks.ContainsKey(fs);
        _disks[fs] = (actor, now);
        if (report.System != FsSystem.None && (_measured is not { } last || now - last >= 0.9 * interval))
        {
            _measured = now;
            Ledger.Set(report.System);
        }

        var known = Ledger.Find(fs);
        var isUrgent = known is null || IsUrgent(known, report);
        if (isUrgent || isWanted || known!.Usage != report.Usage || known.Load != report.Load)
            Ledger.Set(fs, report with { System = FsSystem.None });
        if (isNew)
            CompleteSince = Ledger.LastChange;
        return isUrgent;
    }

    public void MarkUnresponsive(Instant now)
    {
        foreach (var (fs, disk) in _disks)
            if (now - disk.Heard > (MaxMissed + 1) * interval && Ledger.Find(fs) is not null)
                Ledger.Set(fs, null);
    }

    private static bool IsUrgent(FsReport before, FsReport now) =>
        (before.Identity, before.Status, before.Health, before.Incarnation)
            != (now.Identity, now.Status, now.Health, now.Incarnation)
        || !before.Missing.SequenceEqual(now.Missing)
        || !before.Broken.SequenceEqual(now.Broken)
        || !before.FailedUpdates.SequenceEqual(now.FailedUpdates)
        // A filesystem reports zero replicas until its sweep has counted them.
        || (before.Usage.Replicas == 0 && now.Usage.Replicas > 0);
}
