using System.CommandLine;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>io</c> command, which monitors and limits client I/O.</summary>
internal static class IoCommand
{
    private const string Noun = "io";

    public static Command Build(Session session) =>
        new(Noun, "Monitor and limit client I/O.")
        {
            Reports.Verb(
                session,
                Noun,
                "stat",
                "Print byte and call counts for the last minute, 5 minutes, hour and day, and in total.",
                flags:
                [
                    Flag("-l", "Show overall totals (the default)."),
                    Flag("-a", "Break down by user and group."),
                    Flag("-x", "Break down by application."),
                    Flag("-d", "Break down by domain."),
                    Flag("-t", "Show the top ten users and groups."),
                    Flag("-n", "Show numeric ids instead of names."),
                    Flag("--ss", "Show transfer durations for the last 5 minutes."),
                    Value("--sa", "Report on an interval that ended this many seconds ago."),
                    Value("--si", "The length of the --sa interval in seconds (default: 60)."),
                ]
            ),
            Reports.Verb(
                session,
                Noun,
                "history",
                "Print bytes, requests, latency and errors for the last hour in 10-second intervals.",
                flags: [Flag("--day", "Show the last day in 5-minute intervals.")]
            ),
            Reports.Verb(
                session,
                Noun,
                "enable",
                "Enable I/O statistics, or the features selected by the options.",
                flags: Switches()
            ),
            Reports.Verb(
                session,
                Noun,
                "disable",
                "Disable I/O statistics, or the features selected by the options.",
                flags: Switches()
            ),
            Reports.Verb(session, Noun, "report", "Print the I/O reports for a file.", [new Argument<string>("path")]),
            Reports.Verb(
                session,
                Noun,
                "ns",
                "Rank directory trees by today's reads.",
                flags:
                [
                    Flag("-n", "Rank by number of reads."),
                    Flag("-b", "Rank by bytes read."),
                    Flag("-w", "Cover the last 7 days."),
                    Flag("-f", "List the files that are currently open."),
                    Flag("-100", "Show the top 100 instead of the top 10."),
                    Flag("-1000", "Show the top 1000."),
                    Flag("-10000", "Show the top 10000."),
                    Flag("-a", "Show all entries."),
                ]
            ),
            Shaping(session),
        };

    private static Command Shaping(Session session)
    {
        return new Command("shaping", "Manage traffic shaping: I/O rates, bandwidth limits and reservations.")
        {
            Verb("enable", "Start enforcing the shaping policies."),
            Verb("disable", "Stop enforcing the shaping policies."),
            Verb(
                "ls",
                "Print I/O rates (by application unless specified otherwise).",
                [
                    .. Kinds(),
                    Flag("--nodes", "Show nodes."),
                    Flag("--fs", "Show filesystems."),
                    Flag("--all", "Show all categories."),
                    Flag("--sys", "Also show the state and settings of traffic shaping."),
                    Flag("-n", "Show numeric ids instead of names."),
                    Value("--window", "The time window in seconds (default: 60, maximum: 300)."),
                ]
            ),
            new Command("policy", "Manage instance-wide bandwidth limits and reservations.")
            {
                Verb(
                    "policy ls",
                    "List the policies.",
                    [.. Kinds(), Flag("--controller", "Also show the limits that reservations currently cause.")]
                ),
                Verb(
                    "policy set",
                    "Create or modify a policy. Rates are in bytes per second, such as 10M; "
                        + "0 removes a limit or reservation.",
                    [
                        .. PolicyTargetOptions(),
                        Value("--limit-read", "The maximum read rate."),
                        Value("--limit-write", "The maximum write rate."),
                        Value(
                            "--reservation-read",
                            "The read rate reserved for an application. Other traffic is "
                                + "throttled while it is not met."
                        ),
                        Value(
                            "--reservation-write",
                            "The write rate reserved for an application. Other traffic is "
                                + "throttled while it is not met."
                        ),
                        Flag("--enable", "Enable the policy."),
                        Flag("--disable", "Disable the policy without removing it."),
                    ]
                ),
                Verb("policy rm", "Remove a policy.", PolicyTargetOptions()),
            },
            new Command("pressure", "Check whether reservations are being met.")
            {
                Verb("pressure ls", "Print the rate and pressure of each reservation on each node."),
            },
            new Command("config", "Manage traffic shaping settings.")
            {
                Verb("config ls", "Print whether traffic shaping is enabled, and its settings."),
                Verb("config set", "Change traffic shaping settings.", Settings()),
            },
        };

        Command Verb(string args, string description, Option[]? flags = null)
        {
            var command = new Command(args.Split(' ')[^1], description);
            Reports.Configure(session, command, Noun, $"shaping {args}", [], flags ?? []);
            return command;
        }
    }

    /// <summary>Returns the shaping options. The node rejects the hidden CERN EOS options with a reason.</summary>
    private static Option[] Settings() =>
        [
            Value("--limits", "Whether limits are enforced: `enabled` or `disabled`."),
            Value("--reservations", "Whether reservations are enforced: `enabled` or `disabled`."),
            Value(
                "--controller-min-limit",
                "The minimum rate per node for traffic throttled by a reservation (default: 1 MiB/s)."
            ),
            Value(
                "--io-pressure-threshold",
                "The pressure, from 0 to 1, at which other traffic is throttled (default: 0.5)."
            ),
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
            Flag("-r", "Daily report files."),
            Flag("-n", "Per-path reports, used by `io report`."),
            Flag("-p", "Popularity statistics, used by `io ns`."),
            Value("--udp", "Delivery of each report as a UDP datagram to ADDRESS:PORT."),
        ];

    private static Option[] Kinds() =>
        [Flag("--apps", "Show applications."), Flag("--users", "Show users."), Flag("--groups", "Show groups.")];

    private static Option[] PolicyTargetOptions() =>
        [
            Value("--app", "The application that the policy applies to."),
            Value("--uid", "The user that the policy applies to."),
            Value("--gid", "The group that the policy applies to."),
        ];
}
