using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>mirror</c> command, which replicates a tree of another instance and can fail over to the copy.
/// </summary>
internal static class MirrorCommand
{
    private const int MaxCredentialBytes = 64 << 10,
        MaxPolls = 150;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static Command Build(Session session) =>
        new("mirror", "Keep a copy of another instance's tree, and fail over to it.")
        {
            PeerCommand(
                session,
                "add",
                "Make an empty directory mirror a tree of another instance. The directory is created if it is missing."
            ),
            Set(session),
            Status(session),
            Verify(session),
            Simple(session, "pause", "Stop copying until 'resume'."),
            Simple(session, "resume", "Resume copying."),
            Simple(session, "demote", "Make a tree read-only, so that its mirror can take over."),
            Promote(session),
            UserCommand.InviteFollowed(session),
            PeerCommand(
                session,
                "follow",
                "Become the mirror of the other site. Changes that exist only at this site are kept as conflicts."
            ),
            PeerCommand(
                session,
                "peer",
                "Set or change the peer site. A source with a peer demotes itself after a forced failover."
            ),
            Simple(
                session,
                "rm",
                "Remove the link to the other site. A mirror stays read-only until 'promote --force'."
            ),
        };

    private static Command Simple(Session session, string verb, string description) =>
        TreeCommand.Verb(session, "mirror", verb, description, TreeCommand.Directory());

    /// <summary>Returns the options that decide how a mirror copies. They stay set until they are changed.</summary>
    private static Option[] CopyOptions() =>
        [
            Flag("--accounts", "Also follow the other site's users, teams, quotas and recycle bin settings."),
            Value(
                "--bwlimit",
                "The max download rate in bytes per second, such as 50M (default: 0, no limit).",
                "rate"
            ),
            Value(
                "--max-replaced",
                "Pause when the replaced files reach this size (default: 0, a quarter of the site's capacity).",
                "bytes"
            ),
        ];

    private static Command Set(Session session)
    {
        var directory = TreeCommand.Directory();
        var command = new Command("set", "Change the limits of a mirror, or whether it follows accounts.")
        {
            directory,
        };
        Option[] flags = [.. CopyOptions(), Flag("--no-accounts", "Stop following accounts.")];
        foreach (var flag in flags)
            command.Options.Add(flag);
        command.SetAction(
            async (parsed, cancel) =>
            {
                string[] path = [session.Path(parsed.GetValue(directory)!)];
                var report = await session.Client.AdministerAsync(
                    "mirror",
                    "set",
                    path,
                    Reports.OptionsOf(parsed, flags),
                    cancel
                );
                Reports.WriteLines(session.Out, report.Lines);
                return 0;
            }
        );
        return command;
    }

    private static Command Status(Session session) =>
        TreeCommand.Verb(
            session,
            "mirror",
            "status",
            "Show the state and the lag in seconds of mirrored trees.",
            TreeCommand.OptionalDirectory()
        );

