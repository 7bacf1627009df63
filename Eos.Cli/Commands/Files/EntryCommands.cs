using System.CommandLine;
using Eos.Api;
using Eos.Gateway;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>file symlink</c>, <c>file touch</c> and <c>file tag</c> commands, and <c>ln</c> and <c>touch</c>. They create
/// entries without an upload, or edit a file's locations.
/// </summary>
internal static class EntryCommands
{
    public static IEnumerable<Command> All(Session session) => [Link(session, "symlink"), Touch(session), Tag(session)];

    public static Command Link(Session session, string arg)
    {
        var link = new Argument<string>("link");
        var target = new Argument<string>("target")
        {
            Description =
                "The link target: an absolute path, a path relative to the link, or a "
                + "file or directory id (fid:, cid:).",
        };
        var replace = Flag("-f", "Replace an existing file or link.");
        var command = new Command(arg, "Create a symbolic link.") { replace, link, target };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var path = session.Path(parsed.GetValue(link)!);
                await session.Client.LinkAsync(path, parsed.GetValue(target)!, parsed.GetValue(replace), cancel);
                session.Out.WriteLine($"success: linked '{path}'");
                return 0;
            }
        );
        return command;
    }

    /// <summary>Locks or unlocks a file. Locking creates the file if it does not exist.</summary>
    private static async Task<GatewayProtocol.Report> LockAsync(
        Session session,
        bool locks,
        string[] args,
        CancellationToken cancel
    )
    {
        var path = session.Path(args[0]);
        try
        {
            return await AskAsync();
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry && locks)
        {
            await session.Client.TouchAsync(path, cancel: cancel);
            return await AskAsync();
        }

        Task<GatewayProtocol.Report> AskAsync() =>
            session.Client.AdministerAsync("file", locks ? "lock" : "unlock", [path, .. args[1..]], cancel: cancel);
    }

    public static Command Touch(Session session)
    {
        var paths = new Argument<string[]>("path") { Arity = ArgumentArity.OneOrMore };
        var unplaced = Flag("-n", "Create the file with one replica, ignoring the directory's layout.");
        var truncate = Flag("-0", "Truncate an existing file to zero bytes.");
        var locks = new Option<bool>("-l")
        {
            Description =
                "Lock PATH for the current user and application (eos -a). PATH can be followed by a lifetime "
                + "in seconds (default: one day), and by `user` or `app` to tie the lock to only one of them.",
        };
        var unlocks = Flag("-u", "Unlock the file.");
        var command = new Command(
            "touch",
            "Update the modification time of a file, create an empty file, or lock a file."
        )
        {
            unplaced,
            truncate,
            locks,
            unlocks,
            paths,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                if (parsed.GetValue(locks) || parsed.GetValue(unlocks))
                {
                    var args = parsed.GetValue(paths)!;
                    var report = await LockAsync(session, parsed.GetValue(locks), args, cancel);
                    Reports.Print(session, session.Options.Form, report);
                    return 0;
                }
                foreach (var typed in parsed.GetValue(paths)!)
                {
                    var path = session.Path(typed);
                    await session.Client.TouchAsync(
                        path,
                        !parsed.GetValue(unplaced),
                        parsed.GetValue(truncate),
                        cancel
                    );
                    session.Out.WriteLine($"success: touched '{path}'");
                }
                return 0;
            }
        );
        return command;
    }

    private static Command Tag(Session session)
    {
        var path = new Argument<string>("path");
        var place = new Argument<string>("location")
        {
            Description = "+fsid registers a replica, -fsid unregisters it, and ~fsid deletes it.",
        };
        var command = new Command("tag", "Edit the replica locations in a file's metadata without moving data.")
        {
            path,
            place,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var typed = parsed.GetValue(place)!;
                var target = session.Path(parsed.GetValue(path)!);
                var tag = typed[..Math.Min(1, typed.Length)] switch
                {
                    "+" => PlaceTag.Add,
                    "-" => PlaceTag.Remove,
                    "~" => PlaceTag.Unlink,
                    _ => throw new EosException(
                        Errno.Invalid,
                        $"'{typed}' is not a valid location; use +fsid, -fsid or ~fsid"
                    ),
                };
                if (!Digits.TryParse(typed.AsSpan(1), out uint fs) || fs == 0)
                    throw new EosException(Errno.Invalid, $"'{typed[1..]}' is not a valid filesystem id");
                await session.Client.TagAsync(target, new FsId(fs), tag, cancel);
                session.Out.WriteLine(
                    tag == PlaceTag.Add
                        ? $"success: added location to file '{target}'"
                        : $"success: removed location from file '{target}'"
                );
                return 0;
            }
        );
        return command;
    }
}
