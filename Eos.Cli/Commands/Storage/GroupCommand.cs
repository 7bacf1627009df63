using System.CommandLine;
using Eos.Api;
using Eos.Cli.Render;
using static Eos.Cli.Commands.Symbols;
using static Eos.Cli.Render.ViewFields;

namespace Eos.Cli.Commands;

/// <summary>The <c>group</c> commands. A group is a set of filesystems that holds all replicas of a file.</summary>
internal static class GroupCommand
{
    private static readonly Column[] Columns =
    [
        new("type"),
        new("name"),
        new("status"),
        new("geotag(avg)"),
        new("N(fs)", true),
        new("dev(filled)", true),
        new("avg(filled)", true),
        new("sig(filled)", true),
        new("bal-shd", true),
    ];

    public static Command Build(Session session) =>
        new("group", "Manage scheduling groups.")
        {
            List(session),
            Reports.Verb(
                session,
                "group",
                "set",
                "Enable, disable or drain a group.",
                [Name, new Argument<string>("on|off|drain")],
                preview: Preview.OfStorage(session, "group", "set")
            ),
            Reports.Verb(session, "group", "rm", "Remove a group that has no filesystems.", [Name]),
        };

    internal static string[] Cells(GroupView group) =>
        [
            "groupview",
            group.Name,
            group.Status,
            group.Sums.Geotag,
            Text(group.Sums.Filesystems),
            Text(group.Sums.FilledDeviation),
            Text(group.Sums.FilledAverage),
            Text(group.Sums.FilledSigma),
            "0",
        ];

    internal static Pairs Record(GroupView group)
    {
        var s = group.Sums;
        return new Pairs { IsRow = true }
            .Add("type", "groupview")
            .Add("cfg.status", group.Status)
            .Add("name", group.Name)
            .Add("nofs", s.Filesystems)
            .Load(s)
            .Rates(s)
            .Network("sum")
            .Streams(s)
            .Add("sum.stat.statfs.usedbytes", s.Used)
            .Add("sum.stat.statfs.freebytes", s.Free)
            .Add("sum.stat.statfs.capacity", s.Capacity)
            .Add("sum.stat.usedfiles", s.Files)
            .Add("sum.stat.statfs.ffree", s.InodesFree)
            .Add("sum.stat.statfs.files", s.Inodes)
            .Filled(s)
            .Add("local.balancer.running", 0L)
            .Add("sum.stat.statfs.fused", s.InodesUsed());
    }

    private static Argument<string> Name => new("group");

    private static Command List(Session session)
    {
        var arguments = new Argument<string[]>("match")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "Filter by a substring of the name.",
        };
        var io = Flag("--io", "--IO", "Show I/O load and stream counts.");
        var filesystems = Flag("-l", "Also list the filesystems.");
        var silent = Flag("-s", "Suppress output.");
        var list = new Command("ls", "List groups.") { arguments, io, filesystems, silent };
        foreach (var option in FsCommand.CompatibilityOptions())
            list.Add(option);
        Printing.SetAction(list, session, async (parsed, form, cancel) =>
        {
            var rows = (await session.Client.GroupsAsync(cancel))
                .Rows.Where(g => MatchesFilter(parsed.GetValue(arguments) ?? [], g.Name))
                .ToList();
            if (parsed.GetValue(silent) || Printing.Rows(session, form, rows.Select(Record)))
                return 0;
            session.Out.Write(
                parsed.GetValue(io)
                    ? Table.Draw(
                        SpaceCommand.ColumnsOfIo("name"),
                        [.. rows.Select(g => SpaceCommand.Io(g.Name, g.Sums))]
                    )
                    : Table.Draw(Columns, [.. rows.Select(Cells)])
            );
            if (parsed.GetValue(filesystems))
                await FsCommand.PrintAsync(session, fs => rows.Any(g => g.Name == fs.Report.Identity.Group), cancel);
            return 0;
        });
        return list;
    }
}
