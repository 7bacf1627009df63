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
        var recursive = new Option<bool>("-r", "--recursive")
        {
            Description = "Apply to all subdirectories recursively.",
        };
        var mode = new Argument<string>("mode")
        {
            Description =
                "An octal mode. 1000 is the sticky bit; 4000 stops new subdirectories from inheriting attributes.",
        };
        var path = new Argument<string>("path");
        var command = new Command("chmod", "Change permission bits.") { recursive, mode, path };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var typed = parsed.GetValue(mode)!;
                var target = session.Path(parsed.GetValue(path)!);
                var bits = ParseMode(typed);
                var code = 0;
                if (parsed.GetValue(recursive))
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

    /// <summary>Parses a mode of one to four octal digits. Fails with EINVAL for any other text.</summary>
    public static uint ParseMode(string typed) =>
        typed.Length is > 0 and <= 4 && typed.All(c => c is >= '0' and <= '7')
            ? Convert.ToUInt32(typed, 8)
            : throw new EosException(Errno.Invalid, $"'{typed}' is not an octal mode");
}
