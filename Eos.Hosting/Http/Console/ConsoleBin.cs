using System.Text.Json.Nodes;
using Eos.Kernel;
using Eos.Operations;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Searches and lists the recycle bin. Pages have the latest deletion first.</summary>
internal static class ConsoleBin
{
    public const string Parameters = "{text?} {limit?} {after?}";

    public static Task ListOwnAsync(ConsoleCall call) => ListAsync(call, []);

    public static Task ListAllAsync(ConsoleCall call) => ListAsync(call, [new("all", "")]);

    private static async Task ListAsync(ConsoleCall call, KeyValuePair<string, string>[] options)
    {
        var limit = ParseLimit(call["limit"]);
        var names = await call.Dependencies.Names.ReadAsync();
        var report = await call.Client.AdministerAsync("recycle", "ls", [call["date"]], options, call.Cancel);
        var found = report.Records.Where(item => HasText(item["restore-path"]!) || HasText(RemoverOf(item))).ToList();
        var rest = found
            .Where(item => call["after"] == "" || string.CompareOrdinal(CursorOf(item), call["after"]) < 0)
            .ToList();
        if (call["limit"] != "")
            rest = [.. rest.OrderByDescending(CursorOf, StringComparer.Ordinal)];
        var page = new
        {
            Records = rest.Take(limit).Select(Describe),
            Next = rest.Count > limit ? CursorOf(rest[limit - 1]) : null,
            Total = found.Count,
            Complete = report.Records.Length < RecycleBin.MostListed,
        };
        await call.Http.Response.WriteAsJsonAsync(page, call.Cancel);

        bool HasText(string value) => value.Contains(call["text"], StringComparison.OrdinalIgnoreCase);

        string RemoverOf(AdminRecord item) =>
            RecycleBin.RemoverOf(item["dtrace"]!) is { } uid ? names.User((uint)uid) : "";

        JsonObject Describe(AdminRecord item)
        {
            var json = ConsoleCall.JsonOf(item);
            json["user"] = names.User((uint)json["uid"]!);
            json["group"] = names.Group((uint)json["gid"]!);
            json["deleted-by"] = RemoverOf(item);
            return json;
        }
    }

    /// <summary>Returns a position in the order of deletions, which stays valid when its entry is restored.</summary>
    private static string CursorOf(AdminRecord item) =>
        $"{item["deletion-time"]!.PadLeft(12, '0')}-{item["restore-key"]}";

    private static int ParseLimit(string text)
    {
        if (text.Length == 0)
            return int.MaxValue;
        return Digits.TryParse(text, out int limit) && limit > 0
            ? limit
            : throw new EosException(Errno.Invalid, $"'limit' must be a positive number, not '{text}'");
    }
}
