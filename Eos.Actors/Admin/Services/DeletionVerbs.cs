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
        if (pause.IsStarting)
            yield return Warning(
                "this node has not yet checked whether deletion is paused",
                "Try again in a moment."
            ) with
            {
                IsTransient = true,
            };
        if (pause.IsAfterRestore)
            yield return Warning(
                "automatic deletion is paused after a restore of the metadata",
                "Run 'eos ns salvage', rescue what LRU rules or the recycle bin would remove, "
                    + "and run 'eos service release'."
            );

        foreach (var clock in pause.WrongClocks.Where(clock => clock.Jump != 0))
            yield return Warning(
                $"nothing expires, because the clock of {clock.Node} has jumped {Math.Abs(clock.Jump)} s "
                    + (clock.Jump > 0 ? "forward" : "back"),
                clock.NeedsRelease
                    ? "When the time is correct, run 'eos service release'."
                    : "Set the clock back to resume expiry. If the new time is correct, run 'eos service release'."
            );
        if (FindDisagreement(pause) is { } clocks)
            yield return Warning(
                $"nothing expires, because {clocks}",
                "Synchronize the clocks; expiry continues when they agree."
            );
    }

    private static AdminVerdict Release(DeletionPause pause)
    {
        if (pause.IsStarting)
            return Refuse(Errno.TryAgain, "the node is still starting; try again in a moment");

        var text = FindDisagreement(pause) is { } clocks
            ? $"success: automatic deletion has resumed, but nothing expires while {clocks}"
            : "success: automatic deletion has resumed";
        return Look(DeletionRows.Prefix, rows => Change(_ => DeletionRows.Release(rows, pause.Restores), text));
    }

    private static string? FindDisagreement(DeletionPause pause) =>
        pause.WrongClocks.FirstOrDefault(clock => clock.DiffersFrom.Length > 0) is { } first
            ? $"the clocks of {first.Node} and {first.DiffersFrom} disagree"
            : null;

    private static HealthProblem Warning(string text, string advice) => new(HealthLevel.Warning, Section, text, advice);
}
