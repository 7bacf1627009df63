using System.CommandLine;
using System.Globalization;
using Eos.Cli.Render;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>quota</c> commands, which manage the usage and limits of users, groups and projects.</summary>
internal static class QuotaCommand
{
    private static readonly string[] ValueHeaders =
    [
        "used bytes",
        "logi bytes",
        "used files",
        "aval bytes",
        "aval logib",
        "aval files",
        "filled[%]",
        "vol-status",
        "ino-status",
    ];

    public static Command Build(Session session)
    {
        var command = new Command("quota", "Show quota usage and limits for you and your projects.")
        {
            List(
                session,
                new Command("ls", "Show usage and limits for all quota nodes, or for the one that contains a path."),
                "ls"
            ),
            Reports.Verb(
                session,
                "quota",
                "left",
                "Show how much you can still store in your home, or in another directory.",
                [new Argument<string?>("path") { Arity = ArgumentArity.ZeroOrOne, Description = "A directory." }],
                [Flag("--teams", "Also show the directories of your teams.")]
            ),
            Reports.Verb(
                session,
                "quota",
                "buckets",
                "Set whether the buckets of existing users count against the quota of their homes.",
                [
                    new Argument<string>("state") { Description = "on or off. It is on for new users." },
                    new Argument<string[]>("user") { Description = "User names (default: all users)." },
                ]
            ),
            Reports.Verb(
                session,
                "quota",
                "set",
                "Set a volume (-v) or file count (-i) limit for a user (-u) or group (-g) on a "
                    + "directory (-p), which becomes a quota node.",
                [LastPath()],
                [
                    User(),
                    Group(),
                    Value(
                        "-v",
                        "The volume limit in bytes on disk, including all replicas: with two, 100G holds 50 GB of "
                            + "files. Suffixes are powers of 1000, as in 500M, 10G or 2T.",
                        "bytes"
                    ),
                    Value("-i", "The maximum number of files.", "number"),
                    Path(),
                    Flag(
                        "--enforce",
                        "Enforce the limits of this quota node, even if the space does not enforce quota."
                    ),
                ],
                Preview.OfLimits(session, "quota")
            ),
            Reports.Verb(
                session,
                "quota",
                "rm",
                "Remove the volume limit (-v), the file count limit (-i) or both for a user "
                    + "(-u) or group (-g) on a quota node (-p).",
                [LastPath()],
                [
                    User(),
                    Group(),
                    Flag("-v", "Remove the volume limit."),
                    Flag("-i", "Remove the file count limit."),
                    Path(),
                ]
            ),
            RemoveNode(session),
        };
        return List(session, command, "");
    }

    /// <summary>Builds the <c>ns</c> subcommands that recompute or override tree sizes and quota usage.</summary>
    public static IEnumerable<Command> NamespaceCommands(Session session) =>
        [
            Reports.Verb(
                session,
                "ns",
                "recompute_tree_size",
                "Recompute the size of a directory tree.",
                [new Argument<string>("path")],
                [Value("--depth", "The maximum depth below the path (default: unlimited).")]
            ),
            Reports.Verb(
                session,
                "ns",
                "recompute_quotanode",
                "Discard the overrides of update_quotanode and return to the actual usage.",
                [new Argument<string>("path")]
            ),
            Reports.Verb(
                session,
                "ns",
                "update_quotanode",
                "Override the recorded usage of a user or group.",
                [new Argument<string[]>("arguments") { Arity = ArgumentArity.OneOrMore }]
            ),
        ];

