using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Cli;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>accounting</c> command, which reports the quota nodes as WLCG storage shares.</summary>
internal static class AccountingCommand
{
    public static Command Build(Session session)
    {
        var all = Symbols.Flag("--all", "Include the quota nodes without sys.accounting.vos, such as homes.");
        var report = new Command("report", "Print the capacity and usage of each VO's quota nodes as JSON.")
        {
            all,
            Symbols.Flag("-f", "Accepted for compatibility with CERN EOS; the report is never cached."),
        };
        report.SetAction(
            async (parsed, cancel) =>
            {
                var service = await DescribeAsync(session, parsed.GetValue(all), cancel);
                var page = new JsonObject { ["storageservice"] = service };
                session.Out.WriteLine(page.ToJsonString(new JsonSerializerOptions { WriteIndented = true }));
                return 0;
            }
        );
        return new Command("accounting", "Generate storage accounting reports.") { report };
    }

    private static async Task<JsonObject> DescribeAsync(Session session, bool includesAll, CancellationToken cancel)
    {
        var now = SystemClock.Instance.Now.Seconds;
        var version = await session.Client.VersionAsync(cancel);
        var shares = new List<JsonObject>();
        foreach (
            var node in (await session.Client.AdministerAsync("quota", "ls", [], null, cancel)).Records.GroupBy(row =>
                row.ValueOf("space")
            )
        )
        {
            // Use the project limit if there is one, else the sum of the group limits, else that of the user limits.
            var sums = node.Where(row => row.ValueOf("gid") is "project" or "ALL" || row.ValueOf("uid") == "ALL")
                .OrderBy(row => (row.ValueOf("gid") != "project", row.ValueOf("gid") != "ALL"))
                .ToList();
            var share = new JsonObject
            {
                ["path"] = new JsonArray(node.Key),
                ["totalsize"] = sums.Select(row => NumberOf(row, "maxlogicalbytes")).FirstOrDefault(limit => limit > 0),
                ["usedsize"] = sums.Select(row => NumberOf(row, "usedlogicalbytes")).DefaultIfEmpty().Max(),
                ["numberoffiles"] = sums.Select(row => NumberOf(row, "usedfiles")).DefaultIfEmpty().Max(),
                ["timestamp"] = now,
            };
            await AddAttributesAsync(session, share, node.Key, cancel);
            if (share["vos"] is null && !includesAll)
                continue; // The report is public, and a home is neither a VO's business nor part of its capacity.

            share["vos"] ??= new JsonArray();
            shares.Add(share);
        }

        var online = new JsonObject { ["totalsize"] = SumOf("totalsize"), ["usedsize"] = SumOf("usedsize") };
        var service = new JsonObject
        {
            ["implementation"] = "EOS",
            ["latestupdate"] = now,
            ["storagecapacity"] = new JsonObject { ["online"] = online },
            ["storageshares"] = new JsonArray([.. shares]),
        };
        await AddAttributesAsync(session, service, $"/eos/{version.Instance["eos".Length..]}/proc", cancel);
        service["name"] ??= version.Instance;
        service["implementationversion"] ??= version.ServerVersion;
        service["storageendpoints"] ??= new JsonArray();
        return service;

        ulong SumOf(string key) => shares.Aggregate(0ul, (sum, share) => sum + share[key]!.GetValue<ulong>());
    }

    private static ulong NumberOf(AdminRecord row, string key) =>
        ulong.Parse(row.ValueOf(key), CultureInfo.InvariantCulture);

    private static async Task AddAttributesAsync(
        Session session,
        JsonObject target,
        string path,
        CancellationToken cancel
    )
    {
        var directory = (DirectoryInformation)await session.Client.InfoAsync(path, cancel);
        AccountingFields.AddTo(target, directory.Directory.Attributes);
    }
}
