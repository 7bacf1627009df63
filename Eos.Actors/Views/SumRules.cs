using Eos.Api;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>Computes totals over a set of filesystems for node, group and space listings.</summary>
internal static class SumRules
{
    /// <summary>Returns the total size of filesystems, in bytes. Space that several share counts once.</summary>
    internal static ulong CapacityOf(IEnumerable<ViewState.Heard> filesystems) =>
        filesystems
            .Select(fs => fs.Report)
            .DistinctBy(report => (report.Usage.Volume, report.Usage.Volume == 0 ? report.Identity.Id : default))
            .Aggregate(0ul, (sum, report) => sum + report.Usage.Capacity);

    public static ViewSums Sum(IReadOnlyList<ViewState.Heard> members, Func<ViewState.Heard, bool> isWritable)
    {
        var usages = members.Select(h => h.Report.Usage).ToList();
        var loads = members.Select(h => h.Report.Load).ToList();
        var writable = members.Where(isWritable).Select(h => h.Report.Usage).ToList();
        var filled = usages.Select(u => u.Capacity == 0 ? 0 : 100.0 * u.Used / u.Capacity).ToList();
        var fill = Average(filled);
        var load = Average([.. loads.Select(l => l.Disk)]);
        return new ViewSums(members.Count, writable.Count)
        {
            LoadAverage = load,
            LoadSigma = Sigma([.. loads.Select(l => l.Disk)], load),
            ReadRate = loads.Sum(l => l.ReadRate),
            WriteRate = loads.Sum(l => l.WriteRate),
            OpenForRead = Sum(loads, l => l.OpenForRead),
            OpenForWrite = Sum(loads, l => l.OpenForWrite),
            Used = Sum(usages, u => u.Used),
            Free = Sum(usages, u => u.Free),
            Capacity = Sum(usages, u => u.Capacity),
            FreeRw = Sum(writable, u => u.Free),
            CapacityRw = Sum(writable, u => u.Capacity),
            Files = Sum(usages, u => u.Replicas),
            Inodes = Sum(usages, u => u.Inodes),
            InodesFree = Sum(usages, u => u.InodesFree),
            Geotag = members
                .Select(h => h.Report.Identity.Geotag)
                .Distinct()
                .DefaultIfEmpty("")
                .Aggregate(Geotags.Shared),
            FilledAverage = fill,
            FilledSigma = Sigma(filled, fill),
            FilledDeviation = filled.Count == 0 ? 0 : filled.Max(f => Math.Abs(f - fill)),
        };
    }

    private static double Average(List<double> values) => values.Count == 0 ? 0 : values.Average();

    private static double Sigma(List<double> values, double average) =>
        values.Count == 0 ? 0 : Math.Sqrt(values.Average(v => (v - average) * (v - average)));

    private static ulong Sum<T>(IEnumerable<T> from, Func<T, ulong> of) =>
        from.Aggregate(0UL, (sum, one) => sum + of(one));
}
