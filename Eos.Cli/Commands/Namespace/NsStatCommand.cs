using System.CommandLine;
using System.Globalization;
using Eos.Cli.Render;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>ns stat</c> command, which prints the <c>ns</c> summary and then the connected node's request counts,
/// execution times, callers and stalls.
/// </summary>
internal static class NsStatCommand
{
    private static readonly string[] Windows = ["5s", "60s", "300s", "3600s"];
    private static readonly Column[] Counts =
    [
        new("command"),
        new("sum", true),
        new("5s", true),
        new("1min", true),
        new("5min", true),
        new("1h", true),
    ];

    private static readonly Column[] Times =
    [
        new("exec(ms)", true),
        new("sigma(ms)", true),
        new("99p(ms)", true),
        new("max(ms)", true),
        new("cumul", true),
    ];

    private static readonly Column[] Limits =
    [
        new("uid"),
        new("threads", true),
        new("sessions", true),
        new("limit", true),
        new("stalls", true),
        new("stalltime", true),
        new("status"),
    ];

    public static Command Build(Session session)
    {
        var all = Symbols.Flag("-a", "--all", "Also break down by user and group.");
        var apps = Symbols.Flag("-x", "--apps", "Also break down by application.");
        var numeric = Symbols.Flag("-n", "--numeric", "Show numeric user and group ids.");
        var reset = Symbols.Flag("--reset", "Reset the counters after printing them.");
        var command = new Command("stat", "Print call counts and execution times for each command.")
        {
            all,
            apps,
            numeric,
            reset,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var options = new (Option<bool> Option, string Name)[] { (all, "all"), (apps, "apps"), (reset, "reset") }
                .Where(o => parsed.GetValue(o.Option))
                .Select(o => KeyValuePair.Create(o.Name, ""));
            var report = await session.Client.AdministerAsync("ns", "stat", [], options, cancel);
            var summary = await NsSummary.FetchAsync(session, cancel);
            if (
                Printing.Rows(
                    session,
                    form,
                    summary.Rows.Concat(report.Records.Select(r => Reports.PairsOf(r, isRow: true)))
                )
            )
                return 0;
            summary.Draw(session.Out);
            Draw(session, report, parsed.GetValue(numeric));
            return 0;
        });
        return command;
    }

    private static void Draw(Session session, Report report, bool numeric)
    {
        var rows = report.Records.Where(r => Value(r, "cmd").Length > 0).ToList();
        Table("who", r => Value(r, "uid") == "all" && Value(r, "gid") == "all", _ => "all", times: true);
        Table("user", r => HasSpecificId(r, "uid"), r => Named(Value(r, "uid"), session.Names.User));
        Table("group", r => HasSpecificId(r, "gid"), r => Named(Value(r, "gid"), session.Names.Group));
        Table("app", r => Value(r, "app").Length > 0, r => Value(r, "app"));
        session.Out.Write(
            Render.Table.Draw(
                Limits,
                [
                    .. report
                        .Records.Where(r => Value(r, "status").Length > 0)
                        .Select(r =>
                            (string[])
                                [
                                    Named(Value(r, "uid"), session.Names.User),
                                    .. Limits.Skip(1).Select(c => Value(r, c.Header)),
                                ]
                        ),
                ]
            )
        );

        void Table(string title, Func<AdminRecord, bool> isOf, Func<AdminRecord, string> owner, bool times = false) =>
            session.Out.Write(
                Render.Table.Draw(
                    [new Column(title), .. Counts, .. times ? Times : []],
                    [
                        .. rows.Where(isOf)
                            .Select(r =>
                                (string[])
                                    [
                                        owner(r),
                                        Value(r, "cmd"),
                                        Value(r, "total"),
                                        .. Windows.Select(w => Value(r, w)),
                                        .. times ? TimesOf(r) : [],
                                    ]
                            ),
                    ]
                )
            );

        string Named(string id, Func<uint, string> name) =>
            numeric ? id : name(uint.Parse(id, CultureInfo.InvariantCulture));
    }

    private static bool HasSpecificId(AdminRecord row, string key) =>
        Value(row, key) is { Length: > 0 } id && id != "all";

    private static string[] TimesOf(AdminRecord row) =>
        [.. new[] { "exec", "execsig", "exec99", "execmax", "cumulexecms" }.Select(key => Value(row, key))];

    private static string Value(AdminRecord row, string key) => row.Pairs.FirstOrDefault(p => p.Key == key).Value ?? "";
}
