using Eos.Kernel;
using Eos.Master;
using static Eos.Fst.FstProtocol;
using static Eos.Uplinks.UplinkProtocol;

namespace Eos.Uplinks;

/// <summary>
/// Stores the latest filesystem reports of one node incarnation, each with its change number. The node keeps the
/// ledger, and every gateway keeps a copy.
/// </summary>
internal sealed class DiskLedger(Incarnation node)
{
    /// <summary>The latest entry of each filesystem. A null report means that it stopped reporting.</summary>
    private readonly Dictionary<FsId, (ulong Number, FsReport? Report)> _disks = [];
    private ulong _lastDiskChange;
    private ulong _lastSystemChange;

    public Incarnation Node => node;

    /// <summary>The sequence number of the latest change.</summary>
    public ulong LastChange { get; private set; }

    public FsSystem System { get; private set; } = FsSystem.None;

    /// <summary>All filesystems that have ever reported.</summary>
    public IReadOnlyCollection<FsId> Filesystems => _disks.Keys;

    /// <summary>Returns the latest report, or null if the filesystem is unknown or stopped reporting.</summary>
    public FsReport? Find(FsId fs) => _disks.GetValueOrDefault(fs).Report;

    /// <param name="report">Null if the filesystem stopped reporting.</param>
    public void Set(FsId fs, FsReport? report) => Put(fs, report, ++LastChange);

    public void Set(FsSystem system) => Put(system, ++LastChange);

    /// <summary>Returns a report with all changes after the given change number.</summary>
    public NodeReport Since(ulong number, Instant clock)
    {
        var report = new NodeReport(node, number, LastChange, clock)
        {
            System = _lastSystemChange > number ? System : null,
        };
        if (_lastDiskChange <= number)
            return report;
        var newer = _disks.Where(disk => disk.Value.Number > number).ToList();
        return report with
        {
            Changed = [.. newer.Select(disk => disk.Value.Report).OfType<FsReport>()],
            Silent = [.. newer.Where(disk => disk.Value.Report is null).Select(disk => disk.Key)],
        };
    }

    /// <summary>Applies a report. Returns false if it has nothing new or depends on changes that are missing.</summary>
    public bool Apply(NodeReport report)
    {
        if (report.From > LastChange || report.To <= LastChange)
            return false;
        LastChange = report.To;
        foreach (var changed in report.Changed)
            Put(changed.Identity.Id, changed, LastChange);
        foreach (var fs in report.Silent)
            Put(fs, null, LastChange);
        if (report.System is { } system)
            Put(system, LastChange);
        return true;
    }

    /// <summary>Returns an equal report that reuses stored objects where possible, to reduce GC work.</summary>
    public NodeReport ReuseUnchanged(NodeReport report) =>
        report.Changed.IsEmpty || report.To <= LastChange
            ? report
            : report with
            {
                Changed = [.. report.Changed.Select(ReuseUnchanged)],
            };

    private FsReport ReuseUnchanged(FsReport report) =>
        Find(report.Identity.Id) is { } last
            ? report with
            {
                Identity = last.Identity == report.Identity ? last.Identity : report.Identity,
                Health = last.Health == report.Health ? last.Health : report.Health,
            }
            : report;

    private void Put(FsId fs, FsReport? report, ulong number)
    {
        _disks[fs] = (number, report);
        _lastDiskChange = number;
    }

    private void Put(FsSystem system, ulong number)
    {
        System = system;
        _lastSystemChange = number;
    }
}
