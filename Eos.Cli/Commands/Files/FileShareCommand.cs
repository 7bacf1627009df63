using System.CommandLine;
using System.Globalization;
using Eos.Kernel;
using Settings = Eos.Kernel.Settings;

namespace Eos.Cli.Commands;

/// <summary>The <c>file share</c> command: <c>share add --link</c> for a file, in the syntax of CERN's EOS.</summary>
internal static class FileShareCommand
{
    private const string DefaultLifetime = "28d";

    public static Command Build(Session session)
    {
        var path = new Argument<string>("path");
        var lifetime = new Argument<string?>("lifetime")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description =
                "The lifetime of the link: a number followed by s, min, h, d, w or mo (default: "
                + $"{DefaultLifetime}). The maximum is 90d.",
        };
        var http = new Option<string?>("--http")
        {
            Description = "The HTTP endpoint for the link (default: the public address, or that of a node).",
            HelpName = "host:port",
        };
        var command = new Command("share", "Create a link that lets others read a file, as `share add --link` does.")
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
                if (LongSpan.Parse(text) is not { Ticks: > 0 })
                    throw new EosException(
                        Errno.Invalid,
                        $"'{text}' is not a valid lifetime; use a value such as 12h or 28d"
                    );
                if (await session.Client.InfoAsync(target, cancel) is not Gateway.GatewayProtocol.FileInformation file)
                    throw new EosException(Errno.IsADirectory, $"{target} is a directory");

                var added = await session.Client.AdministerAsync(
                    "share",
                    "add",
                    [file.Path],
                    [new("link", ""), new("expires", text)],
                    cancel
                );
                var link = added.Records[0];
                var expires = DateTimeOffset.FromUnixTimeSeconds(
                    long.Parse(link.ValueOf("expires"), CultureInfo.InvariantCulture)
                );
                session.Out.WriteLine(
                    $"[ expires ]: {expires.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture)}"
                );
                session.Out.WriteLine($"[ http ]: {UrlOf(session, link.ValueOf("url"), parsed.GetValue(http))}");
                return 0;
            }
        );
        return command;
    }

    /// <param name="link">The link's URL, or only its path if no node reports an HTTP address.</param>
    /// <param name="given">The host and port that the user has specified, or null.</param>
    private static string UrlOf(Session session, string link, string? given)
    {
        if (link.StartsWith('/'))
            return $"http://{given ?? DefaultEndpoint(session)}{link}";
        var url = new Uri(link);
        return given is null ? link : $"{url.Scheme}://{given}{url.AbsolutePath}";
    }

    /// <summary>Returns the host of the first endpoint, with the default value of <c>eos.http.mgm-port</c>.</summary>
    private static string DefaultEndpoint(Session session)
    {
        var place = session.Options.Endpoints[0];
        return $"{place[..place.LastIndexOf(':')]}:{new Settings(Settings.Reference, "eos.http").Int("mgm-port")}";
    }
}
