using System.CommandLine;
using Eos.Kernel;
using EntryKind = Eos.Gateway.GatewayProtocol.EntryKind;

namespace Eos.Cli.Shell;

/// <summary>The built-in commands that control the shell, such as its directory, output format and role.</summary>
internal static class ShellBuiltins
{
    /// <summary>The max nesting depth of scripts.</summary>
    private const int MaxScriptDepth = 16;

    private static int _depth;

    public static IEnumerable<Command> All(Session session, CommandLine commands) =>
        [
            ChangeDirectory(session),
            Builtin("pwd", "Print the working directory in Eos.", () =>
                session.Out.WriteLine(WithTrailingSlash(session.Directory))
            ),
            Builtin("clear", "Clear the screen.", () => session.Out.Write("\e[H\e[2J")),
            Builtin("json", "Toggle JSON output.", () =>
                session.ShellOptions = session.ShellOptions with
                {
                    Form = session.ShellOptions.Form == Form.Json ? Form.Human : Form.Json,
                }
            ),
            Builtin("silent", "Toggle progress output and summaries.", () =>
                session.ShellOptions = session.ShellOptions with { Silent = !session.ShellOptions.Silent }
            ),
            Builtin("timing", "Toggle the display of each command's execution time.", () =>
                session.ShowsTiming = !session.ShowsTiming
            ),
            Quit(session),
            Builtin("history", "Print the command history.", () => PrintHistory(session)),
            Builtin("license", "Print the license.", () => session.Out.Write(License())),
            Role(session),
            Reconnect(session),
            Help(commands),
            Source(session, commands),
        ];

    /// <summary>Adds a trailing slash to a directory, as shown in the prompt.</summary>
    public static string WithTrailingSlash(string directory) => directory.EndsWith('/') ? directory : directory + "/";

    private static Command ChangeDirectory(Session session)
    {
        var path = new Argument<string?>("path")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "The new directory. Use - for the previous directory, and ~ or no argument for EOSHOME.",
        };
        var command = new Command(
            "cd",
            "Change the working directory in Eos. Set EOS_PWD_FILE to a file name to keep it between invocations."
        )
        {
            path,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var home = Environment.GetEnvironmentVariable("EOSHOME") is { Length: > 0 } set ? set : "/";
                var target = parsed.GetValue(path) switch
                {
                    null or "~" => session.Path(home),
                    "-" => session.PreviousDirectory,
                    var below when below.StartsWith("~/", StringComparison.Ordinal) => RemotePath.Resolve(
                        home,
                        below[2..]
                    ),
                    var typed => RemotePath.Resolve(session.Directory, session.ExpandHome(typed)),
                };
                var entry = await session.Client.StatAsync(target, cancel);
                if (entry.Kind != EntryKind.Directory)
                    throw new EosException(Errno.NotADirectory, $"{target} is not a directory");
                session.PreviousDirectory = session.Directory;
                session.Directory = target;
                WorkingDirectory.Save(WorkingDirectory.File, target);
                return 0;
            }
        );
        return command;
    }

    private static Command Quit(Session session)
    {
        var command = Builtin("quit", "Exit the shell.", () => session.HasEnded = true);
        command.Aliases.Add("exit");
        command.Aliases.Add(".q");
        return command;
    }

    private static void PrintHistory(Session session)
    {
        var lines = (session.History ?? History.LoadForCurrentUser()).Lines;
        for (var i = 0; i < lines.Count; i++)
            session.Out.WriteLine($"{i + 1, 5}  {lines[i]}");
    }

    private static Command Role(Session session)
    {
        var user = new Argument<string>("user");
        var group = new Argument<string?>("group") { Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("role", "Run subsequent commands as this user and group.") { user, group };
        command.SetAction(parsed =>
        {
            var role = GlobalOptions.ClaimOf(parsed.GetValue(user), parsed.GetValue(group), "", session.Names);
            session.ShellOptions = session.ShellOptions with
            {
                Claim = session.ShellOptions.Claim with { RoleUid = role.RoleUid, RoleGid = role.RoleGid },
            };
            session.Out.WriteLine(
                $"=> selected user role ruid=<{parsed.GetValue(user)}> and group role rgid=<{parsed.GetValue(group)}>"
            );
            return 0;
        });
        return command;
    }

    private static Command Reconnect(Session session)
    {
        var command = new Command("reconnect", "Close the connection; the next command opens a new one.");
        command.SetAction(
            async (_, _) =>
            {
                await session.DisconnectAsync();
                return 0;
            }
        );
        return command;
    }

    private static Command Help(CommandLine commands)
    {
        var arguments = new Argument<string[]>("command") { Arity = ArgumentArity.ZeroOrMore };
        var command = new Command("help", "Show help for a command, or list all commands.") { arguments };
        command.Aliases.Add("?");
        command.SetAction(
            (parsed, cancel) => commands.RunAsync([.. parsed.GetValue(arguments)!, "--help"], inShell: true, cancel)
        );
        return command;
    }

    private static Command Source(Session session, CommandLine commands)
    {
        var file = new Argument<string>("file") { Description = "A local file with one command per line." };
        var command = new Command("source", "Run the commands in a file. Same as 'eos FILE'.") { file };
        command.Aliases.Add(".");
        command.SetAction(
            async (parsed, cancel) =>
            {
                var path = parsed.GetValue(file)!;
                if (_depth == MaxScriptDepth)
                    throw new EosException(
                        Errno.Loop,
                        $"{path}: scripts are nested more than {MaxScriptDepth} levels deep"
                    );
                _depth++;
                try
                {
                    await using var lines = new FileStream(path, FileMode.Open, FileAccess.Read);
                    return await new LineRunner(session, commands).RunAsync(new PipedLines(lines), () => "", cancel);
                }
                catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
                {
                    throw Failure.FromLocal(path, problem);
                }
                finally
                {
                    _depth--;
                }
            }
        );
        return command;
    }

    private static string License()
    {
        using var text = new StreamReader(typeof(ShellBuiltins).Assembly.GetManifestResourceStream("LICENSE")!);
        return text.ReadToEnd();
    }

    private static Command Builtin(string name, string description, Action act)
    {
        var command = new Command(name, description);
        command.SetAction(_ =>
        {
            act();
            return 0;
        });
        return command;
    }
}
