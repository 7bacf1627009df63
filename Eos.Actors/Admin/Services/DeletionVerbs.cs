using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>
/// Implements <c>service release</c>, and the <c>eos health</c> warnings while automatic deletion is paused.
/// </summary>
internal static class DeletionVerbs
{
    public const string Section = "deletion";

    public static AdminVerdict Release(AdminFacts f) =>
        Run(facts => new AdminOperation(f.Request, Release(facts.DeletionPause), f.Who, facts));

    public static IEnumerable<HealthProblem> Problems(DeletionPause pause)
    {
        if (pause.Check(DeletionKind.Cleanup) == PauseCause.Starting)
            yield return Warning(
                "this node has not yet checked whether deletion is paused",
                "Try again in a moment."
            ) with
            {
                IsTransient = true,
            };
        if (pause.Check(DeletionKind.Cleanup) == PauseCause.Restore)
            yield return Warning(
                "automatic deletion is paused after a restore of the metadata",
                "Files changed since the backup are newer on disk than in the metadata, and cannot be updated until "
                    + "you run 'eos ns salvage'; '--dry-run' lists them. Then rescue what LRU rules or the recycle bin "
                    + "would remove, and run 'eos service release'."
            );

        foreach (var (jump, advice) in pause.DescribeJumps())
            yield return Warning($"nothing expires, because {jump}", advice);
        if (pause.Disagreement is { } clocks)
            yield return Warning(
                $"nothing expires, because {clocks}",
                "Synchronize the clocks; expiry continues when they agree."
            );
    }

    private static AdminVerdict Release(DeletionPause pause)
    {
        if (pause.Check(DeletionKind.Cleanup) == PauseCause.Starting)
            return Refuse(Errno.TryAgain, "the node is still starting; try again in a moment");

        var text = pause.Disagreement is { } clocks
            ? $"success: automatic deletion has resumed, but nothing expires while {clocks}"
            : "success: automatic deletion has resumed";
        return Look(DeletionRows.Prefix, rows => Change(_ => DeletionRows.Release(rows, pause.Restores), text));
    }

    private static HealthProblem Warning(string text, string advice) => new(HealthLevel.Warning, Section, text, advice);
}
