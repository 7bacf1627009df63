using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>mkdir</c> command. It prints nothing on success.</summary>
internal static class MkdirCommand
{
    public static Command Build(Session session)
    {
        var parents = Symbols.Flag(
            "-p",
            "--parents",
            "Create missing parent directories, and do not fail if a directory exists."
        );
        var paths = new Argument<string[]>("path") { Arity = ArgumentArity.OneOrMore };
        var command = new Command("mkdir", "Create directories.") { parents, paths };
        command.SetAction(
            async (parsed, cancel) =>
            {
                foreach (var path in parsed.GetValue(paths)!)
                    await session.Client.MakeDirectoryAsync(
                        session.Path(path),
                        parsed.GetValue(parents),
                        cancel: cancel
                    );
                return 0;
            }
        );
        return command;
    }
}
