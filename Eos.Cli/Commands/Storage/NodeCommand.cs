using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Cli.Render;
using static Eos.Cli.Commands.Symbols;
using static Eos.Cli.Render.ViewFields;

namespace Eos.Cli.Commands;

/// <summary>The <c>node</c> commands, which manage the nodes that host filesystems.</summary>
internal static class NodeCommand
{
    private static readonly Column[] Columns =
    [
        new("type"),
        new("hostport"),
        new("geotag"),
        new("status"),
        new("activated"),
        new("heartbeatdelta", true),
        new("nofs", true),
    ];

    private static readonly Column[] SystemColumns =
    [
        new("hostport"),
        new("geotag"),
        new("vsize", true),
        new("rss", true),
        new("threads", true),
        new("sockets", true),
        new("kworkers", true),
        new("eos"),
        new("engine"),
        new("kernel version"),
        new("start"),
        new("uptime", true),
    ];

    public static Command Build(Session session) =>
        new("node", "Manage nodes.")
        {
            List(session),
            Reports.Verb(
                session,
                "node",
                "set",
                "Enable or disable a node.",
                [Name, new Argument<string>("on|off")],
                preview: Preview.OfStorage(session, "node", "set")
            ),
            RosterCommands.Drain(session),
            RosterCommands.Resume(session),
            RosterCommands.Forget(session),
            Reports.Verb(
                session,
                "node",
                "token",
                "Print a join token for one new node.",
                flags: [Value("--host", "Join through any node that has this DNS name.", "name")]
            ),
            Reports.Verb(
                session,
                "node",
                "replace",
                "Declare a node and its disks permanently lost, and print a join token for its replacement.",
                [new Argument<string>("node") { Description = "The name, host or address of the lost node." }]
            ),
            Reports.Verb(session, "node", "rm", "Remove a node that has no filesystems.", [Name]),
            Reports.Verb(
                session,
                "node",
                "config",
                "Configure a node. Filesystem settings are applied to all of its filesystems.",
                [Name, new Argument<string>("key=value")],
                preview: Preview.OfStorage(session, "node", "config")
            ),
            Reports.Verb(session, "node", "status", "Show the detailed status of a node.", [Name]),
            Reports.Verb(
                session,
                "node",
                "txgw",
                "Set a node's transfer gateway flag. The flag is stored but has no effect.",
                [Name, new Argument<string>("on|off")]
            ),
            Reports.Verb(
                session,
                "node",
                "proxygroupadd",
                "Add a node to a proxy group. The membership is stored but has no effect.",
                [new Argument<string>("group"), Name]
            ),
            Reports.Verb(
                session,
                "node",
                "proxygrouprm",
                "Remove a node from a proxy group.",
                [new Argument<string>("group"), Name]
            ),
            Reports.Verb(session, "node", "proxygroupclear", "Remove a node from all proxy groups.", [Name]),
        };

    internal static string[] Cells(NodeView node) =>
        [
            "nodesview",
            node.Name,
            node.Geotag,
            FsStatusNames.NameOf(node.Active),
            node.Status,
            HeartbeatSeconds(node).ToString(CultureInfo.InvariantCulture),
            Text(node.Sums.Filesystems),
        ];

    /// <summary>Returns the monitoring record of a node, with the same keys and key order as CERN's EOS.</summary>
    internal static Pairs Record(NodeView node)
    {
        var s = node.Sums;
        return new Pairs { IsRow = true }
            .Add("type", "nodesview")
            .Add("hostport", node.Name)
            .Add("status", FsStatusNames.NameOf(node.Active))
            .Add("cfg.status", node.Status)
            .Add("heartbeatdelta", HeartbeatSeconds(node))
            .Add("nofs", s.Filesystems)
            .Load(s)
            .Rates(s)
            .Network("cfg")
            .Streams(s)
            .Bytes(s)
            .Inodes(s)
            .Add("local.balancer.running", 0L)
            .AddAll(node.System.Fields().Select(f => KeyValuePair.Create("cfg." + f.Key, f.Value)))
            .Add("sum.stat.disk.iops?configstatus@rw", 0L)
            .Add("sum.stat.disk.bw?configstatus@rw", 0L)
            .Add("cfg.stat.geotag", node.Geotag)
            .Add("clockoffset", node.ClockOffset.TotalSeconds);
    }

    /// <summary>Returns the table cells that show the resource usage of a node's process.</summary>
    private static string[] SystemCells(NodeView node)
    {
        var values = node.System.Fields().ToDictionary();
        return
        [
            node.Name,
            node.Geotag,
            .. new[] { "vsize", "rss" }.Select(key =>
                HumanSize.Format(
                    long.Parse(values.GetValueOrDefault($"stat.sys.{key}", "0"), CultureInfo.InvariantCulture)
                )
            ),
            .. new[]
            {
                "threads",
                "sockets",
                "kworkers",
                "eos.version",
                "xrootd.version",
                "kernel",
                "eos.start",
                "uptime",
            }.Select(key => values.GetValueOrDefault($"stat.sys.{key}", "")),
        ];
    }

    private static Argument<string> Name => new("node");

    private static Command List(Session session)
    {
        var arguments = new Argument<string[]>("match")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "Filter by a substring of host:port.",
        };
        var io = Flag("--io", "Show I/O load and stream counts.");
        var filesystems = Flag("-l", "Also list the filesystems.");
        var silent = Flag("-s", "Suppress output.");
        var brief = Flag("-b", "Print host names without the domain.");
        var system = Flag("--sys", "Show process and host statistics.");
        var faults = Flag("--fsck", "Show fsck error counts.");
        var list = new Command("ls", "List nodes.") { arguments, io, system, faults, filesystems, silent, brief };
        Printing.SetAction(list, session, async (parsed, form, cancel) =>
        {
            var rows = (await session.Client.NodesAsync(cancel))
                .Rows.Where(n => MatchesFilter(parsed.GetValue(arguments) ?? [], n.Name))
                .ToList();
            if (parsed.GetValue(silent) || Printing.Rows(session, form, rows.Select(Record)))
                return 0;
            var shown = parsed.GetValue(brief) ? rows.Select(n => n with { Name = WithoutDomain(n.Name) }) : rows;
            session.Out.Write(
                parsed.GetValue(io)
                    ? Table.Draw(
                        SpaceCommand.ColumnsOfIo("hostport"),
                        [.. shown.Select(n => SpaceCommand.Io(n.Name, n.Sums))]
                    )
                : parsed.GetValue(system) ? Table.Draw(SystemColumns, [.. shown.Select(SystemCells)])
                : Table.Draw(Columns, [.. shown.Select(Cells)])
            );
            foreach (var node in rows)
                if (node.ClockProblem is { } problem)
                    session.Out.WriteLine($"warning: {node.Name}: {problem}");
            if (parsed.GetValue(faults))
                await FsCommand.PrintAsync(session, IsShown, cancel, FsTables.Kind.Fsck);
            if (parsed.GetValue(filesystems))
                await FsCommand.PrintAsync(session, IsShown, cancel);
            return 0;

            bool IsShown(FsView fs) => rows.Any(n => n.Name == fs.Report.Identity.Node);
        });
        return list;
    }

    private static long HeartbeatSeconds(NodeView node) => (long)node.HeartbeatAge.TotalSeconds;
}
