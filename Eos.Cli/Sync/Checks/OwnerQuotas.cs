using System.Collections.Concurrent;
using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Finds the owners whom an import leaves without room in their quota, and prints the commands that give them some.
/// Safe for concurrent use.
/// </summary>
internal sealed class OwnerQuotas(EosClient client, SyncReport report)
{
    private const string ProjectGid = "99";

    /// <summary>The suggested limit, relative to the usage.</summary>
    private const decimal Headroom = 1.25m;

    private readonly ConcurrentDictionary<(Owner Owner, string Path), (ulong Bytes, ulong Files)> _imported = [];
    private Task<Report>? _limits;
    private Task<Report>? _users;

    /// <summary>Counts imported files, because the usage that the instance reports lags behind.</summary>
    /// <param name="path">The directory of the copy in which the owner is going to write, such as a bucket.</param>
    public void Add(Owner owner, string path, ulong bytes, ulong files) =>
        _imported.AddOrUpdate((owner, path), (bytes, files), (_, sum) => (sum.Bytes + bytes, sum.Files + files));

    /// <summary>Asks for each owner's quota as that owner. Root has none.</summary>
    public async Task CheckAsync(CancellationToken cancel)
    {
        var charges = new List<Charge>();
        foreach (var ((owner, path), (bytes, files)) in _imported.Where(one => one.Key.Owner.Uid != 0))
            await report.Check.TryAsync(CheckReport.Quotas, async () =>
            {
                var left = await client.ActAs(owner).AdministerAsync("quota", "left", [path], cancel: cancel);
                charges.Add(new(owner, path, await FindLimitAsync(owner, path, cancel), left.Records[0], bytes, files));
            });

        foreach (var shared in charges.GroupBy(one => (one.Limit?["space"], one.Limit?["uid"], one.Limit?["gid"])))
        {
            if (shared.First().Limit is { } limit)
                CheckLimit(limit, [.. shared]);
            else
                shared.ToList().ForEach(CheckWithoutLimit);
        }
    }

    private static ulong NumberOf(AdminRecord record, string key) =>
        ulong.TryParse(record[key], CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>Returns the limit that applies to an owner in a directory, or null if there is none.</summary>
    private async Task<AdminRecord?> FindLimitAsync(Owner owner, string path, CancellationToken cancel)
    {
        var real = await EosTree.FindRealPathAsync(client, $"{path}/", cancel);
        var rows = (await (_limits ??= client.AdministerAsync("quota", "ls", [], [new("n", "")], cancel))).Records;
        var node = rows.Select(NodeOf).Where(one => RemotePath.IsWithin(real, one)).MaxBy(one => one.Length);
        if (node is null && RemotePath.IsWithin(real, EosTree.BucketsOf(await client.VersionAsync(cancel))))
            node = (await (_users ??= client.AdministerAsync("user", "ls", [], cancel: cancel)))
                .Records.FirstOrDefault(user => user["uid"] == $"{owner.Uid}")
                ?["home"];

        var limits = rows.Where(row => NodeOf(row) == node && NumberOf(row, "maxbytes") + NumberOf(row, "maxfiles") > 0)
            .ToList();
        return limits.Find(row => row["uid"] == $"{owner.Uid}")
            ?? limits.Find(row => row["gid"] == $"{owner.Gid}")
            ?? limits.Find(row => row["gid"] is "project" or ProjectGid);

        static string NodeOf(AdminRecord row) => row["space"]?.TrimEnd('/') ?? "";
    }

    private void CheckWithoutLimit(Charge charge)
    {
        if (NumberOf(charge.Left, "left") > 0)
            report.Check.AddEqual(CheckReport.Quotas);
        else
            report.Check.AddDifference(
                CheckReport.Quotas,
                charge.Path,
                $"uid {charge.Owner.Uid} has no quota here, or the disks are full; see 'eos quota ls'"
            );
    }

    private void CheckLimit(AdminRecord limit, List<Charge> charges)
    {
        var left = charges[0].Left;
        var inBuckets = RemotePath.IsWithin(charges[0].Path, limit["space"]!) ? 0 : NumberOf(left, "buckets");
        var imported = charges.Sum(one => (decimal)one.Bytes);
        var used = NumberOf(left, "used");
        var bytes = Math.Max(used, imported + (inBuckets > 0 ? used - Math.Min(used, inBuckets) : 0));
        var files = Math.Max(NumberOf(left, "files"), charges.Sum(one => (decimal)one.Files));
        var (maxBytes, maxFiles) = (NumberOf(left, "limit"), NumberOf(left, "maxfiles"));

        var (uses, options) = (new List<string>(), new List<string>());
        if (maxBytes > 0 && bytes >= maxBytes)
        {
            // Limits are set in bytes on disk.
            var volume = Math.Ceiling(bytes * Headroom / maxBytes * NumberOf(limit, "maxbytes") / 1_000_000);
            uses.Add($"{ByteCount.Format((ulong)bytes)} of {ByteCount.Format(maxBytes)}");
            options.AddRange(["-v", $"{(ulong)volume}M"]);
        }

        if (maxFiles > 0 && files + 1 >= maxFiles)
        {
            uses.Add($"{(ulong)files} of {maxFiles} files");
            options.AddRange(["-i", $"{(ulong)(files * Headroom) + 100}"]);
        }

        if (uses.Count == 0)
        {
            report.Check.AddEqual(CheckReport.Quotas);
            return;
        }

        var node = limit["space"]!.TrimEnd('/');
        string[] subject = limit["uid"] is { } uid ? ["-u", uid] : ["-g", limit["gid"]!.Replace("project", ProjectGid)];
        report.Check.AddDifference(
            CheckReport.Quotas,
            charges[0].Path,
            $"its owner cannot write, because the quota of {node} is full with {string.Join(" and ", uses)}"
        );
        report.Suggest(["eos", "quota", "set", .. subject, .. options, "-p", node]);
    }

    /// <param name="Limit">The row of <c>quota ls</c> that applies, or null.</param>
    /// <param name="Left">The owner's answer to <c>quota left</c>.</param>
    private sealed record Charge(
        Owner Owner,
        string Path,
        AdminRecord? Limit,
        AdminRecord Left,
        ulong Bytes,
        ulong Files
    );
}
