using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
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
                With("The users or teams to share with. Separate them by commas, or repeat the option."),
                Flag("--link", "Create a link for people without an account. It is read-only by default."),
                Flag("--password", "Ask for a password for the link, or read it from standard input."),
                Value(
                    "--upload",
                    "Let the link only add files to the directory, up to this total, such as 10G.",
                    "size"
                ),
                Flag("--write", "Also allow creating, changing and deleting."),
                new Option<string>("--expires")
                {
                    Description =
                        "The lifetime, such as 12h or 30d, or the last day as YYYY-MM-DD in UTC "
                        + "(default: none; for a link 28d, and at most 90d).",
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
            Resume(session),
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
            Verb(
                session,
                "close",
                "Make an entry of yours private, and end its shares, links and tokens, and yours below it.",
                new("path")
            ),
        };

    private static Command Resume(Session session)
    {
        var path = new Argument<string>("path") { Description = "The restored file or directory." };
        var id = new Argument<string>("share") { Description = "The id of a share whose entry is deleted." };
        var command = new Command("resume", "Give a restored entry a share or link of its original.") { path, id };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            string[] arguments = [await session.ResolvePathAsync(parsed.GetValue(path)!, cancel), parsed.GetValue(id)!];
            Reports.Print(
                session,
                form,
                await session.Client.AdministerAsync("share", "resume", arguments, null, cancel)
            );
            return 0;
        });
        return command;
    }

    private static Option<string[]> With(string description) =>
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
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            string[] arguments = parsed.GetValue(operand) is { } text
                ? [verb is "rm" or "leave" && IsId(text) ? text : await session.ResolvePathAsync(text, cancel)]
                : [];
            var requests = RequestsOf(session, parsed, options);
            Report? report = null;
            try
            {
                foreach (var given in requests)
                {
                    var next = await session.Client.AdministerAsync("share", verb, arguments, given, cancel);
                    report = report is null ? next : Join(report, next);
                }
            }
            finally
            {
                // If one name is wrong, the user must still learn what was done for the earlier ones.
                if (report is not null)
                    Reports.Print(session, form, verb == "ls" && form == Form.Human ? ForPeople(report) : report);
            }
            return 0;
        });
        return command;
    }

    /// <summary>Returns the options to send, once for each recipient.</summary>
    private static List<Dictionary<string, string>> RequestsOf(Session session, ParseResult parsed, Option[] options)
    {
        var given = Reports.OptionsOf(parsed, options).ToDictionary();
        var hasPassword = given.ContainsKey("password");

        // An earlier release ignores unknown options. Without "link" it fails, instead of creating an open link.
        if ((hasPassword || given.ContainsKey("upload")) && (!given.Remove("link") || given.ContainsKey("with")))
            throw new EosException(Errno.Invalid, "--password and --upload need --link, and exclude --with");
        if (hasPassword)
            given["password"] = LinkPassword.Hash(LoginCommand.ChoosePassword(session));

        var requests = options
            .OfType<Option<string[]>>()
            .SelectMany(option => parsed.GetValue(option) ?? [])
            .SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries))
            .Distinct()
            .Select(name => new Dictionary<string, string>(given) { ["with"] = name });
        return [.. requests.DefaultIfEmpty(given)];
    }

    private static Report Join(Report first, Report second) =>
        new(first.Op, [.. first.Records, .. second.Records], [.. first.Lines.Union(second.Lines)]);

    private static string AccessOf(AdminRecord share) =>
        share.ValueOf("access")
        + (ByteCount.Parse(share.ValueOf("limit")) is > 0 and var limit ? $" {ByteCount.Format(limit)}" : "")
        + (share.ValueOf("password") == "yes" ? ", password" : "");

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
                        .Add("access", AccessOf(share))
                        .Add("expires", DateOf(share.ValueOf("expires")))
                        .Add("path", share.ValueOf("path") + NoteOf(share.ValueOf("state")))
                        .Add("with", share.ValueOf("with") + share.ValueOf("url") is [_, ..] with ? with : "(link)")
                ),
            ],
        };

    private static string NoteOf(string state) => state == "active" ? "" : $" ({state})";

    public static string DateOf(string seconds) =>
        seconds == "0"
            ? "never"
            : DateTimeOffset
                .FromUnixTimeSeconds(long.Parse(seconds, CultureInfo.InvariantCulture))
                .ToString("yyyy-MM-ddTHH:mmZ", CultureInfo.InvariantCulture);
}
