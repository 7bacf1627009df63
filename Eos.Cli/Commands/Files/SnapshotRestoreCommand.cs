using System.CommandLine;
using Eos.Cli.Copying;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>snapshot restore</c> command.</summary>
internal static class SnapshotRestoreCommand
{
    public static Command Build(Session session, Argument<string> path, Argument<string> name)
    {
        var to = Value("--to", "The path of the copy (default: the original path).", "path");
        var force = Flag("--force", "Replace the files that have changed since. Their current contents are kept.");
        var keepBoth = Flag("--keep-both", "Restore the files that have changed since under another name.");
        var exact = Flag("--exact", "Make the path as it was, even if that widens access. What is newer is kept.");
        var discard = Flag("--discard-newer", "Delete permanently what is replaced or removed (root only).");
        var dryRun = Flag("--dry-run", "Only show the plan.");
        var yes = Flag("--yes", "Do not ask for confirmation.");
        var command = new Command(
            "restore",
            "Copy a file or directory back from a snapshot, with its metadata and ACLs. Only --exact removes anything."
        )
        {
            path,
            name,
            to,
            force,
            keepBoth,
            exact,
            discard,
            dryRun,
            yes,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var options = new RestoreOptions
                {
                    Replaces = parsed.GetValue(force),
                    KeepsBoth = parsed.GetValue(keepBoth),
                    DiscardsNewer = parsed.GetValue(discard),
                    IsDryRun = parsed.GetValue(dryRun),
                    IsConfirmed = parsed.GetValue(yes),
                    PrintRecords =
                        parsed.GetValue(dryRun) && session.Options.Form is not Form.Human and var form
                            ? plan => Reports.Print(session, form, plan)
                            : null,
                };
                var original = await session.ResolvePathAsync(parsed.GetValue(path)!, cancel);
                var snapshot = parsed.GetValue(name)!;
                var copy = parsed.GetValue(to) is { } target ? await session.ResolvePathAsync(target, cancel) : null;
                Validate(options, parsed.GetValue(exact), copy);
                var copier = new RestoreCopier();
                return parsed.GetValue(exact)
                    ? await new ExactRestore(session, copier, options, cancel).RunAsync(original, snapshot)
                    : await new SnapshotRestore(session, copier, options, cancel).RunAsync(original, snapshot, copy);
            }
        );
        return command;
    }

    private static void Validate(RestoreOptions options, bool isExact, string? copy)
    {
        if (isExact && copy is not null)
            throw new EosException(Errno.Invalid, "--exact restores in place, so it cannot be used with --to");
        if (options.KeepsBoth && (options.Replaces || isExact))
            throw new EosException(Errno.Invalid, "--keep-both cannot be used with --force or --exact");
        if (options.DiscardsNewer && !options.Replaces && !isExact)
            throw new EosException(Errno.Invalid, "--discard-newer needs --force or --exact");
    }
}
