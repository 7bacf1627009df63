using System.CommandLine;
using Eos.Cli.Render;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>chmod</c> command. New subdirectories inherit a directory's attributes unless its mode has bit 4000 set.
/// </summary>
internal static class ChmodCommand
{
    public static Command Build(Session session)
    {
        var recursive = Symbols.Flag("-r", "--recursive", "Apply to all subdirectories recursively.");
        var files = Symbols.Flag("--files", "With -r, also change the files.");
        var mode = new Argument<string>("mode")
        {
            Description =
                "An octal mode, or a symbolic one such as g+rwX,o-rwx. "
                + "1000 is the sticky bit; 4000 stops new subdirectories from inheriting attributes.",
        };
        var path = new Argument<string>("path");
        var command = new Command("chmod", "Change permission bits.") { recursive, files, mode, path };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var typed = parsed.GetValue(mode)!;
                var target = session.Path(parsed.GetValue(path)!);
                var octal = Modes.TryParse(typed);
                var withFiles = parsed.GetValue(files);
                if (octal is null && !SymbolicMode.IsValid(typed))
                    throw new EosException(
                        Errno.Invalid,
                        $"'{typed}' is not an octal mode such as 750, or a symbolic one such as g+rwX"
                    );
                if (withFiles && !parsed.GetValue(recursive))
                    throw new EosException(Errno.Invalid, "--files requires -r");

                var code = 0;
                if (octal is not { } bits || withFiles)
                    code = await new ModeWalk(session, typed, parsed.GetValue(recursive), withFiles).RunAsync(
                        target,
                        cancel
                    );
                else if (parsed.GetValue(recursive))
                    code = await TreeProgress.ShowAsync(session, "changed", take =>
                        session.Client.ChangeModeOfTreeAsync(target, bits, take, cancel)
                    );
                else
                    await session.Client.ChangeModeAsync(target, bits, cancel);
                if (code == 0)
                    session.Out.WriteLine($"success: mode of file/directory {target} is now '{typed}'");
                return code;
            }
        );
        return command;
    }
}
