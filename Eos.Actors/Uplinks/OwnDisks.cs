using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using static Eos.Fst.FstProtocol;

namespace Eos.Uplinks;

/// <summary>The filesystems of a node with an uplink: enters in the ledger what their reports change.</summary>
/// <param name="interval">Between two reports of a filesystem.</param>
internal sealed class OwnDisks(Incarnation node, TimeSpan interval)
{
    /// <summary>A filesystem that has left out so many reports hangs, or has stopped.</summary>
    private const int MaxMissed = 2;

    private readonly Dictionary<FsId, (IActorRef Actor, Instant Heard)> _disks = [];
    private Instant? _measured;

    public DiskLedger Ledger { get; } = new(node);

    /// <summary>The number of the change from which on the ledger names all filesystems.</summary>
    public ulong CompleteSince { get; private set; }

    /// <summary>Null: no such filesystem has reported.</summary>
    public IActorRef? ActorOf(FsId fs) => _disks.GetValueOrDefault(fs).Actor;

    /// <param name="now">By a clock that never jumps.</param>
    /// <param name="isWanted">It counts as a change even if only its time is new.</param>
    /// <returns>Whether gateways must know at once.</returns>
    public bool Hear(FsReport report, IActorRef actor, Instant now, bool isWanted)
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
            CompleteSince = Ledger.Last;
        return isUrgent;
    }

    public void NoteSilent(Instant now)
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
        // a filesystem says that it has no replica until its sweep has counted
        || (before.Usage.Replicas == 0 && now.Usage.Replicas > 0);
}
