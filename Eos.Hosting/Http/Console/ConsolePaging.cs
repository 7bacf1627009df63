using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Reads pages of the listings that grow with the site. The gateway searches, and cuts the page.</summary>
internal static class ConsolePaging
{
    public const string Parameters = "{text?} {limit?} {after?}";

    /// <summary>The parameters that the gateway receives as options.</summary>
    private static readonly string[] Filters = ["text", "user"];

    /// <summary>Adds the parameters for pages to a route. Without them, it returns its command's output.</summary>
    /// <param name="options">The command's options, which take no values.</param>
    public static ConsoleRoute WithPages(this ConsoleRoute route, params string[] options) =>
        route with
        {
            Options = string.Join(' ', options.Select(option => $"--{option}")),
            ExtraParameters = $"{route.ExtraParameters} {Parameters}",
            Handler = call => call.Values.Count == 0 ? call.RunAsync() : SendPageAsync(call, options),
        };

    /// <summary>Runs the route's command for the page that the parameters select.</summary>
    /// <param name="arguments">Arguments in addition to those in the route's verb.</param>
    public static Task<Report> ReadAsync(ConsoleCall call, string[] arguments, string[] options)
    {
        var command = call.Route.Verb.Split(' ');
        var named = options.ToDictionary(option => option, _ => "");
        foreach (var filter in Filters.Where(name => call[name] != ""))
            named[filter] = call[filter];
        var reader = new ReportReader(call.Client, command[0], command[1], [.. command[2..], .. arguments], named)
        {
            After = call["after"],
            Limit = ParseLimit(call),
        };
        return reader.ReadAsync(call.Cancel);
    }

    /// <summary>Returns the value of <c>after</c> for the next page, or null after the last page.</summary>
    public static string? NextOf(Report page) => page.Cursor.Length > 0 ? page.Cursor : null;

    private static async Task SendPageAsync(ConsoleCall call, string[] options)
    {
        var page = await ReadAsync(call, [], options);
        await call.SendRecordsAsync(page.Records.Select(ConsoleCall.JsonOf), NextOf(page));
    }

    public static uint ParseLimit(ConsoleCall call)
    {
        if (call["limit"] == "")
            return call["after"] == "" ? 0 : uint.MaxValue;
        return Digits.TryParse(call["limit"], out uint limit) && limit > 0
            ? limit
            : throw new EosException(Errno.Invalid, $"'limit' must be a positive number, not '{call["limit"]}'");
    }
}
