using System.CommandLine;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>`console`: logins of browsers.</summary>
internal static class ConsoleCommand
{
    public static Command Build(Session session)
    {
        var url = new Option<string>("--url")
        {
            Description = "How the browser reaches a node, if by an alias or a tunnel.",
            HelpName = "http[s]://host:port",
        };
        var all = new Option<bool>("--all") { Description = "Those of all users. Root only." };
        var command = new Command("console", "Print a link that logs a browser in as you, once and within ten minutes.")
        {
            url,
            Reports.Verb(session, "console", "logout", "End your logins in all browsers.", flags: [all]),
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

    /// <param name="given">Null: the first node that serves names.</param>
    public static async Task<string> LinkAsync(EosClient client, string? given, CancellationToken cancel)
    {
        var chosen = given is null ? null : PageAt(given);
        var records = (await client.AdministerAsync("console", "link", [], cancel: cancel)).Records;
        var page = chosen
            ?? records
                .OrderBy(node => node.ValueOf("state") != "up")
                .Select(node => node.ValueOf("console"))
                .FirstOrDefault(url => url.Length > 0)
            ?? throw new EosException(Errno.NoEntry, "no node says where its console is: name one with --url");
        return $"{page}#login={records[0].ValueOf("code")}";
    }

    private static string PageAt(string given) =>
        Uri.TryCreate(given, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? new Uri(url, "/console/").AbsoluteUri
            : throw new EosException(Errno.Invalid, $"'{given}' is not http://host:port or https://host:port");
}
