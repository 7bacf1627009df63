using System.CommandLine;
using Eos.Cli.Render;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>chown</c> command. It accepts numeric ids, or names that the instance resolves.</summary>
internal static class ChownCommand
{
    public static Command Build(Session session)
    {
        var recursive = Symbols.Flag(
            "-r",
            "--recursive",
            "Apply recursively. Symbolic links are skipped; with -h, the links themselves are changed."
        );
        var ofLink = Symbols.Flag("-h", "--nodereference", "Change a symbolic link instead of its target.");
        var owner = new Argument<string>("owner[:group]")
        {
            Description = "The new owner as user, user:group or :group, by name or id.",
        };
        var path = new Argument<string>("path");
        var command = new Command("chown", "Change the owner or group of a file or directory.")
        {
            recursive,
            ofLink,
            owner,
            path,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var typed = parsed.GetValue(owner)!;
                var target = session.Path(parsed.GetValue(path)!);
                var (user, group) = ParseOwner(typed);
                var links = parsed.GetValue(ofLink);
                var code = 0;
                if (parsed.GetValue(recursive))
                    code = await TreeProgress.ShowAsync(session, "changed", take =>
                        session.Client.ChangeOwnerOfTreeAsync(target, user, group, links, take, cancel)
                    );
                else
                    await session.Client.ChangeOwnerAsync(target, user, group, links, cancel);
                if (code == 0)
                    session.Out.WriteLine($"success: owner of file/directory {target} is now '{typed}'");
                return code;
            }
        );
        return command;
    }

    /// <summary>Parses <c>user</c>, <c>user:group</c> or <c>:group</c>. Fails with EINVAL for any other text.</summary>
    public static (string User, string Group) ParseOwner(string typed) =>
        typed.Split(':') switch
        {
            [{ Length: > 0 } user] => (user, ""),
            [{ Length: > 0 } user, { Length: > 0 } group] => (user, group),
            ["", { Length: > 0 } group] => ("", group),
            _ => throw new EosException(
                Errno.Invalid,
                $"'{typed}' is not a valid owner; use user, user:group or :group"
            ),
        };
}
