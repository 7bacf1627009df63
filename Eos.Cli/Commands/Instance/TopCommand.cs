using System.CommandLine;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>top</c> command, which periodically shows the users and applications with the most I/O.</summary>
internal static class TopCommand
{
    private const int WindowSeconds = 5;
    private const int RowsOfEach = 10;
    private const string ClearScreen = "\e[H\e[2J";

    public static Command Build(Session session)
    {
        var count = new Option<uint?>("--count", "-n")
        {
            Description = "Exit after this many updates (default: unlimited on a terminal, otherwise 1).",
            HelpName = "N",
        };
        var delay = new Option<string>("--delay", "-d")
        {
            Description = "The interval between updates (default: 2).",
            HelpName = "seconds",
        };
        var command = new Command("top", "Show live I/O rates of the busiest users and applications.") { count, delay };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var pause = GlobalOptions.ParseTimeout(parsed.GetValue(delay) ?? "2");
            var pictures = parsed.GetValue(count) ?? (session.ShowsProgress ? uint.MaxValue : 1);
            for (var shown = 0u; shown < pictures; shown++)
            {
                if (shown > 0)
                    await Task.Delay(pause, cancel);
                await ShowAsync(session, form, cancel);
            }
            return 0;
        });
        return command;
    }

    private static async Task ShowAsync(Session session, Form form, CancellationToken cancel)
    {
        KeyValuePair<string, string>[] options = [new("users", ""), new("apps", ""), new("window", $"{WindowSeconds}")];
        var report = await session.Client.AdministerAsync("io", "shaping ls", [], options, cancel);
        var busiest = report
            .Records.OrderByDescending(row => Number(row, "read_rate_bps") + Number(row, "write_rate_bps"))
            .ToList();
        if (!Printing.Rows(session, form, busiest.Select(row => Reports.PairsOf(row, isRow: true))))
        {
            var users = busiest.FindAll(row => row.ValueOf("type") == "uid");
            session.Out.WriteLine(
                $"{(session.ShowsProgress ? ClearScreen : "")}last {WindowSeconds} s: "
                    + $"read {Rate(users, "read_rate_bps")}, written {Rate(users, "write_rate_bps")}"
            );
            session.Out.Write(Draw("user", users));
            session.Out.Write(Draw("application", busiest.Except(users)));
        }
        await session.Out.FlushAsync(cancel);
    }

    private static string Draw(string title, IEnumerable<AdminRecord> rows) =>
        Table.Draw(
            [new(title, false), new("read", true), new("written", true), new("reads/s", true), new("writes/s", true)],
            [
                .. rows.Take(RowsOfEach)
                    .Select(row =>
                        new[]
                        {
                            PlainText.OneLine(row.ValueOf("id")),
                            Rate([row], "read_rate_bps"),
                            Rate([row], "write_rate_bps"),
                            row.ValueOf("read_iops"),
                            row.ValueOf("write_iops"),
                        }
                    ),
            ]
        );

    private static string Rate(IEnumerable<AdminRecord> rows, string key) =>
        $"{HumanSize.WithUnit(rows.Sum(row => Number(row, key)), isBinary: false)}/s";

    private static long Number(AdminRecord row, string key) => long.Parse(row.ValueOf(key));
}
