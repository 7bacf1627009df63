using System.CommandLine;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>recycle</c> command, which manages the recycle bin.</summary>
internal static class RecycleCommand
{
    private const string Attribute = "sys.recycle";
    private const string Project = "sys.forced.recycleid";

    public static Command Build(Session session)
    {
        var command = new Command("recycle", "Manage the recycle bin. Without a subcommand, show its usage.")
        {
            Reports.LongListing(
                session,
                "recycle",
                "ls",
                "List deleted entries in the recycle bin (by default, yours and those of your teams).",
                [Date(), Limit()],
                [.. SelectionOptions(), Readable("Show dates, sizes and when each entry expires, without its trace.")]
            ),
            Reports.Verb(
                session,
                "recycle",
                "purge",
                "Permanently delete entries from the recycle bin (by default, yours but not those of your teams).",
                [Date()],
                [
                    .. SelectionOptions(),
                    new Option<string>("--key", "-k") { Description = "Purge only the entry with this restore key." },
                ],
                Preview.OfPurge(session)
            ),
            Reports.Verb(
                session,
                "recycle",
                "purged",
                "List the entries that were purged early, because their bin was over its allowance.",
                [],
                AccountOptions()
            ),
            RecycleRestoreCommand.Build(session),
            ProjectVerb(session),
            Config(session),
        };
        Reports.Configure(session, command, "recycle", "", [], [Readable("Describe your bins in sentences.")]);
        return command;
    }

    private static Argument<string?> Date() =>
        new("date") { Arity = ArgumentArity.ZeroOrOne, Description = "year[/month[/day[/index]]]" };

    private static Argument<string?> Limit() =>
        new("limit") { Arity = ArgumentArity.ZeroOrOne, Description = "The maximum number of entries to list." };

    private static Option<bool> Readable(string description) => Flag("--readable", "-H", description);

    private static Option[] AccountOptions() =>
        [
            Flag("--all", "Select the entries of all users (root and administrators only)."),
            Value("--team", "Select the entries that were deleted in this team's directory."),
            Value("--home", "Select the entries that were deleted in this user's home.", "user"),
        ];

    private static Option[] SelectionOptions() =>
        [
            .. AccountOptions(),
            Value("--rid", "Select the entries of the project with this id."),
            Value("--project", "Select the entries of the project that contains this directory."),
        ];

    /// <summary>
    /// Builds <c>recycle project</c>, which creates a bin and then assigns the tree to it by attribute.
    /// </summary>
    private static Command ProjectVerb(Session session)
    {
        var path = new Option<string>("--path")
        {
            Description = "The project directory.",
            Required = true,
            HelpName = "path",
        };
        var acl = new Option<string?>("--acl")
        {
            Description = "An ACL rule for the recycle bin, in the syntax of `eos acl`.",
        };
        var command = new Command("project", "Create a separate recycle bin for a project.") { path, acl };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var target = session.Path(parsed.GetValue(path)!);
                List<KeyValuePair<string, string>> options = [new("path", target)];
                if (parsed.GetValue(acl) is { } rule)
                    options.Add(new("acl", rule));
                var report = await session.Client.AdministerAsync("recycle", "project", [], options, cancel);
                var id = report.Records[0].Pairs.First(p => p.Key == "recycleid").Value;
                var code = await TreeProgress.ShowAsync(session, "changed", take =>
                    session.Client.ChangeAttributesOfTreeAsync(
                        target,
                        [new(Project, id)],
                        "",
                        take: take,
                        cancel: cancel
                    )
                );
                if (code == 0)
                    Reports.Print(session, session.Options.Form, report);
                return code;
            }
        );
        return command;
    }

    private static Command Config(Session session)
    {
        var add = Value("--add-bin", "Enable the recycle bin for this directory tree.");
        var remove = Value("--remove-bin", "Undo --add-bin.");
        Option[] settings =
        [
            Flag("--dump", "Show all settings."),
            Setting(
                "lifetime",
                "The retention time, after which entries are purged: a number followed by s, "
                    + "min, h, d, w, mo or y (minimum: 60 s)."
            ),
            Setting(
                "ratio",
                "Purge expired entries only when usage exceeds this fraction of the bin "
                    + "(0 to 1), and stop 0.1 below it."
            ),
            Setting("size", "The capacity of the bin in bytes, such as 10G, or 0 for no limit."),
            Setting("inodes", "The maximum number of files and directories in the bin, or 0 for no limit."),
            Setting("allowance", "What the bin of each home and team may hold: a share of its quota, a size, or off."),
            Setting("collect-interval", "The interval between scans for expired entries (minimum: 10 s)."),
            Setting("remove-interval", "The interval between purge runs (minimum: 10 s)."),
            Setting("dry-run", "Set to yes to log expired entries instead of purging them."),
            Setting("enforce", "Set to on to use the recycle bin for all deleted files."),
            Setting("enable", "Set to off to disable the recycle bin everywhere."),
        ];
        var command = new Command("config", "Configure the recycle bin (root only).") { add, remove };
        foreach (var setting in settings)
            command.Add(setting);
        var preview = Preview.OfLimits(session, "allowance");
        preview.AddTo(command);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var given = Reports.OptionsOf(parsed, settings).ToList();
            if (!await preview.ShowAsync(parsed, form, [], given, cancel))
                return 0;
            if (parsed.GetValue(add) is null && parsed.GetValue(remove) is null)
            {
                Reports.Print(
                    session,
                    form,
                    await session.Client.AdministerAsync("recycle", "config", [], given, cancel)
                );
                return 0;
            }
            if (session.Options.Claim.Uid != 0)
                throw new EosException(Errno.NotPermitted, "recycle config: you don't have the required privileges");
            var code = 0;
            if (parsed.GetValue(add) is { } typed && session.Path(typed) is var tree)
            {
                var bin =
                    (await session.Client.AdministerAsync("recycle", "", [], cancel: cancel))
                        .Records[0]
                        .Pairs.First(p => p.Key == "recycle-bin")
                        .Value + "/";
                code = await TreeProgress.ShowAsync(session, "changed", take =>
                    session.Client.ChangeAttributesOfTreeAsync(
                        tree,
                        [new(Attribute, bin)],
                        "",
                        take: take,
                        cancel: cancel
                    )
                );
                if (code == 0)
                    session.Out.WriteLine($"success: what is removed below {tree} comes into the recycle bin");
            }
            if (code == 0 && parsed.GetValue(remove) is { } named && session.Path(named) is var other)
            {
                code = await TreeProgress.ShowAsync(session, "changed", take =>
                    session.Client.ChangeAttributesOfTreeAsync(other, [], Attribute, take: take, cancel: cancel)
                );
                if (code == 0)
                    session.Out.WriteLine($"success: deletions below {other} no longer go to the recycle bin");
            }
            return code;
        });
        return command;
    }

    private static Option<string> Setting(string name, string description) =>
        new($"--{name}") { Description = description };
}
