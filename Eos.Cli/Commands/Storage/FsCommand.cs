using System.CommandLine;
using Eos.Api;
using Eos.Cli.Render;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>fs</c> command, which manages filesystems.</summary>
internal static class FsCommand
{
    public static Command Build(Session session) =>
        new("fs", "Manage filesystems (data disks).")
        {
            List(session),
            Reports.Verb(
                session,
                "fs",
                "add",
                "Add a disk to a node (fs add NODE PATH), or register a filesystem by UUID as in CERN EOS.",
                [
                    new Argument<string>("node|uuid") { Description = "A node name or host, or a filesystem UUID." },
                    new Argument<string>("path|host[:port]")
                    {
                        Description =
                            "An empty directory on the node's disk, or the node's address if "
                            + "the first argument is a UUID.",
                    },
                    new Argument<string?>("mount") { Arity = ArgumentArity.ZeroOrOne },
                    new Argument<string?>("space|group") { Arity = ArgumentArity.ZeroOrOne },
                    new Argument<string?>("status") { Arity = ArgumentArity.ZeroOrOne },
                ],
                [Value("-m", "The id to assign to the filesystem.", "fsid")]
            ),
            Reports.Verb(
                session,
                "fs",
                "config",
                "Configure a filesystem.",
                [FilesystemArgument, new Argument<string>("key=value")],
                preview: Preview.OfStorage(session, "fs", "config")
            ),
            FsBulkCommands.Boot(session),
            FsReplaceCommand.Build(session),
            Reports.Verb(
                session,
                "fs",
                "retire",
                "Drain a filesystem and then remove it.",
                [FilesystemArgument],
                [Flag("--dead", "Do not read from the filesystem, even if it is online.")],
                Preview.OfStorage(session, "fs", "retire")
            ),
            Reports.Verb(session, "fs", "rm", "Remove a filesystem whose status is `empty`.", [FilesystemArgument]),
            Reports.Verb(
                session,
                "fs",
                "mv",
                "Move filesystems to another group or space.",
                [new Argument<string>("fsid|group|space"), new Argument<string>("group|space")],
                [
                    new Option<bool>("--force")
                    {
                        Description =
                            "Move even if the filesystem holds files, or the target group is "
                            + "full or already includes the node.",
                    },
                ],
                Preview.OfStorage(session, "fs", "mv")
            ),
            FsFilesCommands.Status(session),
            FsFilesCommands.Dump(session),
            FsBulkCommands.Clone(session),
            FsBulkCommands.Compare(session),
            FsBulkCommands.DropFiles(session),
            FsBulkCommands.DropGhosts(session),
            Reports.Verb(
                session,
                "fs",
                "dropdeletion",
                "Discard the pending deletions of a filesystem. The data remains on the disk as orphans.",
                [FilesystemArgument]
            ),
        };

    /// <summary>Prints the filesystems that match a predicate, in the format of <c>fs ls</c>.</summary>
    public static async Task PrintAsync(
        Session session,
        Func<FsView, bool> isMeant,
        CancellationToken cancel,
        FsTables.Kind kind = FsTables.Kind.Default
    )
    {
        var rows = (await session.Client.FilesystemsAsync(cancel)).Rows.Where(isMeant).OrderBy(f => f.Id).ToList();
        session.Out.Write(FsTables.Draw(kind, rows));
    }

    /// <summary>
    /// Returns the CERN EOS listing options that have no effect: names are always short, and geotags are shown in full.
    /// </summary>
    public static IEnumerable<Option> CompatibilityOptions() =>
        [
            new Option<int?>("-g") { Description = ArgumentTexts.NoEffect, HelpName = "depth" },
            Flag("-b", "Print short names."),
        ];

    private static Argument<string> FilesystemArgument => new("fsid|uuid|host:port/path");

    private static Command List(Session session)
    {
        var forms = new (Option<bool> Option, FsTables.Kind Kind)[]
        {
            (new("-l") { Description = "Include the UUID, headroom and scan columns." }, FsTables.Kind.Long),
            (
                new("-e") { Description = "List only filesystems with errors, and show the error messages." },
                FsTables.Kind.Errors
            ),
            (new("-d", "-D") { Description = "List only draining filesystems." }, FsTables.Kind.Drain),
            (new("--io") { Description = "Show I/O load and stream counts." }, FsTables.Kind.Io),
            (new("--fsck", "-F") { Description = "Show fsck error counts." }, FsTables.Kind.Fsck),
        };
        var silent = Flag("-s", "Suppress output.");
        var brief = Flag("-b", "Print host names without the domain.");
        var match = new Argument<string[]>("match")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "Filter by id, or by a substring of host:port, path, group or status.",
        };
        var list = new Command("ls", "List filesystems.") { silent, brief, match };
        foreach (var (option, _) in forms)
            list.Add(option);
        Printing.SetAction(list, session, async (parsed, form, cancel) =>
        {
            var rows = (await session.Client.FilesystemsAsync(cancel))
                .Rows.Where(f => Matches(f, parsed.GetValue(match) ?? []))
                .OrderBy(f => f.Id)
                .ToList();
            if (parsed.GetValue(silent) || Printing.Rows(session, form, rows.Select(FsTables.Record)))
                return 0;
            var kind = forms
                .Where(f => parsed.GetValue(f.Option))
                .Select(f => f.Kind)
                .DefaultIfEmpty(FsTables.Kind.Default)
                .First();
            if (parsed.GetValue(brief))
                rows = [.. rows.Select(Brief)];
            session.Out.Write(FsTables.Draw(kind, rows));
            return 0;
        });
        return list;
    }

    private static FsView Brief(FsView fs) =>
        fs with
        {
            Report = fs.Report with
            {
                Identity = fs.Report.Identity with { Host = ViewFields.WithoutDomain(fs.Report.Identity.Host) },
            },
        };

    private static bool Matches(FsView fs, IReadOnlyCollection<string> args)
    {
        var id = fs.Report.Identity;
        return args.Count == 0
            || args.Contains(id.Id.ToString())
            || ViewFields.MatchesFilter(
                args,
                $"{id.Host}:{id.Port}",
                id.Path,
                id.Group,
                FsStatusNames.NameOf(fs.Report.Status),
                FsStatusNames.NameOf(fs.Active),
                FsStatusNames.NameOf(fs.Report.Health.Boot)
            );
    }
}
