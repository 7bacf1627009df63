using System.CommandLine;
using Eos.Client;

namespace Eos.Cli.Commands;

/// <summary>`password`: passwords for clients of HTTPS that know no other login.</summary>
internal static class PasswordCommand
{
    public static Command Build(Session session) =>
        new("password", "Passwords for HTTPS and WebDAV.")
        {
            New(session),
            Reports.Verb(session, "password", "ls", "List your passwords, or as root those of all users."),
            Reports.Verb(
                session,
                "password",
                "rm",
                "End a password.",
                [new Argument<string>("id") { Description = "As `password ls` shows it." }]
            ),
        };

    private static Command New(Session session)
    {
        var label = new Argument<string>("label") { Description = "What it is for, as `laptop`." };
        var user = new Option<string>("--user") { Description = "For this user. Root only." };
        var command = new Command("new", "Make a password, and print it once.") { label, user };
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var form = printing.Form(parsed, session);
                var made = await session.Client.CreatePasswordAsync(
                    parsed.GetValue(label)!,
                    parsed.GetValue(user),
                    cancel
                );
                Reports.Print(session, form, made);
                return 0;
            }
        );
        return command;
    }
}
