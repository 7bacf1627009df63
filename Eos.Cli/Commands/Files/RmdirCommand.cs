using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>rmdir</c> command, which removes empty directories. It prints nothing on success.</summary>
internal static class RmdirCommand
{
    public static Command Build(Session session)
    {
        var paths = new Argument<string[]>("path") { Arity = ArgumentArity.OneOrMore };
        var command = new Command("rmdir", "Remove empty directories.") { paths };
        command.SetAction(
            async (parsed, cancel) =>
            {
                foreach (var path in parsed.GetValue(paths)!)
                    await session.Client.RemoveDirectoryAsync(session.Path(path), cancel);
                return 0;
            }
        );
        return command;
    }
}
