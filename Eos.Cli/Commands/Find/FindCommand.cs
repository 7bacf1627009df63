using System.CommandLine;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>find</c> command (also <c>newfind</c> and <c>oldfind</c>), which prints the matches in a tree in name order.
/// The gateway traverses and filters the tree, and sends only the matches.
/// </summary>
internal static class FindCommand
{
    public static Command Build(Session session)
    {
        var command = new Command("find", "Find files and directories.");
        command.Aliases.Add("newfind");
        command.Aliases.Add("oldfind");
        var path = new Argument<string?>("path")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "An Eos path, a root://host//path URL, or file:path for a local path.",
        };
        command.Add(path);
        var filter = new FindFilter(command, session.Names);
        var output = new FindOutput(command);
        var action = new FindAction(command);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var query = filter.Query(parsed, Instant.From(TimeProvider.System.GetUtcNow()));
            CheckName(session, query.Name);
            var typed = parsed.GetValue(path) ?? ".";
            Schemes.RejectUnsupported(typed);
            if (LocalFind.IsLocalPath(typed))
            {
                session.Terminal.RequireLocalFiles();
                var isPlain =
                    !action.IsRequested(parsed)
                    && output.Style(parsed) is null or { OutputFormat: FindFormat.Path, Keys.IsEmpty: true };
                return LocalFind.Run(session, form, typed, isPlain ? query : null, output.Style(parsed) is null);
            }
            await RootUrl.RequireOwnAsync(session, [typed], cancel);
            var target = session.Path(RootUrl.PathOf(typed) ?? typed);
            if (action.IsRequested(parsed))
                return await action.RunAsync(parsed, session, target, query, cancel);
            if (output.Style(parsed) is not { } style)
                return await CountAsync(session, form, target, query, cancel);

            var views = style.NeedsViews ? (await session.Client.FilesystemsAsync(cancel)).Rows : [];
            query = query with { Files = query.Files && !style.DirectoriesOnly };
            var printer = FindPrinter.Create(session.Out, form, style, views, session.Options.Endpoints[0]);
            var done = await session.Client.FindAsync(
                target,
                query with
                {
                    Detail = style.NeedsRecords(form) ? FindDetail.Records : FindDetail.Paths,
                },
                part => Print(session, printer, part),
                cancel
            );
            printer.End((int)done.First);
            return (int)done.First;
        });
        return command;
    }

    private static void CheckName(Session session, string typed)
    {
        if (NamePattern.StartsWithWildcard(typed))
            throw new EosException(
                Errno.Invalid,
                $"'{typed}' is not a valid regular expression: {NamePattern.HintFor(typed)}"
            );
        if (session.ShowsProgress && NamePattern.LooksLikeWildcards(typed))
            session.Terminal.Error.WriteLine($"note: {NamePattern.HintFor(typed)}");
    }

    private static ValueTask Print(Session session, FindPrinter printer, TreePart part)
    {
        foreach (var row in part.Rows)
            printer.Print(row);
        session.Out.Flush();
        PrintErrors(session, part);
        return ValueTask.CompletedTask;
    }

    /// <summary>Prints the errors in a partial result to standard error. They do not stop the traversal.</summary>
    internal static void PrintErrors(Session session, TreePart part)
    {
        foreach (var fault in part.Faults)
            session.Terminal.WriteFailure(fault.Why, fault.Text);
    }

    private static async Task<int> CountAsync(
        Session session,
        Form form,
        string path,
        FindQuery query,
        CancellationToken cancel
    )
    {
        var progress = new TreeProgress(session, "found");
        try
        {
            var done = await session.Client.FindAsync(
                path,
                query with
                {
                    Detail = FindDetail.Counts,
                },
                part =>
                {
                    progress.Report(part);
                    return ValueTask.CompletedTask;
                },
                cancel
            );
            progress.Clear();
            var counts = new Pairs().Add("nfiles", done.Files).Add("ndirectories", done.Directories);
            session.Out.WriteLine(form == Form.Json ? Pairs.Envelope([counts], (int)done.First) : counts.Line());
            return (int)done.First;
        }
        finally
        {
            progress.Clear();
        }
    }
}
