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
    private const string Prefix = "sys.accounting.";

    public static Command Build(Session session)
    {
        var report = new Command("report", "Print the capacity and usage of each quota node as JSON.")
        {
            Symbols.Flag("-f", "Accepted for compatibility with CERN EOS; the report is never cached."),
        };
        report.SetAction(
            async (_, cancel) =>
            {
                var page = new JsonObject { ["storageservice"] = await DescribeAsync(session, cancel) };
                session.Out.WriteLine(page.ToJsonString(new JsonSerializerOptions { WriteIndented = true }));
                return 0;
            }
        );
        return new Command("accounting", "Generate storage accounting reports.") { report };
    }

    private static async Task<JsonObject> DescribeAsync(Session session, CancellationToken cancel)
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
            shares.Add(await WithAttributesAsync(session, share, node.Key, cancel));
        }

        var online = new JsonObject { ["totalsize"] = SumOf("totalsize"), ["usedsize"] = SumOf("usedsize") };
        var service = new JsonObject
        {
            ["name"] = version.Instance,
            ["implementation"] = "EOS",
            ["latestupdate"] = now,
            ["storagecapacity"] = new JsonObject { ["online"] = online },
            ["storageshares"] = new JsonArray([.. shares]),
        };
        return await WithAttributesAsync(session, service, $"/eos/{version.Instance["eos".Length..]}/proc", cancel);

        ulong SumOf(string key) => shares.Aggregate(0ul, (sum, share) => sum + share[key]!.GetValue<ulong>());
    }

    private static ulong NumberOf(AdminRecord row, string key) =>
        ulong.Parse(row.ValueOf(key), CultureInfo.InvariantCulture);

    /// <summary>
    /// Adds a directory's <c>sys.accounting.KEY</c> attributes as fields. A value with commas is a list.
    /// </summary>
    private static async Task<JsonObject> WithAttributesAsync(
        Session session,
        JsonObject described,
        string path,
        CancellationToken cancel
    )
    {
        var directory = (DirectoryInformation)await session.Client.InfoAsync(path, cancel);
        foreach (
            var (key, value) in directory.Directory.Attributes.Where(attribute =>
                attribute.Key.StartsWith(Prefix, StringComparison.Ordinal)
            )
        )
        {
            if (described[key[Prefix.Length..]] is null || key == Prefix + "name")
                described[key[Prefix.Length..]] = value.Contains(',', StringComparison.Ordinal)
                    ? new JsonArray([.. value.Split(',').Select(part => (JsonNode)part)])
                    : value;
        }

        return described;
    }
}
