using System.CommandLine;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The rename commands. <c>mv</c> replaces files and moves entries into directories, <c>file rename</c> fails if the
/// new name exists, and <c>file rename_with_symlink</c> leaves a symbolic link behind.
/// </summary>
internal static class MvCommand
{
    public static Command Build(Session session) =>
        Rename(
            session,
            new Command(
                "mv",
                "Move or rename a file or directory. If the target is a directory, the source is "
                    + "moved into it. If it is a file, it is replaced."
            ),
            true
        );

    public static IEnumerable<Command> Verbs(Session session) =>
        [
            Rename(session, new Command("rename", "Rename a file or directory. Fails if the new name exists."), false),
            WithLink(session),
        ];

    private static Command Rename(Session session, Command command, bool overwrite)
    {
        var from = new Argument<string>("old");
        var to = new Argument<string>("new");
        command.Add(from);
        command.Add(to);
        var readers = NewReadersOption.Create();
        command.Add(readers);
        var preview = overwrite ? Preview.OfMove(session) : null;
        preview?.AddTo(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var old = session.Path(parsed.GetValue(from)!);
                var target = session.Path(parsed.GetValue(to)!);
                var policy = NewReadersOption.PolicyOf(parsed.GetValue(readers));
                string[] arguments = [RemotePath.Parent(old), target, RemotePath.Name(old)];
                if (preview is not null && !await preview.ShowAsync(parsed, Form.Human, arguments, [], cancel))
                    return 0;

                await session.Client.AskAsync<Done>(
                    head => new Rename(head, old, target, overwrite) { NewReaders = policy },
                    cancel
                );
                session.Out.WriteLine($"success: renamed '{old}' to '{target}'");
                return 0;
            }
        );
        return command;
    }

    private static Command WithLink(Session session)
    {
        var from = new Argument<string>("file");
        var to = new Argument<string>("directory");
        var command = new Command(
            "rename_with_symlink",
            "Move a file to another directory and leave a symbolic link in its place."
        )
        {
            from,
            to,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var old = session.Path(parsed.GetValue(from)!);
                var directory = session.Path(parsed.GetValue(to)!);
                await session.Client.RenameWithLinkAsync(old, directory, cancel);
                session.Out.WriteLine(
                    $"success: renamed '{old}' to '{RemotePath.Join(directory, RemotePath.Name(old))}' and linked it"
                );
                return 0;
            }
        );
        return command;
    }
}
