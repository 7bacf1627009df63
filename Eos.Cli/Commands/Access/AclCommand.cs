using System.CommandLine;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>acl</c> command, which lists or edits an ACL. It edits one rule at a time on the server, so concurrent
/// changes are not lost.
/// </summary>
internal static class AclCommand
{
    public static Command Build(Session session)
    {
        var recursive = Flag("-R", "--recursive", "Apply to all subdirectories recursively.");
        var list = Flag("-l", "--list", "List the ACL entries.");
        var sys = Flag("--sys", "Use sys.acl (the default for sudoers).");
        var user = Flag("--user", "Use user.acl (the default for users who are not sudoers).");
        var front = Flag("-f", "--front", "Insert the entry at the start of the ACL.");
        var position = new Option<uint?>("-p", "--position")
        {
            Description = "Insert the entry at this position, starting at 1.",
        };
        var locked = Flag(
            "--with-synchronous-write-lock",
            "Accepted for compatibility with CERN EOS; changes are always synchronous."
        );
        var arguments = new Argument<string[]>("rule path")
        {
            Arity = new ArgumentArity(1, 2),
            Description =
                "A rule and a path. u:<id>=rwx sets an entry, u:<id>:+w-d modifies it and u:<id>= removes it. "
                + "The other entry types are g:, egroup:, k: and z. With -l, specify only the path.",
        };
        var command = new Command(
            "acl",
            "Show or modify an access control list (ACL). Each ACL attribute is limited to 64 KiB."
        )
        {
            recursive,
            list,
            sys,
            user,
            front,
            position,
            locked,
            arguments,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var typed = parsed.GetValue(arguments)!;
                var ofSys = parsed.GetValue(sys);
                var ofUser = parsed.GetValue(user);
                if (ofSys && ofUser)
                    throw new EosException(Errno.Invalid, "--sys and --user cannot be combined");
                if (parsed.GetValue(list) != (typed.Length == 1))
                    throw new EosException(Errno.Invalid, "acl needs a rule and a path, or only a path with -l");
                bool? which =
                    ofSys ? false
                    : ofUser ? true
                    : null;
                if (parsed.GetValue(list))
                {
                    await ListAsync(session, session.Path(typed[0]), which, cancel);
                    return 0;
                }
                var target = session.Path(typed[1]);
                var place = parsed.GetValue(front) ? 1 : ValidatePosition(parsed.GetValue(position));
                if (parsed.GetValue(recursive))
                    return await TreeProgress.ShowAsync(session, "changed", take =>
                        session.Client.EditAclOfTreeAsync(target, typed[0], which, place, take, cancel)
                    );
                await session.Client.EditAclAsync(target, typed[0], which, place, cancel);
                return 0;
            }
        );
        return command;
    }

    private static uint? ValidatePosition(uint? typed) =>
        typed != 0 ? typed : throw new EosException(Errno.Invalid, "--position must be at least 1");

    private static async Task ListAsync(Session session, string path, bool? ofUser, CancellationToken cancel)
    {
        var acl = await session.Client.AclAsync(path, cancel);
        var sys = ofUser == true ? "" : acl.Sys;
        var user = ofUser == false ? "" : acl.User;
        if (sys.Length + user.Length == 0)
            throw new EosException(Errno.NoData, $"{path} has no ACL entries");
        if (sys.Length > 0)
            await WriteAsync("# sys.acl", sys, user.Length > 0);
        if (user.Length > 0)
            await WriteAsync("# user.acl", user, sys.Length > 0);

        async Task WriteAsync(string title, string rules, bool titled)
        {
            if (titled)
                await session.Out.WriteLineAsync(title);
            await session.Out.WriteLineAsync(rules);
        }
    }
}
