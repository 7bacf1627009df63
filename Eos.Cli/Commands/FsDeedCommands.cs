using System.CommandLine;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// `fs boot|clone|compare|dropfiles|dropghosts`: what is done with all files of a filesystem. Each can be repeated.
/// </summary>
internal static class FsDeedCommands
{
    public static Command Boot(Session session)
    {
        var which = Which("fsid|uuid|host:port/path|*");
        var disk = new Option<bool>("--syncdisk")
        {
            Description = "Also check all files on the disk: report unknown ones, delete those that were removed.",
        };
        var namespaces = new Option<bool>("--syncmgm")
        {
            Description =
                "Also check that all files of the namespace exist; missing ones are created from other replicas.",
        };
        var replaced = new Option<bool>("--replaced")
        {
            Description = "The disk was replaced by an empty one: label it, and make its files again.",
        };
        var command = new Command("boot", "Check the mount of a filesystem again; * for all.")
        {
            which,
            disk,
            namespaces,
            replaced,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var word = parsed.GetValue(which)!;
                var isResync = parsed.GetValue(namespaces);
                var options = new[] { disk, namespaces, replaced }
                    .Where(parsed.GetValue)
                    .Select(o => KeyValuePair.Create(o.Name.TrimStart('-'), ""))
                    .ToList();
                IEnumerable<string> names =
                    word == "*" && isResync
                        ? (await session.Client.FilesystemsAsync(cancel)).Rows.Select(f => f.Id.ToString())
                        : [word];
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
        var source = Which("source");
        var target = Which("target");
        var command = new Command(
            "clone",
            "Copy all files that only the first filesystem has to the second. 'fs compare' shows what is left."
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
        var which = Which("fsid");
        var force = new Option<bool>("-f")
        {
            Description = "Forget them at once, even the last replicas of files; the bytes stay on the disk.",
        };
        var command = new Command("dropfiles", "Remove all replicas on a filesystem, but never the last one of a file.")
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
        var which = Which("fsid");
        var only = new Option<string[]>("--fxid")
        {
            Description = "Only these files.",
            HelpName = "fxid",
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command("dropghosts", "Remove index entries of a filesystem that have no file.")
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

    /// <summary>Which files one of two filesystems has and the other has not; nothing if they have the same.</summary>
    public static Command Compare(Session session)
    {
        var source = Which("source");
        var target = Which("target");
        var command = new Command("compare", "List the files that only one of two filesystems has.") { source, target };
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

    private static Argument<string> Which(string name) => new(name);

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

    /// <summary>What went well, then what did not; EIO if anything did not.</summary>
    private static async Task<int> RunAsync(
        Session session,
        string verb,
        string[] words,
        string[] options,
        CancellationToken cancel
    )
    {
        Report report = await session.Client.AdministerAsync(
            "fs",
            verb,
            words,
            options.Select(o => KeyValuePair.Create(o, "")),
            cancel
        );
        foreach (var line in report.Lines.Where(line => !Reports.IsFailure(line)))
            session.Out.WriteLine(line);
        var failures = Reports.Complain(session, report);
        return failures == 0
            ? 0
            : throw new EosException(Errno.InputOutput, $"fs {verb}: {failures} files are as they were");
    }
}
