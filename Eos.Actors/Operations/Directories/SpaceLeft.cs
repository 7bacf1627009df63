using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Api.MountProtocol;

namespace Eos.Operations;

/// <summary>One limit of a quota node, and the usage that counts against it.</summary>
internal sealed record QuotaUse(ulong Max, ulong Used)
{
    /// <summary>The part of <see cref="Used"/> that is in buckets.</summary>
    public ulong InBuckets { get; init; }

    /// <summary>What snapshots hold. The excess is part of <see cref="Used"/>.</summary>
    public HistoryUse History { get; init; }

    /// <summary>What is charged for the recycle bin. The excess is part of <see cref="Used"/>.</summary>
    public HistoryUse Bin { get; init; }

    public ulong Left => Max - Math.Min(Max, Used);

    public Allowance ToAllowance() => new(Max, Left);

    /// <summary>Describes a volume, as in <c>3 GB of 50 GB used (1 GB in buckets)</c>.</summary>
    public string DescribeBytes() =>
        $"{ByteCount.Format(Used)} of {ByteCount.Format(Max)} used"
        + (InBuckets > 0 ? $" ({ByteCount.Format(InBuckets)} in buckets)" : "")
        + (History.Excess > 0 ? $", including {ByteCount.Format(History.Excess)} over the snapshot allowance" : "")
        + (Bin.Excess > 0 ? $", including {ByteCount.Format(Bin.Excess)} over the recycle bin's allowance" : "");
}

/// <summary>What a caller can still store in a directory. Sizes are file sizes in the directory's layout.</summary>
/// <param name="Bytes">The tightest volume limit, or null if there is none.</param>
/// <param name="Files">The tightest file limit, or null if there is none.</param>
/// <param name="OnDisks">The bytes that fit on the writable disks.</param>
internal sealed record SpaceLeft(QuotaUse? Bytes, QuotaUse? Files, ulong OnDisks)
{
    /// <summary>Whether further limits apply that the caller may not see.</summary>
    public bool HasHiddenLimits { get; init; }

    public ulong Writable => Math.Min(Bytes?.Left ?? ulong.MaxValue, OnDisks);

    /// <summary>Returns the total size of the files of a layout that fit on the filesystems.</summary>
    public static ulong Fitting(IEnumerable<Candidate> filesystems, LayoutId layout) =>
        Sum(
            filesystems
                .Where(one => one.Writable)
                .GroupBy(one => one.Group, (_, group) => FittingIn([.. group], layout))
        );

    private static ulong FittingIn(List<Candidate> group, LayoutId layout)
    {
        // A single server stores one replica on its only working disk.
        if (group is [var only] && PlacementRequest.For(only.Space, layout, 0, 0).FitsOneNode(only))
            return only.Usable;

        var nodes = group.GroupBy(one => one.Node, (_, node) => Sum(node.Select(one => one.Usable)));
        return layout.LogicalOf(Fillable([.. nodes], layout.Stripes));
    }

    /// <summary>
    /// Returns the physical bytes that can be filled if each stripe of a file needs its own node. A node with more free
    /// space than the others can match is filled only in part.
    /// </summary>
    private static ulong Fillable(List<ulong> free, int stripes)
    {
        var rest = Sum(free);
        if (free.Count < stripes)
            return rest;

        var shares = (ulong)stripes;
        foreach (var largest in free.OrderDescending())
        {
            if (largest <= rest / shares)
                break;
            rest -= largest;
            shares--;
        }
        return rest / shares * (ulong)stripes;
    }

    private static ulong Sum(IEnumerable<ulong> values) => values.Aggregate(0ul, (all, one) => all + one);
}
