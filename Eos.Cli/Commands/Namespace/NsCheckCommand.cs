using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Cli.Render;
using Eos.Gateway;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>ns check</c> command, which checks namespace consistency. It exits with 1 on a difference.</summary>
internal static class NsCheckCommand
{
    public static Command Build(Session session)
    {
        var after = Value("--after", "Resume an interrupted check from this position.", "position");
        var restart = Flag("--restart", "--anew", "Start from the root instead of resuming an interrupted check.");
        var slots = Value(
            "--slots",
            "Check only the directories in this slot range, within 0-4095. Different ranges can run in parallel.",
            "first-last"
        );
        var sample = Value(
            "--sample",
            "Check a random sample of the directories, without reading the indexes in full.",
            "percent"
        );
        var storeEvery = new Option<uint?>("--store-every")
        {
            Description = "The interval at which progress is saved (default: 10).",
            HelpName = "seconds",
        };
        var command = new Command(
            "check",
            "Check the consistency of directories, indexes, quota and replicas. Exits with 1 if any are inconsistent."
        )
        {
            after,
            restart,
            slots,
            sample,
            storeEvery,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var named = parsed.GetValue(after) ?? "";
            if (parsed.GetValue(sample) is { } percent)
            {
                if (named.Length > 0 || parsed.GetValue(slots) is not null)
                    throw new EosException(Errno.Invalid, "--sample cannot be combined with --slots or --after");
                named = ChooseSample(session, percent);
            }

            var range = parsed.GetValue(slots) ?? SlotsOf(named);
            var first = range.Length == 0 ? "" : $"{range}@";
            if (named.Length > 0 && range != SlotsOf(named))
                throw new EosException(Errno.Invalid, "the --after position does not belong to the --slots range");

            var interval = parsed.GetValue(storeEvery) is { } seconds
                ? TimeSpan.FromSeconds(seconds)
                : CheckProgress.DefaultSaveInterval;
            var stored = new CheckProgress(session.Client, session.Clock, range, interval);
            await stored.LoadAsync(goesOn: named.Length == 0 && !parsed.GetValue(restart), cancel);
            var done = await CheckAsync(
                session,
                named,
                first,
                stored,
                text =>
                    session.Out.WriteLine(
                        form == Form.Monitoring ? new Pairs().AddQuoted("difference", text).Line() : text
                    ),
                cancel
            );
            var sums = new Pairs()
                .Add("files", done.Files)
                .Add("directories", done.Directories)
                .Add("differences", done.Faults);
            if (!Printing.Rows(session, form, [sums]))
                session.Out.WriteLine(
                    $"ns check: {done.Files} files, {done.Directories} directories, {done.Faults} differences"
                );
            return await WarnAboutUnhealthyFilesAsync(session, cancel) && done.Faults == 0 ? 0 : 1;
        });
        return command;
    }

    /// <summary>Chooses a random range of slots and returns the position at which its check starts.</summary>
    private static string ChooseSample(Session session, string text)
    {
        var isNumber = double.TryParse(
            text.TrimEnd('%'),
            NumberStyles.Float,
            CultureInfo.InvariantCulture,
            out var percent
        );
        if (!isNumber || percent is not (> 0 and <= 100))
            throw new EosException(Errno.Invalid, "--sample must be a percentage greater than 0 and at most 100");

        var range = CheckSample.Choose(percent, (uint)Guid.NewGuid().GetHashCode());
        session.Terminal.Error.WriteLine(
            $"info: the sample is slots {range[..^CheckSample.Suffix.Length]} of 0-{CheckSample.Slots - 1}"
        );
        return $"{range}@";
    }

    /// <summary>Returns the slot range of a position, or an empty string if it belongs to a full check.</summary>
    private static string SlotsOf(string position) => position is [>= '0' and <= '9', ..] ? position.Split('@')[0] : "";

    /// <summary>Warns about files that lack copies, which can occur even in a consistent namespace.</summary>
    /// <returns>False if any files are lost.</returns>
    private static async Task<bool> WarnAboutUnhealthyFilesAsync(Session session, CancellationToken cancel)
    {
        var health = (await session.Client.AdministerAsync("health", "", [], null, cancel)).Records;
        foreach (var problem in health.Where(record => record.ValueOf("type") == "files"))
            session.Terminal.Error.WriteLine($"warning: {problem.ValueOf("text")}. {problem.ValueOf("advice")}");
        return health.All(record => record.ValueOf("files.lost") is "" or "0");
    }

    /// <summary>
    /// Runs the check. Reports directory totals that are still pending, and how to resume if interrupted.
    /// </summary>
    /// <param name="first">The start position if none was specified or saved.</param>
    private static async Task<GatewayProtocol.TreeDone> CheckAsync(
        Session session,
        string named,
        string first,
        CheckProgress stored,
        Action<string> print,
        CancellationToken cancel
    )
    {
        var earlier = stored.Earlier;
        var after = named.Length > 0 ? named : earlier.At;
        if (earlier.At.Length > 0)
            session.Terminal.Error.WriteLine(
                $"info: resuming an interrupted check after {earlier.Files} files; use --restart to start from the root"
            );
        if (stored.Other is { } other && named.Length == 0)
            session.Terminal.Error.WriteLine(
                $"info: another check is running (process {other.Pid} on {PlainText.Name(other.Host)}); this check starts from the beginning"
            );
        foreach (var difference in earlier.Differences)
            print(difference);

        var unsettled = 0;
        var example = "";
        using var progress = new ProgressLine(session);
        try
        {
            var done = await session.Client.ResumeNamespaceCheckAsync(after.Length > 0 ? after : first, Take, cancel);
            progress.Clear();
            await stored.RemoveAsync(cancel);
            if (unsettled > 0)
                session.Terminal.Error.WriteLine(
                    $"info: the totals of {unsettled} directories are still being updated, such as {PlainText.Name(example)}"
                );
            return done with
            {
                Files = earlier.Files + done.Files,
                Directories = earlier.Directories + done.Directories,
                Faults = (ulong)earlier.Differences.Length + done.Faults,
            };
        }
        catch (Exception end)
            when (after.Length > 0
                && end is OperationCanceledException or EosException { Why: not (Errno.Invalid or Errno.NotPermitted) }
            )
        {
            progress.Clear();
            await stored.ReleaseAsync();
            var quoted = after.Replace("'", @"'\''", StringComparison.Ordinal);
            session.Terminal.Error.WriteLine($"info: to resume, run: eos ns check --after '{PlainText.Name(quoted)}'");
            throw;
        }

        void Take(GatewayProtocol.TreePart part)
        {
            progress.Clear();
            foreach (var fault in part.Faults)
                print(fault.Text);
            progress.Show(
                $"checked {earlier.Files + part.Files} files, {earlier.Directories + part.Directories} directories"
            );
            if (named.Length == 0) // With an explicit start position, the earlier findings are unknown.
                stored.Record(part, cancel);
            unsettled += part.Rows.Length;
            example = part.Rows.IsEmpty ? example : part.Rows[0].Path;
            after = part.At;
        }
    }
}
