using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Operations;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Searches and lists the recycle bin. Pages start with the latest day, and each is sorted by time.</summary>
internal static class ConsoleBin
{
    public static Task ListOwnAsync(ConsoleCall call) => ListAsync(call, []);

    public static Task ListAllAsync(ConsoleCall call) => ListAsync(call, ["all"]);

    private static async Task ListAsync(ConsoleCall call, string[] options)
    {
        var names = await call.Dependencies.Names.ReadAsync();
        var date = call["date"].Split(' ')[0].Replace('-', '/'); // The page shows dates as 2026-12-24 18:30.
        var report = await ConsolePaging.ReadAsync(call, [date, $"{RecycleBin.MostListed}"], options);

        // A file's versions return and are purged with it.
        var found = report
            .Records.Where(item => !HiddenNames.IsVersions(item["restore-path"]!.Split('/')[^1]))
            .ToList();
        if (call["limit"] != "")
            found = [.. found.OrderByDescending(SortKeyOf, StringComparer.Ordinal)];
        var next = ConsolePaging.NextOf(report);
        var page = new
        {
            Records = found.Select(Describe),
            Next = next,
            Total = call["after"] == "" && next is null ? found.Count : (int?)null,
            Complete = report.Records.Length < RecycleBin.MostListed,
        };
        await call.Http.Response.WriteAsJsonAsync(page, call.Cancel);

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

    private static string SortKeyOf(AdminRecord item) =>
        $"{item["deletion-time"]!.PadLeft(12, '0')}-{item["restore-key"]}";
}
