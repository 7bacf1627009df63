using System.CommandLine;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>backup restore</c> command, which brings back a path from a backup of the contents.</summary>
internal static class BackupRestoreCommand
{
    public static Command Build(Session session)
    {
        var path = new Argument<string>("path") { Description = "The file or directory in the backup." };
        var program = BackupProgram.Argument(ArgumentArity.ZeroOrMore);
        var to = Symbols.Value("--to", "A free path to restore to.", "path");
        var exact = Symbols.Flag(
            "--exact",
            "Restore the permissions of the backup, even if access has been revoked since. Default: private."
        );
        var partial = Symbols.Flag("--partial", "Publish the files although some are missing or damaged.");
        var command = new Command(
            "restore",
            "Run a backup program in a closed directory, and publish what it restores there with its versions. "
                + "Nothing is replaced. Without a program, continue an interrupted restore."
        )
        {
            path,
            program,
            to,
            exact,
            partial,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var source = session.Path(parsed.GetRequiredValue(path)).TrimEnd('/');
                var target = parsed.GetValue(to) is { } given ? session.Path(given).TrimEnd('/') : source;
                if (parsed.GetValue(exact) && target != source)
                    throw new EosException(Errno.Invalid, "--exact cannot be combined with --to");

                var reader = new BackupReader(session.Client);
                var log = new RestoreLog(line => session.Terminal.Error.WriteLine(PlainText.OneLine(line)));
                var restore = new BackupRestore(
                    reader,
                    await reader.ReadScopeAsync(cancel),
                    source,
                    target,
                    log,
                    cancel
                )
                {
                    IsExact = parsed.GetValue(exact),
                };
                var staging = await restore.StageAsync();
                if (parsed.GetValue(program) is [_, ..] arguments)
                {
                    if (await restore.HasBegunAsync(staging))
                        throw Unfinished(
                            Errno.Busy,
                            "an earlier restore was interrupted",
                            "without the program",
                            staging
                        );
                    await restore.RemoveLinksAsync(staging.Id);
                    if (await RunProgramAsync(session, arguments, staging, cancel) is { } failure)
                        throw Unfinished(Errno.InputOutput, failure, "", staging);
                }

                if (!await PublishAsync(restore, staging, parsed.GetValue(partial)))
                    throw Unfinished(
                        Errno.InputOutput,
                        $"{log.Failed} entries are missing or damaged, so nothing was published",
                        "or pass --partial",
                        staging
                    );

                await reader.Client.RemoveTreeAsync(staging.Path, null, forced: true, cancel);
                session.Out.WriteLine($"{(log.Failed == 0 ? "success: " : "")}{log.Restored} entries restored");
                return log.Failed == 0
                    ? 0
                    : throw new EosException(Errno.InputOutput, $"{log.Failed} entries were not restored");
            }
        );
        return command;
    }

    private static async Task<bool> PublishAsync(BackupRestore restore, BackupStaging staging, bool isPartial)
    {
        try
        {
            return await restore.PublishAsync(staging, isPartial);
        }
        catch (EosException failure)
        {
            throw Unfinished(failure.Why, failure.Message, "", staging);
        }
    }

    private static EosException Unfinished(Errno why, string text, string advice, BackupStaging staging) =>
        new(
            why,
            $"{text}. To go on, repeat the command{(advice.Length > 0 ? $" {advice}" : "")}. "
                + $"To give up, run 'eos rm -rF {staging.Path}'"
        );

    /// <returns>The reason why the program has failed, or null if it has succeeded.</returns>
    private static async Task<string?> RunProgramAsync(
        Session session,
        string[] arguments,
        BackupStaging staging,
        CancellationToken cancel
    )
    {
        var mounts = BackupProgram.MountsOf(session);
        var folder = Directory.CreateTempSubdirectory("eos-restore-");
        try
        {
            await using (await mounts.MountAsync(folder.FullName, staging.Path))
                return await BackupProgram.RunAsync(session, arguments, folder.FullName, cancel);
        }
        finally
        {
            folder.Delete();
        }
    }
}
