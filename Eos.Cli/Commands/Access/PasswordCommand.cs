using System.CommandLine;
using Eos.Client;

namespace Eos.Cli.Commands;

/// <summary>The <c>password</c> command, for HTTPS clients that support no other authentication method.</summary>
internal static class PasswordCommand
{
    public static Command Build(Session session) =>
        new("password", "Manage passwords for HTTPS and WebDAV, or change your login password.")
        {
            LoginCommand.ChangePassword(session),
            New(session),
            Reports.Verb(session, "password", "ls", "List your passwords. Root sees those of all users."),
            Reports.Verb(
                session,
                "password",
                "rm",
                "Revoke a password.",
                [new Argument<string>("id") { Description = "A password id from `password ls`." }]
            ),
        };

    private static Command New(Session session)
    {
        var label = new Argument<string>("label")
        {
            Description = "A label that identifies the password, such as `laptop`.",
        };
        var user = Symbols.Value("--user", "Create the password for this user (root only).");
        var command = new Command("new", "Generate a password. It is shown only once.") { label, user };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var made = await session.Client.CreatePasswordAsync(parsed.GetValue(label)!, parsed.GetValue(user), cancel);
            Reports.Print(session, form, made);
            return 0;
        });
        return command;
    }
}