    private static Command List(Session session, Command command, string verb)
    {
        var path = new Argument<string?>("path")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "Show only the quota node that contains this path.",
            Hidden = verb.Length == 0, // Otherwise the help of every subcommand would list this argument.
        };
        Option[] flags =
        [
            Flag("-n", "Show numeric user and group ids."),
            Flag("--charged", "Count buckets, and snapshots beyond their allowance, where they are charged."),
            User(),
            Group(),
            Path(),
            Value("-x", "Same as -p.", "path"),
            Value("-q", "Same as -p, but the path must be a quota node.", "path"),
        ];
        command.Arguments.Add(path);
        foreach (var flag in flags)
            command.Options.Add(flag);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var options = Reports.OptionsOf(parsed, flags);
            var report = await session.Client.AdministerAsync(
                "quota",
                verb,
                parsed.GetValue(path) is { } only ? [only] : [],
                options,
                cancel
            );
            if (form != Form.Human)
                Reports.Print(session, form, report, isRow: true);
            else
                Draw(session.Out, report);
            return 0;
        });
        return command;
    }

    private static Command RemoveNode(Session session)
    {
        var (path, last) = (Path(), LastPath());
        var sure = Flag("--really-want", "Do not ask for confirmation. Required without a terminal.");
        var command = new Command(
            "rmnode",
            "Remove a quota node. Its usage is then charged to the enclosing quota node."
        )
        {
            path,
            sure,
            last,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var node = parsed.GetValue(path) ?? parsed.GetValue(last) ?? "";
                if (!parsed.GetValue(sure))
                {
                    var question = $"Do you really want to delete the quota node {node} ? Type yes => ";
                    Confirmation.Ask(
                        session,
                        $"the deletion of the quota node {node}",
                        question,
                        "yes",
                        "--really-want"
                    );
                }
                Reports.Print(
                    session,
                    session.Options.Form,
                    await session.Client.AdministerAsync(
                        "quota",
                        "rmnode",
                        [],
                        [KeyValuePair.Create("p", node)],
                        cancel
                    )
                );
                return 0;
            }
        );
        return command;
    }

    /// <summary>Prints a user table and a group table for each quota node, each followed by its totals.</summary>
    private static void Draw(TextWriter output, Report report)
    {
        foreach (
            var node in report
                .Records.Select(r => r.Pairs.ToDictionary(p => p.Key, p => p.Value))
                .GroupBy(r => r["space"])
        )
        {
            output.WriteLine($"┏━> Quota Node: {node.Key}");
            foreach (var kind in new[] { ("user", "uid"), ("group", "gid") })
            {
                var rows = node.Where(r => r.ContainsKey(kind.Item2)).ToList();
                foreach (
                    var part in new[]
                    {
                        rows.Where(r => r[kind.Item2] != "ALL"),
                        rows.Where(r => r[kind.Item2] == "ALL"),
                    }
                )
                    output.Write(
                        Table.Draw(
                            [new Column(kind.Item1), .. ValueHeaders.Select((v, i) => new Column(v, i < 7))],
                            [.. part.Select(r => Cells(r, kind.Item2))]
                        )
                    );
            }
            output.WriteLine();
        }
    }

    private static string[] Cells(Dictionary<string, string> row, string kind) =>
        [
            row[kind],
            Size(row["usedbytes"]),
            Size(row["usedlogicalbytes"]),
            Size(row["usedfiles"]),
            Size(row["maxbytes"]),
            Size(row["maxlogicalbytes"]),
            Size(row["maxfiles"]),
            row["maxbytes"] == "0" ? "-" : row["percentageusedbytes"],
            row["statusbytes"],
            row["statusfiles"],
        ];

    private static string Size(string number) =>
        HumanSize.Format((long)Math.Min(ulong.Parse(number, CultureInfo.InvariantCulture), long.MaxValue));

    private static Argument<string?> LastPath() =>
        new("path") { Arity = ArgumentArity.ZeroOrOne, Description = "Same as -p." };

    private static Option<string> Path() => Value("-p", "The quota node, or a path below it.", "path");

    private static Option<string> User() => Value("-u", "A user name or uid.", "user");

    private static Option<string> Group() =>
        Value("-g", "A group name or gid. Group 99 is the project quota, which all users share.", "group");
}
