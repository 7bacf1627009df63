using System.CommandLine;
using Eos.Api;
using Eos.Cli.Render;
using static Eos.Cli.Commands.Symbols;
using static Eos.Cli.Render.ViewFields;

namespace Eos.Cli.Commands;

/// <summary>The <c>space</c> commands, which manage spaces and show their configuration and capacity.</summary>
internal static class SpaceCommand
{
    private static readonly Column[] Columns =
    [
        new("type"),
        new("name"),
        new("geotag"),
        new("groupsize", true),
        new("groupmod", true),
        new("N(fs)", true),
        new("N(fs-rw)", true),
        new("sum(usedbytes)", true),
        new("sum(capacity)", true),
        new("capacity(rw)", true),
        new("nom.capacity", true),
        new("sched.capacity", true),
        new("usage", true),
        new("quota"),
        new("balancing"),
        new("threshold", true),
        new("wfe"),
        new("ntx", true),
        new("active", true),
        new("intergroup"),
    ];

    private static readonly Column[] IoColumns =
    [
        new("name"),
        new("diskload", true),
        new("diskr-MB/s", true),
        new("diskw-MB/s", true),
        new("ropen", true),
        new("wopen", true),
        new("used-bytes", true),
        new("max-bytes", true),
        new("used-files", true),
        new("max-files", true),
    ];

    public static Command Build(Session session) =>
        new("space", "Manage spaces (storage pools).")
        {
            List(session),
            Reports.Verb(
                session,
                "space",
                "define",
                "Define a space.",
                [
                    Name,
                    new Argument<string?>("groupsize") { Arity = Optional },
                    new Argument<string?>("groupmod") { Arity = Optional },
                ]
            ),
            Reports.Verb(
                session,
                "space",
                "set",
                "Enable or disable a space, including its groups and nodes.",
                [Name, new Argument<string>("on|off")],
                preview: Preview.OfStorage(session, "space", "set")
            ),
            Reports.Verb(session, "space", "rm", "Remove a space that has no filesystems.", [Name]),
            Reports.Verb(
                session,
                "space",
                "config",
                "Configure a space or all its filesystems.",
                [new Argument<string[]>("arguments") { Arity = ArgumentArity.OneOrMore }],
                preview: Preview.OfStorage(session, "space", "config")
            ),
            Reports.Verb(
                session,
                "space",
                "quota",
                "Enable or disable quota enforcement in a space.",
                [Name, new Argument<string>("on|off")]
            ),
            Reports.Verb(session, "space", "status", "Print the configuration of a space, including defaults.", [Name]),
            Reports.Verb(
                session,
                "space",
                "node-set",
                "Change a setting on all nodes of a space.",
                [Name, new Argument<string>("key"), new Argument<string>("value")]
            ),
            Reports.Verb(
                session,
                "space",
                "node-get",
                "Print a setting of the nodes of a space.",
                [Name, new Argument<string>("key")]
            ),
            Reports.Verb(
                session,
                "space",
                "reset",
                "Reload cached state on all nodes. Without options, everything is reloaded.",
                [Name],
                [
                    Flag("--ns", "Reload directories."),
                    Flag("--nsfilesystemview", "Same as --ns."),
                    Flag("--nsfilemap", "Same as --ns."),
                    Flag("--nsdirectorymap", "Same as --ns."),
                    Flag("--mapping", "Reload the system users and groups."),
                    Flag("--egroup", "Not supported."),
                    Flag("--drain", "Not supported."),
                    Flag("--scheduledrain", "Not supported."),
                    Flag("--schedulebalance", "Not supported."),
                ]
            ),
            InspectorCommand.Build(session),
            HealthCommand.Tracker(session),
            GroupServiceCommand(
                session,
                "groupbalancer",
                "Show which groups are too full or too empty.",
                "`status SPACE`."
            ),
            GroupServiceCommand(
                session,
                "groupdrainer",
                "Show the status of group drains, or restart them.",
                "`status SPACE` or `reset SPACE`."
            ),
        };

    private static Command GroupServiceCommand(Session session, string verb, string description, string args) =>
        Reports.Verb(
            session,
            "space",
            verb,
            description,
            [new Argument<string[]>("arguments") { Arity = ArgumentArity.ZeroOrMore, Description = args }],
            [
                Flag("--detail", "Print one line per group or filesystem."),
                new Option<bool>("--all", "--failed") { Description = ArgumentTexts.NoEffect },
            ]
        );

