using System.CommandLine;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>snapshot</c> command, which keeps earlier states of a tree and restores entries from them.</summary>
internal static class SnapshotCommand
{
    private const string Noun = "snapshot";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static Command Build(Session session) =>
        new(Noun, "Keep read-only snapshots of a tree, which users find in .snap in each of its directories.")
        {
            Enable(session),
            Schedule(session),
            Verb(
                session,
                "pause",
                "Stop the schedule from creating and removing snapshots.",
                [TreeCommand.Directory()]
            ),
            Verb(session, "resume", "Continue a paused schedule.", [TreeCommand.Directory()]),
            Verb(
                session,
                "keep",
                "Keep a scheduled snapshot until it is removed with rm.",
                [TreeCommand.Directory(), Name()]
            ),
            Verb(
                session,
                "lock",
                "Prevent the removal of a snapshot. A lock cannot be shortened.",
                [TreeCommand.Directory(), Name(), Text("time", "The time from now, such as 30d.")]
            ),
            Verb(
                session,
                "allowance",
                "Set how much history each home and team may have. The excess counts against its quota.",
                [
                    TreeCommand.Directory(),
                    Text("size", "A share of the quota such as 100%, a size such as 50G, or 'off'."),
                ]
            ),
            Verb(
                session,
                "exclude",
                "Leave the contents of a directory out of new snapshots.",
                [Text("directory", "A directory in a tree with snapshots.")]
            ),
            Verb(
                session,
                "include",
                "Include an excluded directory in new snapshots again.",
                [Text("directory", "The excluded directory.")]
            ),
            Verb(
                session,
                "create",
                "Create a snapshot.",
                [
                    TreeCommand.Directory(),
                    new Argument<string?>("name")
                    {
                        Description = "The name of the snapshot (default: the time, as @GMT-2027.01.31-12.00.00).",
                        Arity = ArgumentArity.ZeroOrOne,
                    },
                ],
                Lock("Prevent the removal of the snapshot for this time, such as 7d.")
            ),
            Verb(
                session,
                "ls",
                "List the trees, their snapshots, who holds their space, and the excluded directories.",
                [TreeCommand.OptionalDirectory()]
            ),
            Verb(session, "rm", "Remove a snapshot, unless it is locked.", [TreeCommand.Directory(), Name()]),
            SnapshotPurgeCommand.Build(session, Path()),
            Verb(session, "disable", "Stop supporting snapshots in a tree that has none.", [TreeCommand.Directory()]),
            Verb(
                session,
                "history",
                "List the earlier states of a file or directory, newest first.",
                [Path()],
                Flag("--all", "Also list the snapshots in which nothing differs.")
            ),
            SnapshotRestoreCommand.Build(session, Path(), Name()),
        };

    private static Argument<string> Text(string name, string description) => new(name) { Description = description };

    private static Argument<string> Name() => new("name") { Description = "The name of the snapshot." };

    private static Argument<string> Path() =>
        new("path") { Description = "A file or directory, which may have been deleted." };

    private static Option<string> Lock(string description) =>
        new("--lock") { Description = description, HelpName = "time" };

