using System.CommandLine;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>user</c> and <c>team</c> commands, which manage the accounts stored in the instance.</summary>
internal static class UserCommand
{
    public static Command Build(Session session) =>
        new("user", "Manage the users of the instance.")
        {
            InvitationCommand(
                session,
                "add",
                "Add users, each with a private home, and print their invitation links.",
                [
                    Quota("home"),
                    Value("--files", "The file count limit of the home (default: 1M).", "number"),
                    Value("--home", "The home directory (default: /eos/INSTANCE/home/NAME).", "path"),
                    Value("--uid", "The uid (default: that of the system's account, or a new one).", "number"),
                    Value("--gid", "The gid of the primary group (default: as for the uid).", "number"),
                    Email(),
                    FullName(),
                    ReuseName(),
                    Flag("--admin", "Make the user a sudoer."),
                ]
            ),
            InvitationCommand(
                session,
                "invite",
                "Print a new invitation link, for example to replace a lost password.",
                [Email()]
            ),
            Reports.Verb(session, "user", "ls", "List the users.", [], [Flag("--full-names", "Add the full names.")]),
            Reports.Verb(
                session,
                "user",
                "set",
                "Set a user's full name or quota. Without options, remove the full name.",
                [User()],
                [
                    FullName(),
                    Value("--quota", "The limit of the home in bytes on disk, including all replicas.", "size"),
                    Value("--files", "The file count limit of the home.", "number"),
                ],
                Preview.OfLimits(session, "home")
            ),
            Reports.Verb(session, "user", "show", "Show a user.", [OptionalUser()]),
            Reports.Verb(session, "user", "disable", "Refuse all credentials of a user.", [User()]),
            Reports.Verb(session, "user", "enable", "Accept the credentials of a disabled user again.", [User()]),
            Reports.Verb(
                session,
                "user",
                "rm",
                "Remove a user and all of the user's credentials. The files are kept.",
                [User()],
                RemovalOptions("the home, buckets and recycle bin"),
                Preview.OfLimits(session, "handover")
            ),
            Reports.Verb(
                session,
                "user",
                "credentials",
                "List the logins, sessions, passwords, S3 keys and tokens of a user.",
                [OptionalUser()]
            ),
            Reports.Verb(
                session,
                "user",
                "revoke",
                "Revoke credentials, and everything that was derived from them.",
                [OptionalUser()],
                [
                    Value("--id", "The id of one credential, from `user credentials`.", "id"),
                    Flag("--all", "Revoke all credentials."),
                ]
            ),
        };

    public static Command Team(Session session) =>
        new("team", "Manage teams: groups of users with a shared directory.")
        {
            Reports.Verb(
                session,
                "team",
                "add",
                "Add a team and its shared directory.",
                [TeamName(), Members(ArgumentArity.ZeroOrMore)],
                [
                    Quota("directory"),
                    Value("--files", "The file count limit of the directory (default: 1M).", "number"),
                    Value("--directory", "The shared directory (default: /eos/INSTANCE/teams/NAME).", "path"),
                    Value("--gid", "The gid (default: a new one).", "number"),
                    ReuseName(),
                ]
            ),
            Reports.Verb(session, "team", "ls", "List the teams."),
            Reports.Verb(
                session,
                "team",
                "join",
                "Add users to a team.",
                [TeamName(), Members(ArgumentArity.OneOrMore)]
            ),
            Reports.Verb(
                session,
                "team",
                "leave",
                "Remove users from a team.",
                [TeamName(), Members(ArgumentArity.OneOrMore)]
            ),
            Reports.Verb(
                session,
                "team",
                "link",
                "Let a team's members follow groups of the identity provider. Replaces the earlier groups.",
                [TeamName(), SignOnCommand.Groups()]
            ),
            Reports.Verb(
                session,
                "team",
                "unlink",
                "End the link to groups. Only the members who were added by hand stay.",
                [TeamName()]
            ),
            Reports.Verb(
                session,
                "team",
                "rm",
                "Remove a team. Its directory is kept.",
                [TeamName()],
                RemovalOptions("the directory and recycle bin"),
                Preview.OfLimits(session, "handover")
            ),
        };