    private static Command PeerCommand(Session session, string verb, string description)
    {
        var directory = TreeCommand.Directory();
        var source = new Argument<string?>("source")
        {
            Description = "The root directory of the tree at the other site.",
            Arity = verb == "add" ? ArgumentArity.ExactlyOne : ArgumentArity.ZeroOrOne,
        };
        var from = new Option<string>("--from")
        {
            Description = "A comma-separated list of the other site's HTTP endpoints.",
            HelpName = "urls",
            Required = verb == "add",
        };
        var token = new Option<string>("--token-file")
        {
            Description = "A file with a token from the other site that grants read access to its tree.",
            HelpName = "file",
            Required = verb == "add",
        };
        var authority = Value(
            "--authority",
            "A PEM file with the certificate of the other site's certificate authority.",
            "file"
        );
        var command = new Command(verb, description) { directory, source, from, token, authority };
        var force = new Option<bool>("--force")
        {
            Description =
                verb == "add"
                    ? "Accept ids that mean different people at the two sites, and close their files."
                    : "Store the settings without contacting the other site.",
        };
        Option[] flags = verb == "follow" ? CopyOptions() : [.. CopyOptions(), force];
        foreach (var flag in flags)
            command.Options.Add(flag);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var path = session.Path(parsed.GetValue(directory)!);
                var options = new Dictionary<string, string?>
                {
                    ["from"] = parsed.GetValue(from),
                    ["token"] = ReadCredentialFile(session, parsed.GetValue(token)),
                    ["authority"] = ExtractCertificate(ReadCredentialFile(session, parsed.GetValue(authority))),
                }
                    .Where(option => option.Value is not null)
                    .ToDictionary(option => option.Key, option => option.Value!)
                    .Concat(Reports.OptionsOf(parsed, flags))
                    .ToList();
                string[] paths = [path, parsed.GetValue(source) ?? ""];
                var report =
                    verb == "add"
                        ? await AddAsync(session, paths, options, cancel)
                        : await session.Client.AdministerAsync("mirror", verb, paths, options, cancel);
                Reports.WriteLines(session.Out, report.Lines);
                return 0;
            }
        );
        return command;
    }

    /// <param name="paths">The mirror's directory and that of its source.</param>
    private static async Task<Report> AddAsync(
        Session session,
        string[] paths,
        List<KeyValuePair<string, string>> options,
        CancellationToken cancel
    )
    {
        var client = session.Client;
        var path = paths[0];
        await client.AdministerAsync("mirror", "check", paths, options, cancel);
        await client.MakeDirectoryAsync(path, parents: true, cancel: cancel);
        await MirrorTarget.RequireUnusedAsync(client, path, cancel);

        var trees = await client.AdministerAsync("tree", "ls", [path], null, cancel);
        await TreeCommand.AddAsync(session, path, cancel);
        var report = await client.AdministerAsync("mirror", "add", paths, options, cancel);
        if (await AwaitContactAsync(session, path, cancel) is not { } error)
            return report;

        // A tree that was there before keeps its feed and its snapshots.
        await client.AdministerAsync("mirror", "rm", [path], [new("undo", "")], cancel);
        if (trees.Records is not [var old] || old.ValueOf("border") == "open")
            await client.AdministerAsync("tree", "rm", [path], null, cancel);
        throw new EosException(Errno.Invalid, $"the source cannot be followed: {error}");
    }

    /// <summary>Waits for the master's first contact with the source. Returns the error if that fails.</summary>
    private static async Task<string?> AwaitContactAsync(Session session, string path, CancellationToken cancel)
    {
        for (var polls = 0; polls < MaxPolls; polls++)
        {
            var status = (await session.Client.AdministerAsync("mirror", "status", [path], null, cancel)).Records[0];
            if (status.ValueOf("error") is { Length: > 0 } error && status.ValueOf("failed") == "0")
                return error;
            if (status.ValueOf("contact") != "0")
                break;
            await Task.Delay(PollInterval, cancel);
        }
        return null;
    }

    private static Command Verify(Session session)
    {
        var directory = TreeCommand.Directory();
        var command = new Command("verify", "Compare the whole tree with its source, and repair the differences.")
        {
            directory,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                string[] path = [session.Path(parsed.GetValue(directory)!)];
                await session.Client.AdministerAsync("mirror", "verify", path, null, cancel);
                using var progress = new ProgressLine(session);
                AdminRecord status;
                do
                {
                    progress.ShowWaiting($"verifying {path[0]}");
                    await Task.Delay(PollInterval, cancel);
                    status = (await session.Client.AdministerAsync("mirror", "status", path, null, cancel)).Records[0];
                } while (status.ValueOf("state") is "verifying" or "copying");
                progress.Clear();
                if (status.ValueOf("state") is not ("in-sync" or "behind"))
                    throw new EosException(
                        Errno.TryAgain,
                        $"{path[0]}: the mirror is {status.ValueOf("state")}; see 'eos mirror status'"
                    );
                session.Out.WriteLine($"success: {status.ValueOf("differences")} differences were repaired");
                return 0;
            }
        );
        return command;
    }

    private static Command Promote(Session session)
    {
        var directory = TreeCommand.Directory();
        var force = Flag(
            "--force",
            "Do not wait for the source, and accept that users it has locked out keep their access here. The mirror will lack any changes that have not been copied yet."
        );
        var command = new Command("promote", "Make a mirror writable once it has all changes from its demoted source.")
        {
            directory,
            force,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                string[] path = [session.Path(parsed.GetValue(directory)!)];
                using var progress = new ProgressLine(session);
                for (var polls = 1; ; polls++)
                {
                    try
                    {
                        var report = await session.Client.AdministerAsync(
                            "mirror",
                            "promote",
                            path,
                            parsed.GetValue(force) ? [new("force", "")] : [],
                            cancel
                        );
                        progress.Clear();
                        Reports.WriteLines(session.Out, report.Lines);
                        return 0;
                    }
                    catch (EosException early) when (early.Why == Errno.TryAgain && polls < MaxPolls)
                    {
                        progress.ShowWaiting(PlainText.OneLine(early.Message));
                        await Task.Delay(PollInterval, cancel);
                    }
                }
            }
        );
        return command;
    }

    /// <summary>Extracts only the certificate from a PEM file, so that a private key in it is never sent.</summary>
    private static string? ExtractCertificate(string? pem)
    {
        try
        {
            using var certificate = pem is null ? null : X509Certificate2.CreateFromPem(pem);
            return certificate?.ExportCertificatePem();
        }
        catch (CryptographicException)
        {
            throw new EosException(Errno.Invalid, "--authority: the file has no PEM certificate");
        }
    }

    public static string? ReadCredentialFile(Session session, string? file)
    {
        if (file is null)
            return null;
        session.Terminal.RequireLocalFiles();
        try
        {
            using var reader = File.OpenText(file);
            var text = new char[MaxCredentialBytes + 1];
            var length = reader.ReadBlock(text);
            return length <= MaxCredentialBytes
                ? new string(text, 0, length).Trim()
                : throw new EosException(
                    Errno.FileTooLarge,
                    $"{file}: the file is too large for a credential (max {MaxCredentialBytes >> 10} KiB)"
                );
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Failure.FromLocal(file, problem);
        }
    }
}
