using Eos.Api;
using Eos.Kernel;
using Eos.Views;

namespace Eos.Admin;

/// <summary>Produces the <c>eos health</c> problems of suspect disks, one for each reason.</summary>
internal static class SuspectDiskHealth
{
    /// <summary>Returns the suspect filesystems that are in service. Other problems name those that are not.</summary>
    public static ILookup<Suspicion, FsId> Find(LocationEvaluator places) =>
        places
            .View.NeedingAttention.Where(fs =>
                fs.Report.Health.IsSuspect && ViewRules.Serves(fs, places.Now, places.OfflineAfter)
            )
            .ToLookup(fs => fs.Report.Health.Suspicion, fs => fs.Report.Identity.Id);

    public static IEnumerable<HealthProblem> Problems(LocationEvaluator places) =>
        Find(places)
            .Select(suspects => new HealthProblem(
                HealthLevel.Warning,
                "nodes",
                $"{HealthRules.FormatSubject("filesystem", suspects)} suspect: {suspects.Key.Explain()}",
                suspects.Key == Suspicion.Inodes
                    ? "Remove files, or add filesystems and enable the balancer."
                    : "See 'eos fs status ID' and the kernel log. If the disk does not recover, run 'eos fs retire ID'."
            ));
}