    /// <summary>Builds a subcommand whose first argument is a path, which may be relative.</summary>
    private static Command Verb(
        Session session,
        string verb,
        string description,
        Argument[] arguments,
        params Option[] flags
    )
    {
        var command = new Command(verb, description);
        Array.ForEach(arguments, command.Add);
        Array.ForEach(flags, command.Add);
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var values = arguments
                    .SelectMany(argument => parsed.GetResult(argument)?.Tokens ?? [])
                    .Select(token => token.Value)
                    .ToList();
                if (values.Count > 0)
                    values[0] = await session.ResolvePathAsync(values[0], cancel);
                var report = await session.Client.AdministerAsync(
                    Noun,
                    verb,
                    values,
                    Reports.OptionsOf(parsed, flags),
                    cancel
                );
                Reports.Print(session, printing.Form(parsed, session), report);
                return 0;
            }
        );
        return command;
    }

    private static Command Enable(Session session)
    {
        var directory = TreeCommand.Directory();
        var limit = Value(
            "--limit",
            "Create no snapshot while the preserved files have this size or share of the disks; 0 means no limit (default: 25%).",
            "size"
        );
        var command = new Command(
            "enable",
            "Prepare a directory for snapshots, or change its limit. Renames across its border then fail with EXDEV."
        )
        {
            directory,
            limit,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var options = Reports.OptionsOf(parsed, [limit]).ToList();
                await session.Client.AdministerAsync(Noun, "check", [], options, cancel);
                var target = await session.ResolvePathAsync(parsed.GetValue(directory)!, cancel);
                var path = await EnableAsync(session, target, options, cancel);
                Reports.WriteLines(session.Out, [$"success: {path} can now have snapshots"]);
                return 0;
            }
        );
        return command;
    }

    private static Command Schedule(Session session)
    {
        var directory = TreeCommand.Directory();
        var periods = new Argument<string[]>("periods")
        {
            Description = "How many to keep: hourly=N, daily=N, weekly=N, monthly=N; or 'off'.",
            Arity = ArgumentArity.OneOrMore,
        };
        var locked = Lock("Prevent the removal of each scheduled snapshot for this time, such as 7d.");
        var allowance = Value(
            "--allowance",
            "Also set the allowance of history, as 'snapshot allowance' does.",
            "size"
        );
        var command = new Command(
            "schedule",
            "Create snapshots from now on, and remove the older ones. Enables snapshots if necessary."
        )
        {
            directory,
            periods,
            locked,
            allowance,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var path = await session.ResolvePathAsync(parsed.GetValue(directory)!, cancel);
                var counts = parsed.GetValue(periods)!;
                var options = Reports.OptionsOf(parsed, [locked]).ToList();
                await session.Client.AdministerAsync(Noun, "check", counts, options, cancel);
                if (counts is not ["off"])
                    await EnableAsync(session, path, [], cancel);
                if (parsed.GetValue(allowance) is { } size)
                    await session.Client.AdministerAsync(Noun, "allowance", [path, size], [], cancel);
                Reports.WriteLines(
                    session.Out,
                    (await session.Client.AdministerAsync(Noun, "schedule", [path, .. counts], options, cancel)).Lines
                );
                return 0;
            }
        );
        return command;
    }

    /// <summary>Makes a directory a tree, waits until it can have snapshots, and returns its absolute path.</summary>
    private static async Task<string> EnableAsync(
        Session session,
        string directory,
        List<KeyValuePair<string, string>> options,
        CancellationToken cancel
    )
    {
        var path = await TreeCommand.AddAsync(session, directory, cancel, forSnapshots: true);
        var before = await WaitWhileAsync(session, path, "ending", cancel);
        await session.Client.AdministerAsync(Noun, "enable", [path], options, cancel);
        if ((await WaitWhileAsync(session, path, "marking", cancel))?.ValueOf("error") is { Length: > 0 } error)
            throw new EosException(Errno.Invalid, $"{path} cannot have snapshots: {error}");
        if (before?.ValueOf("state") != "ready")
            await WarnOfExclusionsAsync(session, path, cancel);
        return path;
    }

    /// <summary>Names the excluded directories, because enabling snapshots excludes those of tape.</summary>
    private static async Task WarnOfExclusionsAsync(Session session, string path, CancellationToken cancel)
    {
        var listing = await session.Client.AdministerAsync(Noun, "ls", [path], null, cancel);
        foreach (var excluded in listing.Records.Select(row => row.ValueOf("excluded")).Where(one => one.Length > 0))
            session.Terminal.Error.WriteLine(
                $"warning: snapshots leave out the contents of {PlainText.Name(excluded)}"
            );
    }

    /// <summary>
    /// Waits until a tree has left a state. Returns its record, or null if snapshots are not enabled.
    /// </summary>
    private static async Task<AdminRecord?> WaitWhileAsync(
        Session session,
        string path,
        string state,
        CancellationToken cancel
    )
    {
        using var progress = new ProgressLine(session);
        while (true)
        {
            var tree = (
                await session.Client.AdministerAsync(Noun, "ls", [path], null, cancel)
            ).Records.FirstOrDefault();
            if (tree?.ValueOf("state") != state)
                return tree;
            progress.ShowWaiting($"marking the directories of {path}");
            await Task.Delay(PollInterval, cancel);
        }
    }
}
