using System.CommandLine;
using Eos.Cli;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>convert</c> and <c>file convert</c> commands, which move files to another layout, space or group.
/// </summary>
internal static class ConvertCommand
{
    private const string Service = "converter";

    public static Command Build(Session session) =>
        new("convert", "Convert files to another layout, space or group.")
        {
            OfFile(session, "file", job => $"Scheduled conversion job: {job}"),
            Rule(session),
            Reports.Verb(
                session,
                "convert",
                "config",
                "Show or change converter settings.",
                [
                    new Argument<string[]>("arguments")
                    {
                        Arity = ArgumentArity.OneOrMore,
                        Description = "`list`, or `set KEY=VALUE`.",
                    },
                ]
            ),
            Queue(session, "list", "queue", "List unfinished conversions."),
            Queue(session, "clear", "clear", "Cancel all unfinished conversions."),
        };

    /// <summary>Builds the <c>file convert</c> command.</summary>
    public static Command OfFile(Session session) =>
        OfFile(session, "convert", job => $"success: pushed conversion job '{job}'");

    private static Command OfFile(Session session, string name, Func<string, string> say)
    {
        var path = new Argument<string>("path");
        var arguments = new Argument<string[]>("target")
        {
            Arity = new ArgumentArity(0, 4),
            Description =
                "The target layout (replica:2, raid6, rs:8+3 or a hexadecimal id), space or "
                + "group, placement policy and checksum type.",
        };
        var waits = Symbols.Flag("--sync", "Wait for the conversion to finish.");
        var rewrites = Symbols.Flag("--rewrite", "Rewrite the file in its current layout if no layout is specified.");
        var command = new Command(
            name,
            "Convert a file to another layout or location, preserving its id, timestamps and attributes."
        )
        {
            path,
            arguments,
            waits,
            rewrites,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var how = parsed.GetValue(arguments) ?? [];
                if (how.Length == 0 && !parsed.GetValue(rewrites))
                    throw new EosException(Errno.Invalid, "a conversion needs a layout, or --rewrite");

                var job = (
                    await session.Client.AdministerAsync(
                        "convert",
                        "file",
                        [session.Path(parsed.GetValue(path)!), .. how],
                        null,
                        cancel
                    )
                ).Records[0];
                session.Out.WriteLine(say(job.ValueOf("job")));
                if (parsed.GetValue(waits))
                    await ServiceCommand.WaitAsync(session, Service, job.ValueOf("fxid"), cancel);
                return 0;
            }
        );
        return command;
    }

    private static Command Rule(Session session)
    {
        var path = new Argument<string>("path");
        var layout = new Argument<string>("layout")
        {
            Description = "The target layout, such as replica:2, raid6, rs:8+3 or a hexadecimal id.",
        };
        var space = new Argument<string?>("space") { Arity = ArgumentArity.ZeroOrOne };
        var policy = new Argument<string?>("placement")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "The placement policy: scattered, hybrid:GEOTAG or gathered:GEOTAG.",
        };
        var command = new Command("rule", "Add a rule for the LRU service to convert all files in a directory.")
        {
            path,
            layout,
            space,
            policy,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var directory = session.Path(parsed.GetValue(path)!);
                var rule = parsed.GetValue(policy) is { } placement
                    ? $"{parsed.GetValue(layout)}|{placement}"
                    : parsed.GetValue(layout)!;
                List<KeyValuePair<string, string>> changes =
                [
                    new("sys.conversion.*", rule),
                    new("sys.lru.convert.match", "*:0"),
                ];
                if (parsed.GetValue(space) is { } name)
                    changes.Add(new("sys.lru.conversion.space", name));

                await session.Client.SetAttributesAsync(directory, [.. changes], cancel: cancel);
                session.Out.WriteLine($"success: files of {directory} are converted to {rule} while 'space.lru' is on");
                return 0;
            }
        );
        return command;
    }

    private static Command Queue(Session session, string name, string verb, string description)
    {
        var command = new Command(name, description);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var report = await session.Client.AdministerAsync("service", verb, [Service], null, cancel);
            var isEmpty = form == Form.Human && report is { Records.IsEmpty: true, Lines.IsEmpty: true };
            Reports.Print(session, form, isEmpty ? report with { Lines = ["info: no pending conversions"] } : report);
            return 0;
        });
        return command;
    }
}
