using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>ns</c> command, which prints the namespace status, and its subcommands.</summary>
internal static class NsCommand
{
    public static Command Build(Session session)
    {
        var command = new Command("ns", "Show the namespace status: master, leader and totals.")
        {
            NsStatCommand.Build(session),
            NsMasterCommand.Build(session),
            NsCheckCommand.Build(session),
            NsSalvageCommand.Build(session),
            NsCacheCommand.Build(session),
            NsBenchmark.Build(session),
            Reports.Verb(
                session,
                "ns",
                "reserve-ids",
                "Reserve all file and directory ids up to these values, so that they are never allocated.",
                [new Argument<string>("fid"), new Argument<string>("cid")]
            ),
            Reports.Verb(
                session,
                "ns",
                "compact",
                "Schedule metadata compaction with `on [delay [interval [type]]]`, or disable it with `off`.",
                [
                    new Argument<string[]>("order")
                    {
                        Arity = ArgumentArity.OneOrMore,
                        Description =
                            "`off`, or `on` optionally followed by a delay and an interval in seconds "
                            + "and a type (files, directories or all).",
                    },
                ]
            ),
            Unsupported(session, "mutex"),
            WithArguments(session, "drain", "Show or set drain limits.", "`list`, or `set KEY=VALUE`."),
            Tracker(session),
            Unsupported(session, "behaviour"),
        };
        foreach (var verb in QuotaCommand.NamespaceCommands(session))
            command.Add(verb);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var summary = await NsSummary.FetchAsync(session, cancel);
            if (!Printing.Rows(session, form, summary.Rows))
                summary.Draw(session.Out);
            return 0;
        });
        return command;
    }

    private static Command Tracker(Session session)
    {
        var clear = new Command(
            "clear",
            "Cancel running jobs and release their files. The services retry the jobs later."
        );
        Reports.Configure(session, clear, "ns", "tracker clear", [], [Name()]);
        var arguments = new Argument<string[]>("arguments")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "`list`.",
        };
        var tracker = Reports.Verb(
            session,
            "ns",
            "tracker",
            "List files that have a running job.",
            [arguments],
            [Name()]
        );
        tracker.Add(clear);
        return tracker;

        static Option<string> Name() =>
            new("--name") { Description = "The job type: drain, balance, fsck or convert." };
    }

    private static Command Unsupported(Session session, string verb) =>
        WithArguments(session, verb, "Not supported.", "Ignored.");

    private static Command WithArguments(Session session, string verb, string description, string args) =>
        Reports.Verb(
            session,
            "ns",
            verb,
            description,
            [new Argument<string[]>("arguments") { Arity = ArgumentArity.ZeroOrMore, Description = args }]
        );
}
