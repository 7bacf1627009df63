using System.CommandLine;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>fs</c> commands that act on all files of a filesystem. Each command is safe to repeat.</summary>
internal static class FsBulkCommands
{
    public static Command Boot(Session session)
    {
        var which = FilesystemArgument("fsid|uuid|host:port/path|*");
        var disk = Flag(
            "--syncdisk",
            "Also check every file on the disk, reporting unknown files and purging deleted ones."
        );
        var namespaces = Flag(
            "--syncmgm",
            "Also check that every replica in the namespace exists, and rebuild missing ones from other replicas."
        );
        var replaced = Flag("--replaced", "Label an empty replacement disk and rebuild its files.");
        var command = new Command("boot", "Recheck the mount of a filesystem, or of all filesystems with *.")
        {
            which,
            disk,
            namespaces,
            replaced,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var arg = parsed.GetValue(which)!;
                var isResync = parsed.GetValue(namespaces);
                var options = new[] { disk, namespaces, replaced }
                    .Where(parsed.GetValue)
                    .Select(o => KeyValuePair.Create(o.Name.TrimStart('-'), ""))
                    .ToList();
                IEnumerable<string> names =
                    arg == "*" && isResync
                        ? (await session.Client.FilesystemsAsync(cancel)).Rows.Select(f => f.Id.ToString())
                        : [arg];
                foreach (var name in names)
                foreach (
                    var line in (await session.Client.AdministerAsync("fs", "boot", [name], options, cancel)).Lines
                )
                    session.Out.WriteLine(line);
                return 0;
            }
        );
        return command;
    }

    public static Command Clone(Session session)
    {
        var source = FilesystemArgument("source");
        var target = FilesystemArgument("target");
        var command = new Command(
            "clone",
            "Copy the files of one filesystem that are missing on another. Use `fs compare` to see what remains."
        )
        {
            source,
            target,
        };
        command.SetAction(
            (parsed, cancel) =>
                RunAsync(session, "clone", [parsed.GetValue(source)!, parsed.GetValue(target)!], [], cancel)
        );
        return command;
    }

    public static Command DropFiles(Session session)
    {
        var which = FilesystemArgument("fsid");
        var force = Flag(
            "-f",
            "Unregister the replicas immediately, even the last replica of a file. The data remains on the disk."
        );
        var command = new Command(
            "dropfiles",
            "Remove all replicas from a filesystem, except the last replica of any file."
        )
        {
            which,
            force,
        };
        command.SetAction(
            (parsed, cancel) =>
                RunAsync(session, "dropfiles", [parsed.GetValue(which)!], parsed.GetValue(force) ? ["f"] : [], cancel)
        );
        return command;
    }

    public static Command DropGhosts(Session session)
    {
        var which = FilesystemArgument("fsid");
        var only = new Option<string[]>("--fxid")
        {
            Description = "Remove only the entries with these hexadecimal file ids.",
            HelpName = "fxid",
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command("dropghosts", "Remove a filesystem's index entries for files that no longer exist.")
        {
            which,
            only,
        };
        command.SetAction(
            (parsed, cancel) =>
                RunAsync(session, "dropghosts", [parsed.GetValue(which)!, .. parsed.GetValue(only) ?? []], [], cancel)
        );
        return command;
    }

    public static Command Compare(Session session)
    {
        var source = FilesystemArgument("source");
        var target = FilesystemArgument("target");
        var command = new Command("compare", "List the files that are on only one of two filesystems.")
        {
            source,
            target,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var one = parsed.GetValue(source)!;
                var other = parsed.GetValue(target)!;
                var ofOne = await FilesAsync(session, one, cancel);
                var ofOther = await FilesAsync(session, other, cancel);
                foreach (var line in Missing(ofOne, ofOther, one, other).Concat(Missing(ofOther, ofOne, other, one)))
                    session.Out.WriteLine(line);
                return 0;
            }
        );
        return command;
    }

    private static Argument<string> FilesystemArgument(string name) => new(name);

    private static IEnumerable<string> Missing(
        IEnumerable<string> have,
        IReadOnlySet<string> has,
        string one,
        string other
    ) => have.Where(file => !has.Contains(file)).Select(file => $"{file} => found on {one} - missing on {other}");

    private static async Task<SortedSet<string>> FilesAsync(Session session, string fs, CancellationToken cancel) =>
        new(
            (await session.Client.AdministerAsync("fs", "dumpmd", [fs], [new("path", "")], cancel)).Lines.Where(l =>
                !l.StartsWith('#')
            ),
            StringComparer.Ordinal
        );

    /// <summary>Runs a bulk command, prints the successes and then the failures, and throws EIO on failure.</summary>
    private static async Task<int> RunAsync(
        Session session,
        string verb,
        string[] args,
        string[] options,
        CancellationToken cancel
    )
    {
        Report report = await session.Client.AdministerAsync(
            "fs",
            verb,
            args,
            options.Select(o => KeyValuePair.Create(o, "")),
            cancel
        );
        Reports.WriteLines(session.Out, report.Lines.Where(line => !Reports.IsFailure(line)));
        var failures = Reports.PrintErrors(session, report);
        return failures == 0 ? 0 : throw new EosException(Errno.InputOutput, $"fs {verb} failed for {failures} files");
    }
}
