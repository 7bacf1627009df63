using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>motd</c> command, which prints the message of the day or sets it from a local file (root only).
/// </summary>
internal static class MotdCommand
{
    public static Command Build(Session session)
    {
        var file = new Argument<string?>("file")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "A local file that contains the new message. An empty file clears the message.",
        };
        var command = new Command("motd", "Print the message of the day, or set it (root only).") { file };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var report = parsed.GetValue(file) is { } path
                ? await session.Client.AdministerAsync(
                    "motd",
                    "set",
                    [await ReadAsync(session, path, cancel)],
                    cancel: cancel
                )
                : await session.Client.AdministerAsync("motd", "", [], cancel: cancel);
            // The message is not escaped: it may contain color codes, and only root can set it.
            if (form == Form.Human)
                session.Out.Write(string.Concat(report.Lines.Select(line => line + "\n")));
            else
                Reports.Print(session, form, report);
            return 0;
        });
        return command;
    }

    private static async Task<string> ReadAsync(Session session, string path, CancellationToken cancel)
    {
        session.Terminal.RequireLocalFiles();
        try
        {
            return await File.ReadAllTextAsync(path, cancel);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Failure.FromLocal(path, problem);
        }
    }
}
