using System.CommandLine;
using Eos.Api;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>tree</c>, <c>changes</c> and <c>webhook</c> commands, which manage change feeds and their consumers.
/// </summary>
internal static class TreeCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static Argument<string> Directory() => new("directory") { Description = "The root directory of the tree." };

    public static Argument<string?> OptionalDirectory() =>
        new("directory") { Description = "Show only this tree.", Arity = ArgumentArity.ZeroOrOne };

    public static Command Build(Session session)
    {
        var directory = Directory();
        var add = new Command(
            "add",
            "Record the changes below a directory. Renames into or out of the tree then fail with EXDEV."
        )
        {
            directory,
            Flag("--feed", "Keep a change feed (the default)."),
        };
        add.SetAction(
            async (parsed, cancel) =>
            {
                var path = await AddAsync(session, parsed.GetValue(directory)!, cancel);
                Reports.WriteLines(session.Out, [$"success: {path} now has a change feed"]);
                return 0;
            }
        );
        return new("tree", "Manage trees, whose changes are recorded in a feed.")
        {
            add,
            Verb(session, "tree", "ls", "List the trees.", OptionalDirectory()),
            Remove(session),
        };
    }

    public static Command Webhook(Session session) =>
        new("webhook", "Manage the URLs to which S3 buckets may send notifications.")
        {
            AddWebhook(session),
            Reports.Verb(session, "webhook", "ls", "List the webhooks and their ARNs."),
            Reports.Verb(session, "webhook", "rm", "Remove a webhook.", [WebhookName()]),
        };

    public static Command Changes(Session session)
    {
        var directory = new Argument<string>("directory")
        {
            Description = "The root directory of a tree, or a directory in the tree.",
        };
        var since = Value("--since", "A cursor, or 'now' (default: the oldest change in the feed).", "cursor");
        var follow = Flag("--follow", "-f", "Wait for further changes.");
        var command = new Command("changes", "Print the changes in a tree, and the cursor to continue from.")
        {
            directory,
            since,
            follow,
        };
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var (form, path) = (printing.Form(parsed, session), session.Path(parsed.GetValue(directory)!));
                var cursor = parsed.GetValue(since) switch
                {
                    null => FeedProtocol.Oldest,
                    "now" => "",
                    var given => given,
                };
                if (parsed.GetValue(follow))
                    await foreach (var change in session.Client.FollowChangesAsync(path, cursor, cancel))
                        Print(change);

                var kept = new List<Pairs>();
                for (var hasMore = true; hasMore; )
                {
                    (var changes, cursor, hasMore) = await session.Client.ReadChangesAsync(path, cursor, cancel);
                    if (form == Form.Json)
                        kept.AddRange(changes.Select(PairsOf));
                    else
                        changes.ToList().ForEach(Print);
                }

                if (!Printing.Rows(session, form, kept.Append(new Pairs().Add("cursor", cursor))))
                    session.Out.WriteLine($"cursor {cursor}");
                return 0;

                void Print(TreeChange change)
                {
                    var name = PlainText.Name(change.Path) + (change.IsDirectory ? "/" : "");
                    var from = change.From.Length > 0 ? $"{PlainText.Name(change.From)} -> " : "";
                    if (!Printing.Rows(session, form, [PairsOf(change)]))
                        session.Out.WriteLine($"{change.Cursor} {KindOf(change)} {from}{name}");
                    session.Out.Flush();
                }
            }
        );
        return command;
    }

    /// <summary>Builds a subcommand whose only argument is a directory path, which may be relative.</summary>
    public static Command Verb(Session session, string noun, string verb, string description, Argument directory)
    {
        var command = new Command(verb, description) { directory };
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var paths = parsed.GetResult(directory)?.Tokens.Select(token => session.Path(token.Value)) ?? [];
                Reports.Print(
                    session,
                    printing.Form(parsed, session),
                    await session.Client.AdministerAsync(noun, verb, paths, null, cancel)
                );
                return 0;
            }
        );
        return command;
    }

    /// <summary>Adds a tree, waits until all its directories are marked, and returns its absolute path.</summary>
    /// <param name="forSnapshots">Whether the caller needs only the tree, and not its feed.</param>
    public static async Task<string> AddAsync(
        Session session,
        string directory,
        CancellationToken cancel,
        bool forSnapshots = false
    )
    {
        var path = session.Path(directory);
        await WaitWhileEndingAsync(session, path, cancel);
        await session.Client.AdministerAsync("tree", "add", [path], forSnapshots ? [new("snapshots", "")] : [], cancel);
        using var progress = new ProgressLine(session);
        while (
            (await session.Client.AdministerAsync("tree", "ls", [path], null, cancel)).Records is [var tree]
            && tree.ValueOf("state") != "ready"
        )
        {
            if (tree.ValueOf("state") == "failed")
            {
                await session.Client.AdministerAsync("tree", "rm", [path], null, cancel);
                throw new EosException(Errno.Invalid, $"{path} cannot be a tree: {tree.ValueOf("error")}");
            }

            progress.ShowWaiting($"marking the directories of {path}");
            await Task.Delay(PollInterval, cancel);
        }

        return path;
    }

    private static Command Remove(Session session)
    {
        var directory = Directory();
        var snapshots = Flag("--snapshots", "Also remove the tree's schedule and all its snapshots, for good.");
        var command = new Command("rm", "Stop recording changes and delete the feed. The files are kept.")
        {
            directory,
            snapshots,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var path = session.Path(parsed.GetValue(directory)!);
            var options = Reports.OptionsOf(parsed, [snapshots]);
            var report = await session.Client.AdministerAsync("tree", "rm", [path], options, cancel);

            // The next command usually adds a tree below this one.
            if (parsed.GetValue(snapshots))
                await WaitWhileEndingAsync(session, path, cancel);
            Reports.Print(session, form, report);
            return 0;
        });
        return command;
    }

    private static async Task WaitWhileEndingAsync(Session session, string path, CancellationToken cancel)
    {
        using var progress = new ProgressLine(session);
        while (
            (await session.Client.AdministerAsync("tree", "ls", [path], null, cancel)).Records is [var tree]
            && tree.ValueOf("state") == "ending"
        )
        {
            progress.ShowWaiting($"removing the tree {path}");
            await Task.Delay(PollInterval, cancel);
        }
    }

    private static Command AddWebhook(Session session)
    {
        var name = WebhookName();
        var url = new Argument<string>("url") { Description = "The URL to which events are posted." };
        var tokenFile = Value("--token-file", "A file with a bearer token to send with each event.", "file");
        var command = new Command("add", "Add a webhook, or replace its URL and token.") { name, url, tokenFile };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var token = MirrorCommand.ReadCredentialFile(session, parsed.GetValue(tokenFile));
            var report = await session.Client.AdministerAsync(
                "webhook",
                "add",
                [parsed.GetValue(name)!, parsed.GetValue(url)!],
                token is null ? [] : [new("token", token)],
                cancel
            );
            Reports.Print(session, form, report);
            return 0;
        });
        return command;
    }

    private static Argument<string> WebhookName() =>
        new("name") { Description = "The name of the webhook, as used in its ARN." };

    private static string KindOf(TreeChange change) => $"{change.Kind}".ToLowerInvariant();

    private static Pairs PairsOf(TreeChange change) =>
        new Pairs()
            .Add("cursor", change.Cursor)
            .Add("kind", KindOf(change))
            .Add("type", change.IsDirectory ? "directory" : "file")
            .Add("id", (long)change.Id)
            .Add("generation", change.Generation)
            .Add("size", (long)change.Size)
            .Add("time", change.Time.ToUnixTimeSeconds())
            .Add("from", change.From)
            .Add("path", change.Path);
}
