using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Admin;

/// <summary>Estimates the space that raising all files to a number of replicas takes. Pure.</summary>
internal static class ReplicaForecast
{
    /// <summary>Returns an upper bound, because totals do not tell which files have a layout of their own.</summary>
    public static OwnerUsage Raise(OwnerUsage owned, int replicas)
    {
        var physical = Math.Max(owned.Usage.Physical, owned.Usage.Logical * (ulong)replicas);
        return owned with { Usage = owned.Usage with { Physical = physical } };
    }

    /// <summary>Describes each group whose disks cannot take its share of the new replicas.</summary>
    /// <param name="added">The bytes of all new replicas.</param>
    public static IEnumerable<string> FullDisks(ViewState view, IEnumerable<Candidate> candidates, ulong added)
    {
        var allUsed = Math.Max(1, view.Filesystems.Keys.Sum(UsedOn));
        foreach (var group in candidates.GroupBy(c => c.Group).OrderBy(group => group.Key, GroupOrder.Instance))
        {
            var request = new PlacementRequest(group.First().Space, 2, 0, 0);
            var domains = group
                .GroupBy(request.FailureDomainOf)
                .Select(disks => new Domain(
                    [.. disks.Select(c => c.Fs)],
                    Needed: added * disks.Sum(c => UsedOn(c.Fs)) / allUsed,
                    Free: disks.Where(c => c.Writable).Sum(c => (double)c.Usable)
                ))
                .ToList();
            if (domains.Count < 2)
                continue;

            // The replicas of a node's files must go to the other nodes.
            var needed = domains.Sum(domain => domain.Needed);
            var free = domains.Sum(domain => domain.Free);
            if (needed > free)
                yield return Describe(domains, needed, free);
            else if (domains.Find(domain => domain.Needed > free - domain.Free) is { } source)
                yield return Describe(domains.Where(other => other != source), source.Needed, free - source.Free);
        }

        double UsedOn(FsId fs) => view.Filesystems.GetValueOrDefault(fs)?.Report.Usage.Used ?? 0;
    }

    private static string Describe(IEnumerable<Domain> full, double needed, double free) =>
        $"{HealthRules.FormatSubject("filesystem", full.SelectMany(domain => domain.Disks).Order())} too small: "
        + $"the new replicas need up to {ByteCount.Format((ulong)needed)}, and {ByteCount.Format((ulong)free)} is free";

    /// <summary>The disks that cannot hold two replicas of one file.</summary>
    /// <param name="Needed">The bytes of the new replicas of its files.</param>
    private sealed record Domain(List<FsId> Disks, double Needed, double Free);
}
