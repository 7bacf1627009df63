using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>Evaluates the locations of files using a view at one point in time. Has no side effects.</summary>
/// <param name="Overdue">The filesystems that have been offline for longer than the grace period.</param>
internal sealed record LocationEvaluator(ViewState View, Instant Now, TimeSpan OfflineAfter, IReadOnlySet<FsId> Overdue)
{
    /// <summary>The filesystems that may be offline or not writable, sorted by fsid. All others are writable.</summary>
    public ImmutableSortedSet<FsId> PossiblyUnavailable
    {
        get
        {
            var index = View.Index;
            var silent = index.ByLiveness.Where(node => Now - node.Key.Last.At > OfflineAfter);
            return index.NeedingAttention.Union(silent.SelectMany(node => node.Value));
        }
    }

    /// <summary>Whether the instance has only one filesystem that is not drained, so no file can get a copy.</summary>
    public bool HasOneDisk =>
        View.Filesystems.Values.Where(fs => fs.Report.Status != FstProtocol.ConfigStatus.Empty).Take(2).Count() == 1;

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

    public CopyLocation Of(FsId fs)
    {
        var place = new CopyLocation(fs, PresenceOf(fs));
        if (View.Filesystems.GetValueOrDefault(fs) is not { Report: var report } heard)
            return place;

        return place with
        {
            Node = report.Identity.Node,
            Group = report.Identity.Group,
            Device = report.Usage.Device,
            IsWritable = ViewRules.IsWritable(heard, Now, OfflineAfter),
            IsDraining = report.Status is FstProtocol.ConfigStatus.Drain or FstProtocol.ConfigStatus.GroupDrain,
            IsSuspect = report.Health.IsSuspect,
            Filled = report.Usage.Capacity == 0 ? 0 : (double)report.Usage.Used / report.Usage.Capacity,
        };
    }

    /// <summary>Works like <see cref="Of"/>, but a hung disk is away, since a job would wait for it in vain.</summary>
    public CopyLocation ForJob(FsId fs)
    {
        var place = Of(fs);
        var isHung =
            place.Presence == Presence.Online && View.Filesystems[fs].Report.Health.Suspicion == Suspicion.Hung;
        return isHung ? place with { Presence = Presence.Away, IsWritable = false } : place;
    }

    /// <param name="findings">The known faults of the file's replicas or stripes.</param>
    public FileHealth Evaluate(Content content, params IReadOnlyCollection<Finding> findings) =>
        Classify(content, [.. content.Locations.Select(fs => Of(fs) with { Fault = FaultOf(fs, findings) })]);

    /// <summary>Evaluates a file whose locations have the given states.</summary>
    public FileHealth Classify(Content content, IReadOnlyCollection<CopyLocation> places) =>
        WithBetterLocations(ReplicaHealth.Classify(content, places, CountWanted(content)));

    /// <summary>Checks whether a file has replicas, all of them in a space whose disks are on one node.</summary>
    public bool IsOnSingleServer(Content content) =>
        content is { Layout.IsCoded: false, Locations.IsEmpty: false }
        && content.Locations.All(fs =>
            View.Filesystems.TryGetValue(fs, out var known)
            && View.ExtentOf(known.Report.Identity.Space) != SpaceExtent.SeveralNodes
        );

    /// <summary>Checks whether another filesystem of a filesystem's group is writable now.</summary>
    public bool HasWritablePeer(FsId fs) => GroupOf(fs).Any(other => other != fs && IsWritable(other));

    /// <summary>Checks whether a misplaced copy can move to a better filesystem that is writable now.</summary>
    public bool CanSpread(FileHealth health) => health.BetterLocations.Any(IsWritable);

    /// <summary>
    /// Checks whether one node or device holds more copies of a file than the file can afford to lose, although its
    /// group has others. Ignores whether the filesystems are online.
    /// </summary>
    public bool IsCrowded(Content content) => !WithBetterLocations(EvaluateAsOnline(content)).BetterLocations.IsEmpty;

