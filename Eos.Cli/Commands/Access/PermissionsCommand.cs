using System.CommandLine;
using Eos.Client;

namespace Eos.Cli.Commands;

/// <summary>The <c>permissions</c> command, which explains access and switches a tree to POSIX rules.</summary>
internal static class PermissionsCommand
{
    public static Command Build(Session session)
    {
        var path = new Argument<string>("path");
        var dryRun = new Option<bool>("--dry-run") { Description = "Only list whose access would change." };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation." };
        var posix = new Command("posix", "List whose access would change, then switch a tree to POSIX permissions.")
        {
            path,
            dryRun,
            yes,
        };
        var printing = Printing.OptionsOf(posix);
        posix.SetAction(
            async (parsed, cancel) =>
            {
                var form = printing.Form(parsed, session);
                var top = session.Path(parsed.GetValue(path)!);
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
            }
        );
        return new Command("permissions", "Explain access, or choose the permission rules of a directory tree.")
        {
            Explain(session),
            posix,
        };
    }

    private static Command Explain(Session session)
    {
        var path = new Argument<string>("path");
        var user = new Option<string>("--user") { Description = "The user's name or uid (default: you)." };
        var explain = new Command(
            "explain",
            "Show what a user may do with a file or directory, and which rule decides."
        )
        {
            path,
            user,
        };
        var printing = Printing.OptionsOf(explain);
        explain.SetAction(
            async (parsed, cancel) =>
            {
                var report = await session.Client.AdministerAsync(
                    "permissions",
                    "explain",
                    [session.Path(parsed.GetValue(path)!)],
                    parsed.GetValue(user) is { } name ? [new("user", name)] : [],
                    cancel
                );
                Reports.Print(session, printing.Form(parsed, session), report);
                return 0;
            }
        );
        return explain;
    }
}
