using System.CommandLine;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>permissions</c> command, which explains access and switches a tree to POSIX rules.</summary>
internal static class PermissionsCommand
{
    private static readonly string[] Notes =
    [
        "note: administrators can read everything",
        "note: tokens cannot be listed",
    ];

    public static Command Build(Session session)
    {
        var path = new Argument<string>("path");
        var dryRun = Flag("--dry-run", "Only list whose access would change.");
        var yes = Flag("--yes", "Do not ask for confirmation.");
        var posix = new Command("posix", "List whose access would change, then switch a tree to POSIX permissions.")
        {
            path,
            dryRun,
            yes,
        };
        Printing.SetAction(posix, session, async (parsed, form, cancel) =>
        {
            var top = await session.ResolvePathAsync(parsed.GetValue(path)!, cancel);
            var changes = await session.Client.AdministerAsync("permissions", "preview", [top], cancel: cancel);
            Reports.Print(session, form, changes);
            if (changes.Records.IsEmpty && form == Form.Human)
                session.Out.WriteLine("nobody's access to existing files changes");
            if (parsed.GetValue(dryRun))
                return 0;
            if (!changes.Records.IsEmpty && !parsed.GetValue(yes))
                Confirmation.Ask(
                    session,
                    $"switching {top} to POSIX permissions",
                    "Switch to POSIX permissions? Type yes => ",
                    "yes",
                    "--yes"
                );

            var done = await session.Client.AdministerAsync("permissions", "posix", [top], cancel: cancel);
            if (form == Form.Human)
                Reports.WriteLines(session.Out, done.Lines);
            return 0;
        });
        var user = Value("--user", "The user's name or uid (default: you).");
        return new Command("permissions", "Show who has access and why, or choose the permission rules of a tree.")
        {
            Query(session, "who", "List everybody who can read or write a file or directory, and why."),
            Query(session, "explain", "Show what a user may do with an entry, and which rule decides.", user),
            posix,
        };
    }

    private static Command Query(Session session, string verb, string description, params Option[] flags)
    {
        var path = new Argument<string>("path");
        var command = new Command(verb, description) { path };
        Array.ForEach(flags, command.Add);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var target = await session.ResolvePathAsync(parsed.GetValue(path)!, cancel);
            var options = Reports.OptionsOf(parsed, flags);
            var report = await session.Client.AdministerAsync("permissions", verb, [target], options, cancel);
            if (form == Form.Human)
                report = report with { Records = [.. report.Records.Select(ForPeople)] };
            Reports.Print(session, form, report);
            if (form == Form.Human && verb == "who")
                Reports.WriteLines(session.Out, Notes);
            return 0;
        });
        return command;
    }

    /// <summary>Shortens a row about who has access to three columns.</summary>
    private static AdminRecord ForPeople(AdminRecord row)
    {
        var (kind, reason) = (row.ValueOf("kind"), row.ValueOf("reason"));
        if (kind.Length == 0)
            return row;

        if (row.ValueOf("id") is [_, ..] id)
            reason += $" {id} of {row.ValueOf("path")} by {row.ValueOf("owner")}";
        else if (row.ValueOf("path") is [_, ..] path)
            reason += $" {path}";
        if (row.ValueOf("expires") != "0")
            reason += $" until {ShareCommand.DateOf(row.ValueOf("expires"))}";
        if (row.ValueOf("state") is not ("" or "active"))
            reason += $" ({row.ValueOf("state")})";
        var who = kind switch
        {
            "anonymous" => "anyone, without a login",
            "users" => "all users",
            "others" => "possibly others",
            "link" or "key" => $"anyone with the {kind}",
            _ => $"{kind} {row.ValueOf("with")}",
        };
        return AdminRecord.Empty.Add("who", who).Add("access", row.ValueOf("access")).Add("reason", reason);
    }
}