    /// <summary>Checks whether one node holds too many copies of a file, whatever disks its group has.</summary>
    public bool IsMisplaced(Content content) => EvaluateAsOnline(content).Misplaced is not null;

    /// <summary>
    /// Returns the number of copies that a file should have. A single server keeps one replica if only one disk of the
    /// group counts.
    /// </summary>
    private int CountWanted(Content content)
    {
        if (content.Layout.Stripes == 1 || !IsOnSingleServer(content))
            return content.Layout.Stripes;

        var disks = GroupOf(content.Locations[0]).Union(content.Locations);
        return !disks.Skip(1).Any() || disks.Where(CountsAsDisk).Take(2).Count() == 1 ? 1 : content.Layout.Stripes;
    }

    /// <summary>
    /// A disk counts until it is drained, so that no drain costs a replica. The exceptions are a disk that has a
    /// replacement, and an instance that asks for one replica.
    /// </summary>
    private bool CountsAsDisk(FsId fs) =>
        View.Filesystems[fs] switch
        {
            { Report.Status: FstProtocol.ConfigStatus.Empty } => false,
            { Report.Status: FstProtocol.ConfigStatus.Drain or FstProtocol.ConfigStatus.DrainDead } leaving =>
                View.Configuration.Replicas is not { Count: 1 }
                    && leaving.Configured[DrainStatus.RetiresKey] != DrainStatus.Replaced,
            _ => true,
        };

    private IEnumerable<FsId> GroupOf(FsId fs) =>
        View.Filesystems.GetValueOrDefault(fs)?.Report.Identity is { } identity
            ? View.Spaces[identity.Space].ByGroup[identity.Group].Entries.Select(entry => entry.Fs)
            : [];

    private FileHealth EvaluateAsOnline(Content content) =>
        ReplicaHealth.Classify(
            content,
            [.. content.Locations.Select(fs => Of(fs) with { Presence = Presence.Online })]
        );

    /// <summary>Adds the filesystems that could take a misplaced copy, excluding those being retired.</summary>
    private FileHealth WithBetterLocations(FileHealth health)
    {
        if (health.Good.Length < 2 || health.Misplaced is not { } misplaced)
            return health;

        // Only a single server places a replica on the node that has the other one.
        var better =
            from fs in View.Filesystems.Values
            let identity = fs.Report.Identity
            where identity.Group == misplaced.Group
            where health.SpreadsBetter(misplaced, identity.Node, fs.Report.Usage.Device)
            where identity.Node != misplaced.Node || View.ExtentOf(identity.Space) == SpaceExtent.OneNode
            where fs.Report.Status is FstProtocol.ConfigStatus.Off or >= FstProtocol.ConfigStatus.ReadOnly
            where health.All.All(place => place.Fs != identity.Id)
            select identity.Id;
        return health with { BetterLocations = [.. better] };
    }

    private static CopyFault FaultOf(FsId fs, IEnumerable<Finding> findings) =>
        findings.FirstOrDefault(finding => finding.Fs == fs && finding.Fault != CopyFault.Offline).Fault;
}

/// <summary>A fault in the copy of a file on one filesystem.</summary>
internal readonly record struct Finding(FsId Fs, CopyFault Fault)
{
    /// <summary>The fsck category of a file with more or fewer locations than its layout requires.</summary>
    public const string CountTag = "rep_diff_n";

    /// <summary>The fsck categories of a copy that its file does not list, and of a copy without a file.</summary>
    public const string UnregisteredTag = "unreg_n",
        OrphanTag = "orphans_n";

    /// <summary>The fsck categories that can be repaired.</summary>
    public static IEnumerable<string> Tags =>
        Enum.GetValues<CopyFault>()
            .Where(fault => fault is not (CopyFault.None or CopyFault.Offline))
            .Select(fault => new Finding(default, fault).Tag)
            .Concat([CountTag, UnregisteredTag]);

    /// <summary>The fsck category of the fault, as named in EOS.</summary>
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
