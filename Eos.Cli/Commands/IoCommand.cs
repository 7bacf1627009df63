using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>`io`: what clients read and write, and their limits.</summary>
internal static class IoCommand
{
    private const string Noun = "io";

    public static Command Build(Session session) =>
        new(Noun, "Statistics, reports and limits of what clients read and write.")
        {
            Reports.Verb(
                session,
                Noun,
                "stat",
                "Print bytes and calls of the last minute, 5 minutes, hour and day, and in all.",
                flags:
                [
                    Flag("-l", "The sum of all; the default."),
                    Flag("-a", "By user and group."),
                    Flag("-x", "By application."),
                    Flag("-d", "By domain."),
                    Flag("-t", "The ten users and groups with the highest totals."),
                    Flag("-n", "Numbers in place of names."),
                    Flag("--ss", "How long the transfers of the last 5 minutes took."),
                    Value("--sa", "An interval that ended so many seconds ago."),
                    Value("--si", "The seconds of that interval; default 60."),
                ]
            ),
            Reports.Verb(
                session,
                Noun,
                "history",
                "Print bytes, requests, latency and errors of the last hour, by ten seconds.",
                flags: [Flag("--day", "Of the last day, by five minutes.")]
            ),
            Reports.Verb(session, Noun, "enable", "Switch statistics on, or what the options name.", flags: Switches()),
            Reports.Verb(
                session,
                Noun,
                "disable",
                "Switch statistics off, or what the options name.",
                flags: Switches()
            ),
            Reports.Verb(session, Noun, "report", "Print the reports of a file.", [new Argument<string>("path")]),
            Reports.Verb(
                session,
                Noun,
                "ns",
                "Rank directories by today's reads below them.",
                flags:
                [
                    Flag("-n", "By the number of reads."),
                    Flag("-b", "By bytes."),
                    Flag("-w", "Of the last 7 days."),
                    Flag("-f", "List the files that are open now."),
                    Flag("-100", "The first 100; default 10."),
                    Flag("-1000", "The first 1000."),
                    Flag("-10000", "The first 10000."),
                    Flag("-a", "All."),
                ]
            ),
            Shaping(session),
        };

    private static Command Shaping(Session session)
    {
        return new Command("shaping", "Rates, limits and reservations.")
        {
            Verb("enable", "Apply the policies."),
            Verb("disable", "Stop applying the policies."),
            Verb(
                "ls",
                "Print rates; by default of applications.",
                [
                    .. Kinds(),
                    Flag("--nodes", "Of nodes."),
                    Flag("--fs", "Of filesystems."),
                    Flag("--all", "Of all these."),
                    Flag("-n", "Numbers in place of names."),
                    Value("--window", "Seconds to look back, up to 300; default 60."),
                ]
            ),
            new Command("policy", "Limits and reservations, for the whole instance.")
            {
                Verb("policy ls", "List the policies.", Kinds()),
                Verb(
                    "policy set",
                    "Make or change a policy. Rates are bytes a second, such as 10M; 0 removes one.",
                    [
                        .. Subjects(),
                        Value("--limit-read", "The most that it reads."),
                        Value("--limit-write", "The most that it writes."),
                        Value("--reservation-read", "Others are slowed while an application gets less."),
                        Value("--reservation-write", "The same for writing."),
                        Flag("--enable", "The policy counts."),
                        Flag("--disable", "The policy is kept, and does not count."),
                    ]
                ),
                Verb("policy rm", "Remove a policy.", Subjects()),
            },
            new Command("pressure", "Whether reservations are met.")
            {
                Verb("pressure ls", "Print rate and pressure of each reservation at each node."),
            },
            new Command("config", "The state of shaping.")
            {
                Verb("config ls", "Print whether shaping is on, and its settings."),
                Verb("config set", "Change settings of shaping.", Settings()),
            },
        };

        Command Verb(string words, string description, Option[]? flags = null)
        {
            var command = new Command(words.Split(' ')[^1], description);
            Reports.Fill(session, command, Noun, $"shaping {words}", [], flags ?? []);
            return command;
        }
    }

    /// <summary>The hidden ones are those of CERN's EOS that the node refuses with a reason.</summary>
    private static Option[] Settings() =>
        [
            Value("--limits", "`enabled` or `disabled`: whether the limits of policies count."),
            Value("--reservations", "The same for their reservations."),
            Value("--controller-min-limit", "What others keep at a node beside a reservation; default 1 MiB/s."),
            Value("--io-pressure-threshold", "Others are slowed from this pressure on, 0 to 1; default 0.5."),
            .. from name in (string[])
                [
                    "--estimators-period",
                    "--policy-period",
                    "--report-period",
                    "--system-window",
                    "--detail",
                    "--detail-auto",
                    "--active-node-rate-threshold",
                    "--max-delay",
                    "--gc-idle",
                ]
            select new Option<string>(name) { Hidden = true },
        ];

    private static Option[] Switches() =>
        [
            Flag("-r", "A report file for each day."),
            Flag("-n", "Reports by path, for `io report`."),
            Flag("-p", "Popularity, for `io ns`."),
            Value("--udp", "Each report as a datagram to ADDRESS:PORT."),
        ];

    private static Option[] Kinds() =>
        [Flag("--apps", "Of applications."), Flag("--users", "Of users."), Flag("--groups", "Of groups.")];

    private static Option[] Subjects() =>
        [Value("--app", "For an application."), Value("--uid", "For a user."), Value("--gid", "For a group.")];

    private static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    private static Option<string> Value(string name, string description) => new(name) { Description = description };
}
