using System.CommandLine;
using System.Globalization;
using Eos.Api;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>share</c> command, which gives a user, a team or the holders of a link access to an entry.</summary>
internal static class ShareCommand
{
    public static Command Build(Session session) =>
        new("share", "Share a file or directory with a user or team, or by link.")
        {
            Verb(
                session,
                "add",
                "Share an entry, with everything that is or will be in it. Private entries below it stay closed.",
                new("path"),
                With("The user or team to share with."),
                Flag("--link", "Create a read-only link for people without an account."),
                Flag("--write", "Also allow creating, changing and deleting."),
                new Option<string>("--expires")
                {
                    Description = "The lifetime, such as 12h or 30d (default: none; for a link 28d, and at most 90d).",
                    HelpName = "duration",
                }
            ),
            Verb(
                session,
                "ls",
                "List what you share and what is shared with you.",
                new("path") { Arity = ArgumentArity.ZeroOrOne, Description = "List only the shares of this entry." },
                Flag("--all", "List the shares of all users (administrators only).")
            ),
            Verb(
                session,
                "rm",
                "End a share, or all shares of an entry.",
                new("share") { Description = "An id from `share ls`, or a path." },
                With("End only the share with this user or team."),
                Flag("--link", "End only the links.")
            ),
            Verb(
                session,
                "leave",
                "Give up a share that you have received. A share with your team stays for the other members.",
                new("share") { Description = "An id from `share ls`, or a path." }
            ),
            Verb(
                session,
                "open",
                "Open an entry of yours to shares and, in a team's directory, to the team. "
                    + "Private entries below it stay closed.",
                new("path"),
                Flag("--all", "Also open the private entries below it.")
            ),
        };

    private static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    private static Option<string> With(string description) =>
        new("--with") { Description = description, HelpName = "name" };

    private static Command Verb(
        Session session,
        string verb,
        string description,
        Argument<string> operand,
        params Option[] options
    )
    {
        var command = new Command(verb, description) { operand };
        foreach (var option in options)
            command.Options.Add(option);
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var form = printing.Form(parsed, session);
                string[] arguments = parsed.GetValue(operand) is { } text
                    ? [verb is "rm" or "leave" && IsId(text) ? text : session.Path(text)]
                    : [];
                var given = Reports.OptionsOf(parsed, options);
                var report = await session.Client.AdministerAsync("share", verb, arguments, given, cancel);
                Reports.Print(session, form, verb == "ls" && form == Form.Human ? ForPeople(report) : report);
                return 0;
            }
        );
        return command;
    }

    private static bool IsId(string text) => text.Length == ShareLink.IdLength && text.All(char.IsAsciiHexDigitLower);

    private static Report ForPeople(Report report) =>
        report with
        {
            Records =
            [
                .. report.Records.Select(share =>
                    AdminRecord
                        .Empty.Add("id", share.ValueOf("id"))
                        .Add("owner", share.ValueOf("owner"))
                        .Add("access", share.ValueOf("access"))
                        .Add("expires", DateOf(share.ValueOf("expires")))
                        .Add("path", share.ValueOf("path") + NoteOf(share.ValueOf("state")))
                        .Add("with", share.ValueOf("with") + share.ValueOf("url") is [_, ..] with ? with : "(link)")
                ),
            ],
        };

    private static string NoteOf(string state) => state == "active" ? "" : $" ({state})";

    private static string DateOf(string seconds) =>
        seconds == "0"
            ? "never"
            : DateTimeOffset
                .FromUnixTimeSeconds(long.Parse(seconds, CultureInfo.InvariantCulture))
                .ToString("yyyy-MM-ddTHH:mmZ", CultureInfo.InvariantCulture);
}
