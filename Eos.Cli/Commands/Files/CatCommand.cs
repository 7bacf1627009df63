using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>cat</c> command, which writes files to standard output. The data server verifies the data.</summary>
internal static class CatCommand
{
    public static Command Build(Session session)
    {
        var paths = new Argument<string[]>("path") { Arity = ArgumentArity.OneOrMore };
        var command = new Command("cat", "Write the contents of files to standard output.") { paths };
        command.SetAction(
            async (parsed, cancel) =>
            {
                Kernel.Encryption.RequireNoSecret();
                var output = session.Terminal.RawOutput;
                foreach (var path in parsed.GetValue(paths)!)
                    await session.Client.GetAsync(session.Path(path), output, cancel: cancel);
                await output.FlushAsync(cancel);
                return 0;
            }
        );
        return command;
    }
}
