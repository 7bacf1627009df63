using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>snapshot purge</c> command, which shows its plan and asks before it destroys history.</summary>
internal static class SnapshotPurgeCommand
{
    public static Command Build(Session session, Argument<string> path)
    {
        var dryRun = Symbols.Flag("--dry-run", "Only show what would be purged.");
        var yes = Symbols.Flag("--yes", "Do not ask for confirmation.");
        var command = new Command("purge", "Take a file or directory out of all unlocked snapshots, for good.")
        {
            path,
            dryRun,
            yes,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var target = await session.ResolvePathAsync(parsed.GetValue(path)!, cancel);
            var client = session.Client.WithoutTimeout();
            var plan = await client.AdministerAsync("snapshot", "purge", [target], null, cancel);
            Reports.Print(session, form, plan with { Lines = [] });
            if (form == Form.Human)
                Reports.WriteLines(session.Out, plan.Lines);
            if (parsed.GetValue(dryRun))
                return 0;
            if (!parsed.GetValue(yes))
                Confirmation.Ask(
                    session,
                    $"purging {target} from snapshots",
                    "This cannot be undone. Type yes => ",
                    "yes",
                    "--yes"
                );

            var done = await client.AdministerAsync("snapshot", "purge", [target], [new("yes", "")], cancel);
            if (form == Form.Human)
                Reports.WriteLines(session.Out, done.Lines);
            return 0;
        });
        return command;
    }
}
