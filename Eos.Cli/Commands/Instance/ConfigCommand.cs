using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>config</c> command, which manages the configuration that all nodes share.</summary>
internal static class ConfigCommand
{
    public static Command Build(Session session) =>
        new("config", "Manage the instance configuration.")
        {
            Reports.Verb(
                session,
                "config",
                "dump",
                "Print the current configuration, or a saved one.",
                [Name(ArgumentArity.ZeroOrOne)]
            ),
            Reports.Verb(
                session,
                "config",
                "ls",
                "List saved configurations. An asterisk marks the current one.",
                flags: [Flag("--backup", "-b", "Include backups.")]
            ),
            Reports.Verb(
                session,
                "config",
                "save",
                "Save the current configuration under a name and make that the current name.",
                [Name(ArgumentArity.ExactlyOne)],
                [Force(), Comment()]
            ),
            Reports.Verb(
                session,
                "config",
                "load",
                "Load a saved configuration. The current one is saved first.",
                [Name(ArgumentArity.ExactlyOne)]
            ),
            Export(session),
            Reports.Verb(session, "config", "reset", "Clear the configuration. The previous one is kept as a backup."),
            Reports.Verb(
                session,
                "config",
                "replicas",
                "Show or set the default number of replicas. Files that have one replica get that number too.",
                [
                    new Argument<string?>("count")
                    {
                        Arity = ArgumentArity.ZeroOrOne,
                        Description = "The number of replicas, from 1 to 16.",
                    },
                ],
                preview: Preview.OfReplicas(session)
            ),
            Reports.Verb(
                session,
                "config",
                "changelog",
                "Print recent configuration changes.",
                [
                    new Argument<string?>("lines")
                    {
                        Arity = ArgumentArity.ZeroOrOne,
                        Description = "The number of changes to print (default: 10).",
                    },
                ]
            ),
        };

    private static Command Export(Session session)
    {
        var file = new Argument<string>("file") { Description = "A local file in the format of `config dump`." };
        var force = Force();
        var command = new Command(
            "export",
            "Read a configuration from a local file, and save it under the file's name."
        )
        {
            file,
            force,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            session.Terminal.RequireLocalFiles();
            var path = parsed.GetValue(file)!;
            var lines = await File.ReadAllLinesAsync(path, cancel);
            var name =
                Path.GetFileName(path) is var own && own.EndsWith(".eoscf", StringComparison.Ordinal)
                    ? own[..^".eoscf".Length]
                    : own;
            IEnumerable<KeyValuePair<string, string>> options = parsed.GetValue((Option<bool>)force)
                ? [KeyValuePair.Create("force", "")]
                : [];
            Reports.Print(
                session,
                form,
                await session.Client.AdministerAsync("config", "export", lines.Prepend(name), options, cancel)
            );
            return 0;
        });
        return command;
    }

    private static Argument Name(ArgumentArity arity) =>
        new Argument<string?>("name") { Arity = arity, Description = "The name of a saved configuration." };

    private static Option Force() =>
        Flag("--force", "-f", "Overwrite an existing configuration with this name, keeping it as a backup.");

    private static Option Comment() =>
        new Option<string>("--comment", "-c") { Description = "A comment to store with the configuration." };

    private static Option Flag(string name, string alias, string description) =>
        new Option<bool>(name, alias) { Description = description };
}
