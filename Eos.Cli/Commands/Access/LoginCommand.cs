using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using System.Web;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>login</c> and <c>logout</c> commands, which manage the credential for commands and mounts.</summary>
internal static class LoginCommand
{
    private const int DefaultPollSeconds = 5,
        DefaultCodeSeconds = 600;

    /// <summary>How much each <c>slow_down</c> lengthens the polling interval (RFC 8628).</summary>
    private static readonly TimeSpan SlowDownStep = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    public static Command Build(Session session)
    {
        var url = new Argument<string>("url")
        {
            Description =
                "An invitation link, or the address of a node, such as https://host:8443. "
                + "With -, it is the first line of standard input.",
        };
        var user = Symbols.Value("--user", "The user name.", "name");
        var sso = Symbols.Flag(
            "--sso",
            "Use single sign-on (the default without --user, if the instance supports it)."
        );
        var command = new Command(
            "login",
            "Log in, and store a credential for later commands and mounts. Without a terminal, the password "
                + "is read from standard input."
        )
        {
            url,
            user,
            sso,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                session.Terminal.RequireLocalFiles();
                var typed = parsed.GetValue(url)!;
                var (node, invitation, fingerprint) = Parse(
                    typed == "-" ? ReadLine(session.Terminal.RawInput, "URL") : typed
                );
                var authority =
                    fingerprint is not null ? await LoginClient.FetchAuthorityAsync(node, fingerprint, cancel)
                    : SavedLogin.Read() is { } earlier && earlier.IsFor(node) ? earlier.Authority
                    : "";
                var saved = new SavedLogin("", [node], authority);
                using var client = new LoginClient(node, saved.ReadAuthority());

                var hasSso = (bool?)(await client.AskAsync(null, cancel))["sso"] == true;
                var request = new JsonObject { ["label"] = Environment.MachineName, ["invitation"] = invitation };
                var answer =
                    parsed.GetValue(sso) || (hasSso && invitation is null && parsed.GetValue(user) is null)
                        ? await SignOnAsync(session, client, request, cancel)
                        : await client.AskAsync(WithPassword(session, request, parsed.GetValue(user)), cancel);

                saved = saved with { Login = (string)answer["login"]! };
                saved.Write();
                await UseAsync(session, saved);
                (saved with { Nodes = await NodesAsync(session, node, cancel) }).Write();
                Reports.WriteLines(session.Out, [$"logged in as {answer["user"]}, with the home {answer["home"]}"]);
                if (fingerprint is not null && authority.Length > 0)
                {
                    session.Out.WriteLine($"on other machines: eos login '{node}#ca={fingerprint}'");
                    session.Out.WriteLine($"the certificate authority, for other programs: {SavedLogin.AuthorityFile}");
                }
                return 0;
            }
        );
        return command;
    }

    public static Command Logout(Session session)
    {
        var command = new Command("logout", "Revoke and delete the stored credential.");
        command.SetAction(
            async (_, cancel) =>
            {
                session.Terminal.RequireLocalFiles();
                await UseAsync(
                    session,
                    SavedLogin.Read() ?? throw new EosException(Errno.NoEntry, "you are not logged in")
                );
                try
                {
                    await session.Client.AdministerAsync("user", "logout", [], cancel: cancel);
                }
                catch (EosException failure)
                {
                    session.Terminal.Error.WriteLine(
                        $"warning: the login was deleted locally, but could not be revoked: {failure.Message}"
                    );
                }
                SavedLogin.Delete();
                return 0;
            }
        );
        return command;
    }

    /// <summary>Builds <c>password change</c>.</summary>
    public static Command ChangePassword(Session session)
    {
        var command = new Command(
            "change",
            "Change your login password, and end your other logins. Without a terminal, the old and the new "
                + "password are read from standard input, one per line."
        );
        command.SetAction(
            async (_, cancel) =>
            {
                session.Terminal.RequireLocalFiles();
                var saved = SavedLogin.Read()
                    ?? throw new EosException(Errno.NoEntry, "you are not logged in; run 'eos login' first");
                await UseAsync(session, saved);
                var status = await session.Client.AdministerAsync("console", "status", [], cancel: cancel);
                await session.DisconnectAsync();

                using var client = await FindPasswordNodeAsync(saved, cancel);
                var request = new JsonObject
                {
                    ["label"] = Environment.MachineName,
                    ["user"] = status.Records[0].ValueOf("user"),
                    ["password"] = Prompt(session, "Current password: ", isSecret: true),
                    ["replacement"] = ChoosePassword(session),
                };
                saved = saved with { Login = (string)(await client.AskAsync(request, cancel))["login"]! };
                saved.Write();
                await UseAsync(session, saved);
                session.Out.WriteLine("success: changed the password and logged out your other sessions");
                return 0;
            }
        );
        return command;
    }

    /// <summary>Returns a client for the first reachable node. An earlier release would ignore the change.</summary>
    private static async Task<LoginClient> FindPasswordNodeAsync(SavedLogin saved, CancellationToken cancel)
    {
        var error = new EosException(Errno.NotSupported, "this instance changes passwords only in the web console");
        foreach (var node in saved.Nodes)
        {
            try
            {
                using var client = new LoginClient(node, saved.ReadAuthority());
                if ((bool?)(await client.AskAsync(null, cancel))["changesPasswords"] == true)
                    return new LoginClient(node, saved.ReadAuthority());
            }
            catch (EosException offline) when (offline.Why is Errno.NoNetwork or Errno.TimedOut)
            {
                error = offline;
            }
        }
        throw error;
    }

    /// <summary>Parses a login URL. A console link keeps its port; a bare address gets the default port.</summary>
    internal static (Uri Node, string? Invitation, string? Fingerprint) Parse(string typed)
    {
        var text = typed.Contains("://", StringComparison.Ordinal) ? typed.Trim() : $"https://{typed}";
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new EosException(
                Errno.Invalid,
                "invalid URL; specify an invitation link, or an address such as https://host:8443"
            );
        if (url.Scheme == Uri.UriSchemeHttp && !url.IsLoopback)
            throw new EosException(Errno.Invalid, "logging in to a remote host requires https://");

        var fields = HttpUtility.ParseQueryString(url.Fragment.TrimStart('#'));
        var node =
            url.PathAndQuery == "/" && url.Fragment.Length == 0
                ? GlobalOptions.ParseUrls(text)[0]
                : new Uri(url.GetLeftPart(UriPartial.Authority));
        return (node, fields["invitation"], fields["ca"]);
    }

    private static async Task UseAsync(Session session, SavedLogin login)
    {
        await session.DisconnectAsync();
        var plain = session.ShellOptions with { Urls = [], Claim = session.ShellOptions.Claim with { Token = "" } };
        session.ShellOptions = login.ApplyTo(plain);
        session.Options = session.ShellOptions with { Timeout = session.ShellOptions.Timeout ?? RequestTimeout };
    }

    /// <summary>Returns the URL of the login node, followed by those of the other nodes as fallbacks.</summary>
    private static async Task<IReadOnlyList<Uri>> NodesAsync(Session session, Uri first, CancellationToken cancel)
    {
        var status = await session.Client.AdministerAsync("console", "status", [], cancel: cancel);
        var others = status
            .Records.Select(node => node.ValueOf("console"))
            .Where(url => url.StartsWith("https://", StringComparison.Ordinal))
            .Select(url => new Uri(new Uri(url), "/"));
        return [.. others.Prepend(first).Distinct()];
    }

    private static JsonObject WithPassword(Session session, JsonObject request, string? user)
    {
        if (request["invitation"] is null || user is not null)
        {
            request["invitation"] = null;
            request["user"] = user ?? Prompt(session, "User: ", isSecret: false);
            request["password"] = Prompt(session, "Password: ", isSecret: true);
            return request;
        }

        request["password"] = ChoosePassword(session);
        return request;
    }

    internal static string ChoosePassword(Session session)
    {
        var password = Prompt(session, "Choose a password: ", isSecret: true);
        if (session.Terminal.InputIsTerminal && Prompt(session, "Repeat the password: ", isSecret: true) != password)
            throw new EosException(Errno.Invalid, "the passwords do not match");
        return password;
    }

    /// <summary>Runs the OAuth device flow, in which the user confirms a code in any browser.</summary>
    private static async Task<JsonObject> SignOnAsync(
        Session session,
        LoginClient client,
        JsonObject request,
        CancellationToken cancel
    )
    {
        var device = await client.AskAsync([], cancel);
        var page = device["verification_uri_complete"] ?? device["verification_uri"];
        Reports.WriteLines(session.Terminal.Error, [$"Open {page} and confirm the code {device["user_code"]}"]);
        request["deviceCode"] = (string?)device["device_code"];
        var interval = TimeSpan.FromSeconds(Math.Max(1, (int?)device["interval"] ?? DefaultPollSeconds));
        var expiry = session.Clock.Now + TimeSpan.FromSeconds((int?)device["expires_in"] ?? DefaultCodeSeconds);
        while (session.Clock.Now < expiry)
        {
            await Task.Delay(interval, cancel);
            try
            {
                var answer = await client.AskAsync(request, cancel);
                if (answer["login"] is not null)
                    return answer;
                if ((bool?)answer["slowDown"] == true)
                    interval += SlowDownStep;
            }
            catch (EosException lost) when (lost.Why is Errno.NoNetwork or Errno.TimedOut or Errno.InputOutput)
            {
                session.Terminal.Error.WriteLine($"warning: {lost.Message}; still waiting");
            }
        }

        throw new EosException(Errno.KeyExpired, "the code has expired before it was confirmed; run 'eos login' again");
    }

    private static string Prompt(Session session, string question, bool isSecret)
    {
        if (!session.Terminal.InputIsTerminal)
            return isSecret
                ? ReadLine(session.Terminal.RawInput, "password")
                : throw new EosException(Errno.Invalid, "login requires --user when standard input is not a terminal");
        session.Terminal.Error.Write(question);
        if (!isSecret)
            return Console.ReadLine()?.Trim() ?? "";

        var typed = new StringBuilder();
        for (
            var key = Console.ReadKey(intercept: true);
            key.Key != ConsoleKey.Enter;
            key = Console.ReadKey(intercept: true)
        )
        {
            if (key.Key == ConsoleKey.Backspace)
                typed.Length = Math.Max(0, typed.Length - 1);
            else if (!char.IsControl(key.KeyChar))
                typed.Append(key.KeyChar);
        }
        session.Terminal.Error.WriteLine();
        return typed.ToString();
    }

    /// <summary>Reads one line without buffering, so that the next line stays in the stream.</summary>
    private static string ReadLine(Stream input, string what)
    {
        var line = new List<byte>();
        int next;
        while ((next = input.ReadByte()) is not (-1 or '\n'))
            line.Add((byte)next);
        return next == -1 && line.Count == 0
            ? throw new EosException(Errno.Invalid, $"no {what} was provided on standard input")
            : Encoding.UTF8.GetString([.. line]).TrimEnd('\r').TrimStart('\uFEFF');
    }
}
