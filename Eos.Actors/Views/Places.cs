using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>What a view says of the filesystems of files, at one moment. Pure.</summary>
/// <param name="Overdue">Filesystems that have been away for longer than the grace time.</param>
internal sealed record Places(ViewState View, Instant Now, TimeSpan OfflineAfter, IReadOnlySet<FsId> Overdue)
{
    /// <summary>All filesystems of the view but these serve and take files. In the order of their numbers.</summary>
    public ImmutableSortedSet<FsId> Doubtful
    {
        get
        {
            var index = View.Index;
            var silent = index.ByPulse.Where(node => Now - node.Key.Last.At > OfflineAfter);
            return index.Unusual.Union(silent.SelectMany(node => node.Value));
        }
    }

    public Presence PresenceOf(FsId fs)
    {
        var heard = View.Filesystems.GetValueOrDefault(fs);
        if (heard is not null && ViewRules.Serves(heard, Now, OfflineAfter))
            return Presence.Online;

        var isDeclared =
            heard?.Report.Status is FstProtocol.ConfigStatus.DrainDead or FstProtocol.ConfigStatus.Empty
            || View.Configuration.Filesystems.GetValueOrDefault(fs)?.IsUnregistered == true;
        return isDeclared || Overdue.Contains(fs) ? Presence.Dead : Presence.Away;
    }

    public bool IsWritable(FsId fs) =>
        View.Filesystems.TryGetValue(fs, out var heard) && ViewRules.IsWritable(heard, Now, OfflineAfter);

    public FilePlace Of(FsId fs)
    {
        var place = new FilePlace(fs, PresenceOf(fs));
        if (View.Filesystems.GetValueOrDefault(fs) is not { Report: var report } heard)
            return place;

        return place with
        {
            Node = report.Identity.Node,
            Group = report.Identity.Group,
            IsWritable = ViewRules.IsWritable(heard, Now, OfflineAfter),
            IsDraining = report.Status is FstProtocol.ConfigStatus.Drain or FstProtocol.ConfigStatus.GroupDrain,
            Filled = report.Usage.Capacity == 0 ? 0 : (double)report.Usage.Used / report.Usage.Capacity,
        };
    }

    /// <param name="findings">What is known to be wrong with its copies.</param>
    public FileHealth Judge(Content content, params IReadOnlyCollection<Finding> findings) =>
        WithBetterPlaces(
            ReplicaHealth.Judge(
                content,
                [.. content.Locations.Select(fs => Of(fs) with { Fault = FaultOf(fs, findings) })]
            )
        );

    /// <summary>Whether a crowded copy has a better place that takes files now.</summary>
    public bool CanSpread(FileHealth health) => health.BetterPlaces.Any(IsWritable);

    /// <summary>
    /// Whether one node has more copies of a file than it may lose, although its group has disks on other nodes. It
    /// does not matter which of them serve now.
    /// </summary>
    public bool IsCrowded(Content content) => !WithBetterPlaces(JudgeAsOnline(content)).BetterPlaces.IsEmpty;

    /// <summary>The same, whatever disks its group has.</summary>
    public bool IsMisplaced(Content content) => JudgeAsOnline(content).Misplaced is not null;

    private FileHealth JudgeAsOnline(Content content) =>
        ReplicaHealth.Judge(content, [.. content.Locations.Select(fs => Of(fs) with { Presence = Presence.Online })]);

    /// <summary>Adds the filesystems that could take a misplaced copy. Those being retired do not count.</summary>
    public FileHealth WithBetterPlaces(FileHealth health)
    {
        if (health.Good.Length < 2 || health.Misplaced is not { } misplaced)
            return health;

        var better =
            from fs in View.Filesystems.Values
            let identity = fs.Report.Identity
            where identity.Group == misplaced.Group && health.SpreadsBetter(misplaced.Node, identity.Node)
            where fs.Report.Status is FstProtocol.ConfigStatus.Off or >= FstProtocol.ConfigStatus.ReadOnly
            where health.All.All(place => place.Fs != identity.Id)
            select identity.Id;
        return health with { BetterPlaces = [.. better] };
    }

    private static CopyFault FaultOf(FsId fs, IEnumerable<Finding> findings) =>
        findings.FirstOrDefault(finding => finding.Fs == fs && finding.Fault != CopyFault.Offline).Fault;
}

/// <summary>Something is wrong with the copy of a file on that filesystem.</summary>
internal readonly record struct Finding(FsId Fs, CopyFault Fault)
{
    /// <summary>Of a file with more or fewer places than its layout.</summary>
    public const string CountTag = "rep_diff_n";

    /// <summary>Of a copy on a filesystem that is no place of its file, and of one without a file.</summary>
    public const string UnregisteredTag = "unreg_n",
        OrphanTag = "orphans_n";

    /// <summary>The categories that can be repaired.</summary>
    public static IEnumerable<string> Tags =>
        Enum.GetValues<CopyFault>()
            .Where(fault => fault is not (CopyFault.None or CopyFault.Offline))
            .Select(fault => new Finding(default, fault).Tag)
            .Concat([CountTag, UnregisteredTag]);

    /// <summary>EOS's category.</summary>
    public string Tag =>
        Fault switch
        {
            CopyFault.Missing => "rep_missing_n",
            CopyFault.DiskSize => "d_mem_sz_diff",
            CopyFault.DiskChecksum => "d_cx_diff",
            CopyFault.NamespaceSize => "m_mem_sz_diff",
            CopyFault.NamespaceChecksum => "m_cx_diff",
            CopyFault.BlockChecksum => "blockxs_err",
            CopyFault.Stripe => "stripe_err",
            _ => "rep_offline",
        };
}
