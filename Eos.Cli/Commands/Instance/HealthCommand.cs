using System.CommandLine;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>health</c> command, which reports problems with the instance and the affected files.</summary>
internal static class HealthCommand
{
    private static readonly (string Section, string About)[] Sections =
    [
        ("all", "Run all checks (the default)."),
        ("nodes", "Check only for unavailable filesystems."),
        ("drain", "Check only drains."),
        ("placement", "Check only whether there is space for new files."),
    ];

    public static Command Build(Session session)
    {
        var command = new Command("health", "Report problems with the instance and how to fix them.")
        {
            Files(session),
        };
        Reports.Configure(session, command, "health", "", [], [WithGroups()], HasOnlyTransientProblems);
        foreach (var (section, about) in Sections)
            command.Add(Reports.Verb(session, "health", section, about, flags: [WithGroups()]));
        return command;
    }

    /// <summary>Returns the records of unhealthy files, reading them page by page.</summary>
    public static IAsyncEnumerable<AdminRecord> UnhealthyAsync(
        Session session,
        CancellationToken cancel,
        bool onlyIncomplete = false
    ) => Reports.PagesAsync(session, "health", "files", onlyIncomplete ? [new("incomplete", "")] : [], cancel);

    /// <summary>Builds the <c>tracker</c> command, which is also available as <c>space tracker</c>.</summary>
    public static Command Tracker(Session session) =>
        Listing(
            session,
            new Command("tracker", "List files that were written with too few replicas and are awaiting repair."),
            onlyIncomplete: true,
            _ => null
        );

    /// <summary>Checks whether there are problems and all are transient, ignoring summary and group records.</summary>
    private static bool HasOnlyTransientProblems(Report report) =>
        report.Records.Skip(1).Where(IsProblem).ToList() is [_, ..] problems
        && problems.TrueForAll(problem => problem.ValueOf("transient") == "1");

    private static bool IsProblem(AdminRecord record) =>
        record.ValueOf("contention").Length == 0 && record.ValueOf("status") != "OK";

    private static Option<bool> WithGroups() =>
        new("-a") { Description = "With -m or -j, also print a record for each scheduling group." };

    private static Command Files(Session session)
    {
        var state = new Argument<string?>("state")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "List only files in this state.",
        };
        state.AcceptOnlyFromAmong("lost", "offline", "degraded", "crowded", "surplus");
        var command = new Command("files", "List files that are lost, offline or degraded, or have surplus replicas.")
        {
            state,
        };
        return Listing(session, command, onlyIncomplete: false, parsed => parsed.GetValue(state));
    }

    private static Command Listing(
        Session session,
        Command command,
        bool onlyIncomplete,
        Func<ParseResult, string?> stateOf
    )
    {
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var kept = new List<Pairs>();
            await foreach (var file in UnhealthyAsync(session, cancel, onlyIncomplete))
            {
                if (stateOf(parsed) is { } wanted && file.ValueOf("state") != wanted)
                    continue;
                if (form == Form.Json)
                    kept.Add(Reports.PairsOf(file, isRow: false));
                else
                    session.Out.WriteLine(
                        form == Form.Human ? LineOf(file) : Reports.PairsOf(file, isRow: false).Line()
                    );
            }

            Printing.Rows(session, form, kept);
            return 0;
        });
        return command;
    }

    private static string LineOf(AdminRecord file)
    {
        var faults = file.ValueOf("faults") is { Length: > 0 } known ? $" ({known})" : "";
        var failure = file.ValueOf("failure") is { Length: > 0 } text ? $": its last repair failed: {text}" : "";
        var copies = $"{file.ValueOf("good")}/{file.ValueOf("nstripes")}";
        return $"{file.ValueOf("state"), -8} {copies} {Reports.PathsOf(file)}{faults}{failure}";
    }
}
