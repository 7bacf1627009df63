using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>debug</c> and <c>rtlog</c> commands, which set log levels and print recent log messages.</summary>
internal static class LogCommands
{
    public static Command BuildDebug(Session session)
    {
        var level = new Argument<string>("level")
        {
            Description = "get, this, or a log level: debug, info, notice, warning, err, crit, alert or emerg.",
        };
        var node = new Argument<string?>("node")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description =
                "A node name, host:port, /eos/host:port/mgm|fst, or * for all nodes (the default). "
                + "After `this`, specify the log level instead.",
        };
        var filter = new Option<string?>("--filter")
        {
            Description = "A comma-separated list of log sources to exclude from rtlog.",
        };
        var command = new Command(
            "debug",
            "Show or set the log level of nodes. A change lasts until the node restarts."
        )
        {
            level,
            node,
            filter,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var arg = parsed.GetValue(level)!;
            var where = parsed.GetValue(node);
            var isGet = arg == "get" || arg == "this" && where is null;
            string[] args = (arg, where) switch
            {
                ("get", _) => [where ?? "*"],
                ("this", null) => ["."],
                ("this", _) => [where, "."],
                _ => [arg, where ?? "*"],
            };
            IEnumerable<KeyValuePair<string, string>> options = parsed.GetValue(filter) is { } sources
                ? [KeyValuePair.Create("filter", sources)]
                : [];
            Reports.Print(
                session,
                form,
                await session.Client.AdministerAsync("debug", isGet ? "get" : "set", args, options, cancel)
            );
            return 0;
        });
        return command;
    }

    public static Command BuildRealTime(Session session)
    {
        var command = new Command("rtlog", "Print recent log messages from nodes.");
        Reports.Configure(
            session,
            command,
            "rtlog",
            "",
            [
                new Argument<string>("node")
                {
                    Description =
                        "A node name, host:port, /eos/host:port/mgm|fst, * for all nodes, or . "
                        + "for the node you are connected to.",
                },
                new Argument<string?>("seconds")
                {
                    Arity = ArgumentArity.ZeroOrOne,
                    Description = "The maximum age of messages in seconds (default: 3600).",
                },
                new Argument<string?>("level")
                {
                    Arity = ArgumentArity.ZeroOrOne,
                    Description = "The minimum log level (default: err).",
                },
                new Argument<string?>("filter")
                {
                    Arity = ArgumentArity.ZeroOrOne,
                    Description = "Print only lines that contain this text.",
                },
            ],
            []
        );
        return command;
    }
}
