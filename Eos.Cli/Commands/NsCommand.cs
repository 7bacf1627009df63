using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>`ns [-m]` and what stands behind it.</summary>
internal static class NsCommand
{
    public static Command Build(Session session)
    {
        var command = new Command("ns", "Print the state of the namespace: master, leader, totals.")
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
                "Never use file and directory ids up to these.",
                [new Argument<string>("fid"), new Argument<string>("cid")]
            ),
            Reports.Verb(
                session,
                "ns",
                "compact",
                "Compact the metadata: `on [delay [interval [type]]]` in seconds, or `off`.",
                [
                    new Argument<string[]>("order")
                    {
                        Arity = ArgumentArity.OneOrMore,
                        Description =
                            "`on` or `off`; after `on` the delay, the interval, and files, directories " + "or all.",
                    },
                ]
            ),
            Refused(session, "mutex"),
            WithWords(session, "drain", "Show or set the limits of drains.", "`list`, or `set KEY=VALUE`."),
            Tracker(session),
            Refused(session, "behaviour"),
        };
        foreach (var verb in QuotaCommand.OfNamespace(session))
            command.Add(verb);
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var form = printing.Form(parsed, session);
                var summary = await NsSummary.AskAsync(session, cancel);
                if (!Printing.Rows(session, form, summary.Rows))
                    summary.Draw(session.Out);
                return 0;
            }
        );
        return command;
    }

    private static Command Tracker(Session session)
    {
        var clear = new Command("clear", "Give up running jobs, which frees their files. Services try them again.");
        Reports.Fill(session, clear, "ns", "tracker clear", [], [Name()]);
        var words = new Argument<string[]>("words") { Arity = ArgumentArity.ZeroOrMore, Description = "`list`." };
        var tracker = Reports.Verb(session, "ns", "tracker", "List files that have a running job.", [words], [Name()]);
        tracker.Add(clear);
        return tracker;

        static Option<string> Name() => new("--name") { Description = "drain, balance, fsck or convert." };
    }

    private static Command Refused(Session session, string verb) =>
        WithWords(session, verb, "Not available.", "Ignored.");

    private static Command WithWords(Session session, string verb, string description, string words) =>
        Reports.Verb(
            session,
            "ns",
            verb,
            description,
            [new Argument<string[]>("words") { Arity = ArgumentArity.ZeroOrMore, Description = words }]
        );
}
