using System.Globalization;
using Eos.Cli.Render;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Formats the findings of a sync, each as a record and as a line of text.</summary>
internal static class CheckLines
{
    /// <summary>Returns what a run has found that is not a check of a full import.</summary>
    public static IEnumerable<(Pairs Record, string Text)> OfRun(CheckReport report) =>
        report.Findings.Where(one => one.NeedsAcceptance).Select(one => Format(one, "could not ask for "));

    /// <summary>Returns the whole report of a check.</summary>
    /// <param name="subject">The source and the target.</param>
    /// <param name="isComplete">Whether a run would neither change anything nor fail.</param>
    public static IEnumerable<(Pairs Record, string Text)> OfCheck(
        CheckReport report,
        AcceptedKinds accepted,
        string subject,
        DateTimeOffset time,
        bool isComplete
    )
    {
        var date = time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
        yield return (new Pairs().Add("check", subject).Add("time", date), $"check of {subject}, {date}");

        var findings = report.Findings;
        foreach (var finding in findings)
            yield return Format(finding, "could not be checked: ");
        foreach (var kind in findings.Where(one => one.NeedsAcceptance).Select(one => one.Kind).Distinct())
        {
            if (accepted.Contains(kind))
                yield return (new Pairs().Add("accepted", kind), $"accepted: {kind}");
        }

        var open = string.Join(',', report.FindUnaccepted(accepted).Select(AcceptedKinds.NameOf));
        var result = (isComplete, open) switch
        {
            (true, "") => "passed",
            (true, _) => $"failed; correct these kinds, or name them with --accept: {open}",
            _ => "failed, because the import is not complete; correct any errors, and run it again",
        };
        yield return (
            new Pairs().Add("result", result.Split(';', ',')[0]).Add("unaccepted", open),
            $"result: {result}"
        );
    }

    private static (Pairs, string) Format(CheckFinding finding, string unknownLabel)
    {
        var (outcome, kind, count, reason) = finding;
        return outcome switch
        {
            CheckOutcome.Equal => Counted("equal", "equal"),
            CheckOutcome.Differs => Counted("differs", "differs"),
            CheckOutcome.NotCopied => Counted("missing", "not copied"),
            CheckOutcome.Unknown => Explained("unknown", unknownLabel),
            _ => Explained("unchecked", "not checked: "),
        };

        (Pairs, string) Counted(string key, string label) =>
            (new Pairs().Add(key, kind).Add("count", count), $"{label}: {kind}: {count}");

        (Pairs, string) Explained(string key, string label) =>
            (new Pairs().Add(key, kind).Add("reason", reason), $"{label}{kind}: {PlainText.OneLine(reason)}");
    }
}
