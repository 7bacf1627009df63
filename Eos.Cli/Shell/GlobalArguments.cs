using System.CommandLine;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Shell;

/// <summary>Defines the global options and reads them from the command line or the environment.</summary>
internal sealed class GlobalArguments
{
    private readonly Option<bool> _batch = new("--batch", "-b")
    {
        Description = "Run non-interactively, without prompts or progress output.",
    };
    private readonly Option<bool> _stopOnError = new("--stop-on-error")
    {
        Description = "Stop a script at the first failed command and return its exit code.",
    };
    private readonly Option<bool> _silent = new("--silent", "-s")
    {
        Description = "Suppress progress output and summaries.",
    };
    private readonly Option<bool> _json = new("--json", "-j") { Description = "Print JSON." };
    private readonly Option<bool> _monitoring = new("--monitoring", "-m") { Description = "Print key=value pairs." };
    private readonly Option<string[]> _role = new("--role", "-r")
    {
        Description =
            "Act as this user and group, by name or id (EOSUSER). "
            + "If EOS_NEWGRP is set, the group defaults to that of this process.",
        Arity = new ArgumentArity(2, 2),
        AllowMultipleArgumentsPerToken = true,
        HelpName = "user group",
    };
    private readonly Option<string?> _app = new("--app", "-a")
    {
        Description = "The application name for statistics and limits (EOSAPP).",
        HelpName = "name",
    };
    private readonly Option<string?> _mgm = new("--mgm")
    {
        Description =
            "The nodes to connect to, nearest first (EOS_MGM_URL; default: 127.0.0.1:2552). An "
            + "https://host[:port] or http://… endpoint needs no key; it accepts a token (EOSAUTHZ), "
            + "Kerberos or a certificate (X509_USER_CERT, X509_USER_KEY). Over TLS, a caller who would be nobody uses "
            + "a WLCG token (BEARER_TOKEN, BEARER_TOKEN_FILE) or a grid proxy (X509_USER_PROXY); "
            + "EOS_GRID_LOGIN=1 prefers those.",
        HelpName = "host:port[,host:port…]",
    };
    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "The request timeout (EOS_TIMEOUT; default: none). A command that times out exits with 64.",
        HelpName = "seconds",
    };
    private readonly Option<string?> _comment = new("--comment")
    {
        Description =
            "A comment to record in the log of the node that handles the command. Can also follow any command.",
        HelpName = "text",
    };
    private readonly Option<string?> _key = new("--key")
    {
        Description = "The file that contains the instance's client key (EOS_KEYTAB).",
        HelpName = "file",
    };

    private readonly Option<string?> _socket = new("--socket")
    {
        Description =
            "The Unix socket of a local node, which needs no key (EOS_SOCKET; can be a "
            + $"comma-separated list). The default is {GlobalOptions.DefaultSocket} if its directory "
            + "exists and neither --mgm nor --key is specified.",
        HelpName = "file",
    };

    /// <summary>The connection options, which have no effect inside a shell.</summary>
    public IEnumerable<Option> ConnectionOptions => [_timeout, _key];

    public void AddTo(Command root)
    {
        foreach (
            var option in (Option[])
                [
                    _batch,
                    _silent,
                    _json,
                    _monitoring,
                    _role,
                    _app,
                    _comment,
                    _mgm,
                    _timeout,
                    _key,
                    _socket,
                    _stopOnError,
                ]
        )
            root.Options.Add(option);
    }

    /// <summary>
    /// Reads the options of one line. In a shell, omitted options keep their values, and the connection options cannot
    /// change.
    /// </summary>
    public GlobalOptions Read(ParseResult parsed, GlobalOptions standing, bool inShell)
    {
        var common = standing with
        {
            Batch = standing.Batch || parsed.GetValue(_batch),
            StopsOnError = standing.StopsOnError || parsed.GetValue(_stopOnError),
            Silent = standing.Silent || parsed.GetValue(_silent),
            Form = FormOf(parsed, standing),
            Claim = ClaimOf(parsed, inShell ? standing.Claim : null) with { Comment = parsed.GetValue(_comment) ?? "" },
        };
        if (inShell)
            return common;
        var key = parsed.GetValue(_key) ?? Variable("EOS_KEYTAB");
        var mgm = parsed.GetValue(_mgm) ?? Variable("EOS_MGM_URL");
        var choosesNetwork = parsed.GetValue(_key) is not null || parsed.GetValue(_mgm) is not null;
        var socket = parsed.GetValue(_socket);
        var urls = GlobalOptions.ParseUrls(mgm ?? "");
        var options = common with
        {
            Urls = urls,
            CertificateFiles = Variable("X509_USER_CERT") is { } file ? (file, Variable("X509_USER_KEY")) : null,
            GridLogin =
                Variable(GridCredential.PreferenceVariable) == "1" ? GridLoginUse.Preferred : GridLoginUse.Fallback,
            Endpoints = GlobalOptions.ParseEndpoints(mgm ?? GlobalOptions.DefaultEndpoint),
            Timeout = (parsed.GetValue(_timeout) ?? Variable("EOS_TIMEOUT")) is { } limit
                ? GlobalOptions.ParseTimeout(limit)
                : null,
            KeyFile = key,
            Sockets = GlobalOptions.SelectSockets(
                socket,
                Variable("EOS_SOCKET"),
                choosesNetwork || urls.Count > 0,
                key is not null || mgm is not null,
                Directory.Exists
            ),
            AllowsNetworkFallback = socket is null,
        };

        // Send the saved credentials only to the instance that they were issued for.
        var namesOther = (socket ?? key ?? Variable("EOS_SOCKET") ?? mgm) is not null && urls.Count == 0;
        return
            !namesOther && options.CertificateFiles is null && SavedLogin.Read() is { } login && urls.All(login.IsFor)
            ? login.ApplyTo(options)
            : options;
    }

    /// <summary>Adds the role from the line or the environment. Resolving names may query the instance.</summary>
    public GlobalOptions WithRole(ParseResult parsed, GlobalOptions options, bool inShell, Names names)
    {
        var role = parsed.GetValue(_role);
        if (inShell && role is not { Length: 2 })
            return options;
        var named = GlobalOptions.ClaimOf(
            role?.ElementAtOrDefault(0) ?? Variable("EOSUSER"),
            role?.ElementAtOrDefault(1),
            "",
            names
        );
        var gid = named.RoleGid ?? (Posix.Gid != 0 && Variable("EOS_NEWGRP") is not null ? Posix.Gid : null);
        return options with { Claim = options.Claim with { RoleUid = named.RoleUid, RoleGid = gid } };
    }

    /// <summary>Rejects a shell line that names another instance, because it uses the shell's connection.</summary>
    public async Task RequireSameInstanceAsync(ParseResult parsed, Session session, CancellationToken cancel)
    {
        if (parsed.GetValue(_socket) is { } socket && !session.Options.Sockets.Contains(socket))
            throw new EosException(
                Errno.CrossDevice,
                "a shell cannot change its connection; specify --socket when you start the shell"
            );
        if (parsed.GetValue(_mgm) is { } mgm)
            await RootUrl.RequireOwnAddressesAsync(session, GlobalOptions.ParseEndpoints(mgm), cancel);
    }

    /// <summary>Returns only the output format, which is also needed to report an invalid command line.</summary>
    public Form FormOf(ParseResult parsed, GlobalOptions standing) =>
        parsed.GetValue(_json) ? Form.Json
        : parsed.GetValue(_monitoring) ? Form.Monitoring
        : standing.Form;

    /// <summary>Returns the caller's identity from the shell or the environment, overridden by the line.</summary>
    private Claim ClaimOf(ParseResult parsed, Claim? standing)
    {
        var app = parsed.GetValue(_app) ?? standing?.App ?? Variable("EOSAPP") ?? "";
        return standing is not null
            ? standing with
            {
                App = app,
            }
            : GlobalOptions.ClaimOf(null, null, app, Names.Local) with
            {
                Token = Variable("EOSAUTHZ") ?? "",
            };
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
