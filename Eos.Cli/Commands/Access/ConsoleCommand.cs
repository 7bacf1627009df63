using System.CommandLine;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>console</c> command, which logs browsers in to and out of the web console.</summary>
internal static class ConsoleCommand
{
    public static Command Build(Session session)
    {
        var url = Symbols.Value(
            "--url",
            "The base URL for the link, if the browser connects through an alias or a tunnel.",
            "http[s]://host:port"
        );
        var all = Symbols.Flag("--all", "Log out all users (root only).");
        var command = new Command(
            "console",
            "Print a single-use login link for the web console. The link expires after ten minutes."
        )
        {
            url,
            Reports.Verb(session, "console", "logout", "Log out of the web console in all browsers.", flags: [all]),
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                session.Out.WriteLine(await LinkAsync(session.Client, parsed.GetValue(url), cancel));
                return 0;
            }
        );
        return command;
    }

    /// <param name="given">The base URL for the link, or null to use the first node that has a console.</param>
    public static async Task<string> LinkAsync(EosClient client, string? given, CancellationToken cancel)
    {
        var chosen = given is null ? null : ConsoleUrlOf(given);
        var records = (await client.AdministerAsync("console", "link", [], cancel: cancel)).Records;
        var page = chosen
            ?? FindConsole(records)?.ValueOf("console")
            ?? throw new EosException(Errno.NoEntry, "no node reports a console address; specify one with --url");
        return $"{page}#login={records[0].ValueOf("code")}";
    }

    /// <summary>Returns the record of a node that has a console, preferring one that is up.</summary>
    public static AdminRecord? FindConsole(IEnumerable<AdminRecord> records) =>
        records
            .OrderBy(node => node.ValueOf("state") != "up")
            .FirstOrDefault(node => node.ValueOf("console").Length > 0);

    private static string ConsoleUrlOf(string given) =>
        Uri.TryCreate(given, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? new Uri(url, "/console/").AbsoluteUri
            : throw new EosException(
                Errno.Invalid,
                $"invalid URL '{given}'; use http://host:port or https://host:port"
            );
}
