using System.Globalization;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>The number of nodes, or else disks, that may fail in the worst case while a file stays readable.</summary>
internal readonly record struct FaultTolerance(int Nodes, int Disks)
{
    private const string KeyPrefix = "tolerance";

    /// <summary>The name under which files with this tolerance are counted.</summary>
    public string Key => string.Create(CultureInfo.InvariantCulture, $"{KeyPrefix}:{Nodes}:{Disks}");

    /// <summary>Returns the tolerance of a file. The replicas on one device of a node count as one.</summary>
    public static FaultTolerance OfCopies(LayoutId layout, IEnumerable<CopyLocation> copies) =>
        Of(layout, (layout.IsCoded ? copies : copies.DistinctBy(copy => copy.DeviceKey)).Select(copy => copy.Node));

    /// <param name="nodes">The node of each copy.</param>
    public static FaultTolerance Of(LayoutId layout, IEnumerable<string> nodes)
    {
        var fullestFirst = nodes.CountBy(node => node).Select(node => node.Value).OrderDescending().ToList();
        var disks = Math.Max(0, fullestFirst.Sum() - layout.Needed);
        var lost = 0;
        return new FaultTolerance(fullestFirst.TakeWhile(copies => (lost += copies) <= disks).Count(), disks);
    }

    /// <summary>Returns the worst-case tolerance that remains after some disks on some nodes have failed.</summary>
    public FaultTolerance After(int failedDisks, int failedNodes)
    {
        var nodes = Math.Max(0, Nodes - failedNodes);

        // A file that survives the loss of any n nodes also survives the loss of any n disks.
        return new FaultTolerance(nodes, Math.Max(nodes, Disks - failedDisks));
    }

    /// <summary>Returns the lowest tolerance among the counter keys, or null if no file was counted.</summary>
    public static FaultTolerance? Lowest(IEnumerable<string> keys)
    {
        var counted = keys.Select(key => key.Split(':')).Where(parts => parts is [KeyPrefix, _, _]).ToList();
        return counted.Count == 0 ? null : new FaultTolerance(Min(1), Min(2));

        int Min(int part) => counted.Min(parts => int.Parse(parts[part], CultureInfo.InvariantCulture));
    }
}
