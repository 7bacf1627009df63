using System.CommandLine;
using System.Diagnostics;
using Eos.Cli.Render;

namespace Eos.Cli.Commands;

/// <summary>
/// The commands that wait for all nodes: <c>key</c>, <c>encryption</c>, <c>upgrade</c> and
/// <c>node drain|resume|forget</c>.
/// </summary>
internal static class RosterCommands
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The time after which a command without a progress line prints what it is waiting for.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(7);

    public static Command Key(Session session) =>
        new("key", "Rotate the cluster key and the signing key.")
        {
            PollingCommand(
                session,
                "key",
                "rotate",
                "Distribute new keys to all nodes. The old keys remain valid until they are retired."
            ),
            PollingCommand(
                session,
                "key",
                "retire",
                "Revoke the old keys. Keytabs and tokens from before the rotation stop working."
            ),
            Reports.Verb(session, "key", "status", "Print which keys each node has."),
        };

    public static Command Encryption(Session session) =>
        new("encryption", "Verify and enforce encryption at rest.")
        {
            Reports.Verb(
                session,
                "encryption",
                "status",
                "Print how each disk, data folder and backup folder is encrypted."
            ),
            PollingCommand(
                session,
                "encryption",
                "require",
                "Store data only on encrypted disks and folders, and offer server-side encryption to S3 clients."
            ),
            PollingCommand(
                session,
                "encryption",
                "lift",
                "Allow unencrypted storage again. S3 requests for server-side encryption then fail."
            ),
        };

    public static Command Upgrade(Session session) =>
        new("upgrade", "Manage a rolling upgrade.")
        {
            Reports.Verb(session, "upgrade", "status", "Print the version and the compatibility levels of each node."),
            PollingCommand(
                session,
                "upgrade",
                "finish",
                "Switch to the latest data format. Nodes cannot be downgraded afterward."
            ),
        };

    public static Command Drain(Session session) =>
        PollingCommand(
            session,
            "node",
            "drain",
            "Direct clients away from a node and wait until it can be stopped safely. Its files are not moved.",
            Node(),
            Symbols.Flag(
                "--force",
                "Drain even if another node is drained or offline, or if files would become unreadable."
            ),
            Preview.OfRestart(session)
        );

    public static Command Resume(Session session) =>
        PollingCommand(
            session,
            "node",
            "resume",
            "Wait for a drained node to come online and return it to service.",
            Node(),
            Symbols.Flag("--force", "Do not wait for the node.")
        );

    public static Command Forget(Session session) =>
        Reports.Verb(
            session,
            "node",
            "forget",
            "Forget a permanently lost node, so that drains, upgrades and key rotations no longer wait for it.",
            [Node()]
        );

    private static Argument<string> Node() =>
        new("node") { Description = "The node name, or the host:port of its remoting or data endpoint." };

    private static Command PollingCommand(
        Session session,
        string noun,
        string verb,
        string description,
        Argument<string>? node = null,
        Option<bool>? force = null,
        Preview? preview = null
    )
    {
        var command = new Command(verb, description);
        if (node is not null)
            command.Add(node);
        if (force is not null)
            command.Add(force);
        preview?.AddTo(command);
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                string[] args = node is null ? [] : [parsed.GetValue(node)!];
                var options = new Dictionary<string, string>();
                if (force is not null && parsed.GetValue(force))
                    options["force"] = "";
                var form = printing.Form(parsed, session);
                if (preview is not null && !await preview.ShowAsync(parsed, form, args, options, cancel))
                    return 0;

                Reports.Print(session, form, await PollAsync(session, (noun, verb), args, options, cancel));
                return 0;
            }
        );
        return command;
    }

    /// <summary>Repeats a request until the response reports nothing left to wait for.</summary>
    private static async Task<Gateway.GatewayProtocol.Report> PollAsync(
        Session session,
        (string Noun, string Verb) name,
        string[] args,
        Dictionary<string, string> options,
        CancellationToken cancel
    )
    {
        using var progress = new ProgressLine(session);
        var clock = Stopwatch.StartNew();
        for (var told = ""; ; await Task.Delay(PollInterval, cancel))
        {
            var report = await session.Client.AdministerAsync(name.Noun, name.Verb, args, options, cancel);
            if (report.Records is not [var step] || step.ValueOf("waiting") is not { Length: > 0 } awaited)
                return report;

            if (step.ValueOf("begun") == "yes")
                options["continued"] = "";
            progress.ShowWaiting(awaited);
            if (session.ShowsProgress || awaited == told || clock.Elapsed < QuietTime)
                continue;
            await session.Terminal.Error.WriteLineAsync($"eos: {awaited}");
            told = awaited;
        }
    }
}
