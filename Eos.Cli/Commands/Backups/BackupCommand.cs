using System.CommandLine;
using Eos.Cli.Render;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>backup</c> command, for backups of the metadata and of the contents.</summary>
internal static class BackupCommand
{
    public static Command Build(Session session)
    {
        var command = new Command("backup", "Back up the metadata, verify the backup and delete the oldest backups.")
        {
            Reports.Verb(session, "backup", "ls", "List the last metadata backup and the last failure of each node."),
            Job(session, new Command("verify", "Verify all of a node's metadata backups in a directory."), "verify"),
            BackupRunCommand.Build(session),
            Reports.Verb(session, "backup", "status", "Show the last backup of the contents."),
            Reports.Verb(session, "backup", "forget", "Stop expecting backups of the contents."),
            BackupRestoreCommand.Build(session),
            RestoreAccountsCommand.Build(session),
        };
        command.Add(
            new Option<int>("--keep")
            {
                Description = "The number of backups to keep (default: eos.backup.keep).",
                HelpName = "N",
            }
        );
        return Job(session, command, "");
    }

    /// <summary>Makes a command start a backup job and poll the node until the job finishes.</summary>
    private static Command Job(Session session, Command command, string verb)
    {
        var folder = Symbols.Value(
            "--folder",
            "The backup directory on the node's host (default: eos.backup.folder).",
            "path"
        );
        var node = new Option<string>("--node")
        {
            Description =
                "The node to run on (default: the node you are connected to, or the "
                + "leader if that node lacks the qdb role).",
            HelpName = "name",
        };
        command.Add(folder);
        command.Add(node);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            string[] args = parsed.GetValue(folder) is { Length: > 0 } path ? [Path.GetFullPath(path)] : [];
            var options = new Dictionary<string, string>
            {
                ["job"] = $"{Guid.NewGuid():n}",
                ["node"] = parsed.GetValue(node) ?? "",
            };
            if (verb.Length == 0 && parsed.GetResult("--keep") is { Tokens: [var keep] })
                options["keep"] = keep.Value;
            using var progress = new ProgressLine(session);
            while (true)
            {
                var report = await session.Client.AdministerAsync("backup", verb, args, options, cancel);
                if (report.Records is [var only] && only.ValueOf("running") is { Length: > 0 } place)
                {
                    options["node"] = place;
                    progress.ShowWaiting($"waiting for the job on {place}");
                    continue;
                }
                progress.Clear();
                Reports.Print(session, form, report with { Lines = report.Lines.RemoveAll(Reports.IsFailure) });
                return Reports.PrintErrors(session, report) == 0 ? 0 : (int)Errno.InputOutput;
            }
        });
        return command;
    }
}
