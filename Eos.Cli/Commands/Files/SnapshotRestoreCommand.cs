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
        var force = Flag("--force", "Overwrite files that have changed since.");
        var exact = Flag(
            "--exact",
            "Make the path as it was, even if that widens access. What is newer goes to the recycle bin."
        );
        var dryRun = Flag("--dry-run", "With --exact, only show the plan.");
        var yes = Flag("--yes", "With --exact, do not ask for confirmation.");
        var command = new Command(
            "restore",
            "Copy a file or directory back from a snapshot, with its metadata and ACLs. Only --exact removes anything."
        )
        {
            path,
            name,
            to,
            force,
            exact,
            dryRun,
            yes,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var original = await session.ResolvePathAsync(parsed.GetValue(path)!, cancel);
                var snapshot = parsed.GetValue(name)!;
                var copy = parsed.GetValue(to) is { } target ? await session.ResolvePathAsync(target, cancel) : null;
                if (!parsed.GetValue(exact))
                    return parsed.GetValue(dryRun) || parsed.GetValue(yes)
                        ? throw new EosException(Errno.Invalid, "--dry-run and --yes need --exact")
                        : await new SnapshotRestore(
                            session,
                            new RestoreCopier(),
                            parsed.GetValue(force),
                            cancel
                        ).RunAsync(original, snapshot, copy);
                if (copy is not null)
                    throw new EosException(Errno.Invalid, "--exact restores in place, so it cannot be used with --to");

                return await new ExactRestore(session, new RestoreCopier(), cancel)
                {
                    IsDryRun = parsed.GetValue(dryRun),
                    IsConfirmed = parsed.GetValue(yes),
                }.RunAsync(original, snapshot);
            }
        );
        return command;
    }
}
