using System.CommandLine;
using System.Globalization;
using Eos.Kernel;
using Settings = Eos.Kernel.Settings;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>file share</c> command, which creates a link that lets anyone read a file until it expires. The link contains
/// a token; changing <c>space.token.generation</c> revokes all such links.
/// </summary>
internal static class FileShareCommand
{
    private const string DefaultLifetime = "28d";

    /// <summary>The max lifetime of a link for users other than root.</summary>
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(90);

    public static Command Build(Session session)
    {
        var path = new Argument<string>("path");
        var lifetime = new Argument<string?>("lifetime")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description =
                "The lifetime of the link: a number followed by s, min, h, d, w, mo or y (default: "
                + $"{DefaultLifetime}). The maximum is 90d, except for root.",
        };
        var http = new Option<string?>("--http")
        {
            Description = "The HTTP endpoint for the link (default: the public address, or that of a node).",
            HelpName = "host:port",
        };
        var command = new Command("share", "Create a temporary link that lets others read a file.")
        {
            path,
            lifetime,
            http,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var target = session.Path(parsed.GetValue(path)!);
                var text = parsed.GetValue(lifetime) ?? DefaultLifetime;
                var life =
                    LongSpan.Parse(text) is { } span && span > TimeSpan.Zero
                        ? span
                        : throw new EosException(
                            Errno.Invalid,
                            $"'{text}' is not a valid lifetime; use a value such as 12h or 28d"
                        );
                if (life > MaxLifetime && session.Options.Claim.Uid != 0)
                    throw new EosException(
                        Errno.Invalid,
                        $"file share: the lifetime {text} exceeds the limit of 90 days"
                    );
                var info = await session.Client.InfoAsync(target, cancel);
                if (info is not Gateway.GatewayProtocol.FileInformation file)
                    throw new EosException(Errno.IsADirectory, $"{target} is a directory");
                var expires = DateTimeOffset.FromUnixTimeSeconds(
                    SystemClock.Instance.Now.Seconds + (long)life.TotalSeconds
                );
                var options = new Dictionary<string, string>
                {
                    ["path"] = file.Path,
                    ["expires"] = expires.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
                    ["permission"] = "rx",
                };
                var token = RequireToken(
                    (await session.Client.AdministerAsync("token", "", [], options, cancel)).Lines.FirstOrDefault()
                );
                session.Out.WriteLine(
                    $"[ expires ]: {expires.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture)}"
                );
                session.Out.WriteLine(
                    $"[ http ]: {await FindBaseUrlAsync(session, parsed.GetValue(http), cancel)}{HttpUrl.Escape(file.Path)}?authz={Uri.EscapeDataString(token)}"
                );
                return 0;
            }
        );
        return command;
    }

    private static string RequireToken(string? token) =>
        token ?? throw new EosException(Errno.BadMessage, "the response does not contain a token");

    /// <summary>Returns the scheme, host and port of a link. On an instance with TLS, the scheme is https.</summary>
    /// <param name="given">The host and port that the user has specified, or null.</param>
    private static async Task<string> FindBaseUrlAsync(Session session, string? given, CancellationToken cancel)
    {
        var status = await session.Client.AdministerAsync("console", "status", [], cancel: cancel);
        if (
            !Uri.TryCreate(
                ConsoleCommand.FindConsole(status.Records)?.ValueOf("console"),
                UriKind.Absolute,
                out var url
            )
        )
            return $"http://{given ?? DefaultEndpoint(session)}";
        return given is null ? url.GetLeftPart(UriPartial.Authority) : $"{url.Scheme}://{given}";
    }

    /// <summary>Returns the host of the first endpoint, with the default value of <c>eos.http.mgm-port</c>.</summary>
    private static string DefaultEndpoint(Session session)
    {
        var place = session.Options.Endpoints[0];
        return $"{place[..place.LastIndexOf(':')]}:{new Settings(Settings.Reference, "eos.http").Int("mgm-port")}";
    }
}