    internal static string[] Cells(SpaceView space)
    {
        var s = space.Sums;
        return
        [
            "spaceview",
            space.Name,
            s.Geotag,
            Key(space, "groupsize"),
            Key(space, "groupmod"),
            Text(s.Filesystems),
            Text(s.Writable),
            HumanSize.Format((long)s.Used),
            HumanSize.Format((long)s.Capacity),
            HumanSize.Format((long)s.CapacityRw),
            Key(space, "nominalsize"),
            HumanSize.Format((long)s.FreeRw),
            Text(FsStatusNames.Filled(s.Used, s.Capacity)),
            Key(space, "quota"),
            Key(space, "balancer"),
            Key(space, "balancer.threshold"),
            Key(space, "wfe"),
            Key(space, "wfe.ntx"),
            "0",
            Key(space, "groupbalancer"),
        ];
    }

    internal static Pairs Record(SpaceView space)
    {
        var s = space.Sums;
        return new Pairs { IsRow = true }
            .Add("type", "spaceview")
            .Add("name", space.Name)
            .Add("cfg.groupsize", Key(space, "groupsize"))
            .Add("cfg.groupmod", Key(space, "groupmod"))
            .Add("nofs", s.Filesystems)
            .Load(s)
            .Rates(s)
            .Network("sum")
            .Streams(s)
            .Add("sum.stat.statfs.usedbytes", s.Used)
            .Add("sum.stat.statfs.freebytes", s.Free)
            .Add("sum.stat.statfs.freebytes?configstatus@rw", s.FreeRw)
            .Add("sum.stat.statfs.capacity", s.Capacity)
            .Add("sum.stat.usedfiles", s.Files)
            .Add("sum.stat.statfs.ffiles", s.InodesFree)
            .Add("sum.stat.statfs.files", s.Inodes)
            .Add("sched.capacity", s.FreeRw)
            .Add("sum.stat.statfs.capacity?configstatus@rw", s.CapacityRw)
            .Add("sum.<n>?configstatus@rw", s.Writable)
            .Add("cfg.quota", Key(space, "quota"))
            .Add("cfg.nominalsize", Key(space, "nominalsize"))
            .Add("cfg.balancer", Key(space, "balancer"))
            .Add("cfg.balancer.threshold", Key(space, "balancer.threshold"))
            .Add("local.balancer.running", 0L)
            .Add("sum.stat.disk.iops?configstatus@rw", 0L)
            .Add("sum.stat.disk.bw?configstatus@rw", 0L);
    }

    private static Argument<string> Name => new("space");
    private static ArgumentArity Optional => ArgumentArity.ZeroOrOne;

    private static Command List(Session session)
    {
        var arguments = new Argument<string[]>("match")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "Filter by a substring of the name.",
        };
        var io = Flag("--io", "Show I/O load and stream counts.");
        var filesystems = Flag("-l", "Also list the filesystems.");
        var silent = Flag("-s", "Suppress output.");
        var list = new Command("ls", "List spaces.") { arguments, io, filesystems, silent };
        foreach (var option in FsCommand.CompatibilityOptions())
            list.Add(option);
        Printing.SetAction(list, session, async (parsed, form, cancel) =>
        {
            var rows = (await session.Client.SpacesAsync(cancel))
                .Rows.Where(s => MatchesFilter(parsed.GetValue(arguments) ?? [], s.Name))
                .ToList();
            if (parsed.GetValue(silent) || Printing.Rows(session, form, rows.Select(Record)))
                return 0;
            session.Out.Write(
                parsed.GetValue(io)
                    ? Table.Draw(IoColumns, [.. rows.Select(s => Io(s.Name, s.Sums))])
                    : Table.Draw(Columns, [.. rows.Select(Cells)])
            );
            if (parsed.GetValue(filesystems))
                await FsCommand.PrintAsync(session, fs => rows.Any(s => s.Name == fs.Report.Identity.Space), cancel);
            return 0;
        });
        return list;
    }

    internal static string[] Io(string name, ViewSums s) =>
        [
            name,
            Text(s.LoadAverage),
            Text(s.ReadRate),
            Text(s.WriteRate),
            Text(s.OpenForRead),
            Text(s.OpenForWrite),
            HumanSize.Format((long)s.Used),
            HumanSize.Format((long)s.Capacity),
            Text(s.Files),
            Text(s.Inodes),
        ];

    internal static IReadOnlyList<Column> ColumnsOfIo(string header) => [new(header), .. IoColumns.Skip(1)];

    private static string Key(SpaceView space, string key) =>
        space.Keys.GetValueOrDefault(key) ?? SpaceDefaults.All[key];
}