    private static Command InvitationCommand(Session session, string verb, string description, Option[] flags)
    {
        var names = new Argument<string[]>("name") { Arity = ArgumentArity.OneOrMore, Description = "User names." };
        var command = new Command(verb, description) { names };
        foreach (var flag in flags)
            command.Options.Add(flag);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var options = Reports.OptionsOf(parsed, flags).ToList();
            var users = parsed.GetValue(names)!;
            if (
                users.Length > 1
                && options.Find(option => option.Key is "uid" or "gid" or "home" or "email" or "full-name").Key
                    is { } single
            )
                throw new EosException(Errno.Invalid, $"--{single} can be used with only one user");

            await PrintInvitationsAsync(session, form, verb, users, options, withNames: users.Length > 1, cancel);
            return 0;
        });
        return command;
    }

    /// <summary>Builds <c>mirror invite</c>.</summary>
    public static Command InviteFollowed(Session session)
    {
        var command = new Command(
            "invite",
            "After a promotion, print an invitation link for each followed user who cannot log in yet."
        );
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var report = await session.Client.AdministerAsync("user", "followed", [], null, cancel);
                string[] users = [.. report.Records.Select(user => user.ValueOf("name"))];
                if (users.Length == 0)
                    session.Terminal.Error.WriteLine(
                        "no followed user needs an invitation; users are enabled by 'eos mirror promote'"
                    );
                await PrintInvitationsAsync(
                    session,
                    printing.Form(parsed, session),
                    "invite",
                    users,
                    [],
                    withNames: true,
                    cancel
                );
                return 0;
            }
        );
        return command;
    }

    private static async Task PrintInvitationsAsync(
        Session session,
        Form form,
        string verb,
        string[] users,
        List<KeyValuePair<string, string>> options,
        bool withNames,
        CancellationToken cancel
    )
    {
        var rows = new List<Pairs>();
        try
        {
            foreach (var name in users)
            {
                var report = await session.Client.AdministerAsync("user", verb, [name], options, cancel);
                var link = InvitationOf(report.Records);
                Reports.WriteLines(session.Terminal.Error, report.Lines);
                rows.Add(Reports.PairsOf(report.Records[0], isRow: false).Add("invitation", link));
                if (form == Form.Human)
                    session.Out.WriteLine(withNames ? $"{name} {link}" : link);
            }
        }
        finally
        {
            if (rows.Count > 0)
                Printing.Rows(session, form, rows);
        }
    }

    /// <summary>Returns the user's invitation link, or an empty string if there is no open invitation.</summary>
    private static string InvitationOf(IReadOnlyList<AdminRecord> records)
    {
        if (records[0].ValueOf("code") is not { Length: > 0 } code)
            return "";
        var node = ConsoleCommand.FindConsole(records);
        var console = node?.ValueOf("console") ?? "";
        var fingerprint = console.StartsWith("https:", StringComparison.Ordinal) ? node!.ValueOf("authority") : "";
        return $"{console}#invitation={code}{(fingerprint.Length > 0 ? $"&ca={fingerprint}" : "")}";
    }

    private static Argument<string> User() => new("name") { Description = "A user name." };

    private static Argument<string?> OptionalUser() =>
        new("name") { Arity = ArgumentArity.ZeroOrOne, Description = "A user name (default: you)." };

    private static Argument<string> TeamName() => new("team") { Description = "A team name." };

    private static Argument<string[]> Members(ArgumentArity arity) =>
        new("member") { Arity = arity, Description = "User names." };

    private static Option[] RemovalOptions(string files) =>
        [
            Value("--to", $"Give {files} to this user. Also works after the removal.", "user"),
            Flag("--archive", "Move the files to /eos/INSTANCE/archive, for root only. Also works after the removal."),
        ];

    private static Option<bool> ReuseName() =>
        new("--reuse-name") { Description = "Allow the name of a removed user or team." };

    private static Option<string> Quota(string place) =>
        Value(
            "--quota",
            $"The volume limit of the {place} on disk (default: 100G, which holds 50 GB of files in two replicas).",
            "bytes"
        );

    private static Option<string> FullName() => Value("--full-name", "The name that people know the user by.", "text");

    private static Option<string> Email() =>
        Value("--email", "The email address that identifies the user in single sign-on.", "address");
}
