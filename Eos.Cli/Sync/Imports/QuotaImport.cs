using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>Counts the quota limits that the copy of a tree lacks. A full import prints them as commands.</summary>
internal sealed class QuotaImport(ImportContext context, CancellationToken cancel)
{
    public const string Kind = "quota limits";

    private const string ProjectGid = "99";

    public async Task RunAsync(EosCommands source, string from, string to)
    {
        var limits = (await source.ListQuotasAsync()).FindAll(limit => RemotePath.IsWithin(limit.Path, from));
        if (limits.Count == 0)
            return;

        var own = await context.Client.AdministerAsync("quota", "ls", [], [new("n", "")], cancel);
        var present = own
            .Records.Where(row => row["maxbytes"] != "0" || row["maxfiles"] != "0")
            .Select(row => (row["uid"] is not null, row["uid"] ?? IdOf(row["gid"]), row["space"]?.TrimEnd('/')))
            .ToHashSet();
        foreach (var node in limits.GroupBy(limit => to + limit.Path[from.TrimEnd('/').Length..]))
        {
            var layout = context.Options.CopiesAll ? await FindLayoutAsync(node.Key) : null;
            foreach (var limit in node.DistinctBy(limit => (limit.IsUser, IdOf(limit.Id))))
            {
                var id = FindId(limit);
                if (present.Contains((limit.IsUser, id, node.Key)))
                    continue;

                context.Omissions.Add(Kind);
                if (context.Options.CopiesAll)
                    Suggest(limit, id, node.Key, layout);
            }
        }
    }

    private static string? IdOf(string? text) => text == "project" ? ProjectGid : text;

    private string? FindId(SourceQuota limit) =>
        limit.IsUser ? context.Options.Owners.FindUser(limit.Id)?.ToString(null, null)
        : IdOf(limit.Id) == ProjectGid ? ProjectGid
        : context.Options.Owners.FindGroup(limit.Id)?.ToString(null, null);

    /// <summary>Converts logical bytes to bytes on disk. Without a layout, the source's own figure is used.</summary>
    private void Suggest(SourceQuota limit, string? id, string path, LayoutId? layout)
    {
        if (id is null)
        {
            context.Report.Warn($"{path}: has a quota for the unmapped {(limit.IsUser ? "user" : "group")} {limit.Id}");
            return;
        }

        var bytes = layout?.PhysicalOf(limit.LogicalBytes) ?? limit.Bytes;
        string[] volume = bytes > 0 ? ["-v", $"{bytes}"] : [],
            files = limit.Files > 0 ? ["-i", $"{limit.Files}"] : [];
        context.Report.Suggest([
            "eos",
            "quota",
            "set",
            limit.IsUser ? "-u" : "-g",
            id,
            .. volume,
            .. files,
            "-p",
            path,
        ]);
    }

    /// <summary>Returns the layout of the first file in a tree, or null if it has none.</summary>
    private async Task<LayoutId?> FindLayoutAsync(string path)
    {
        var found = await context.FindAsync(path, cancel);
        if (found is not DirectoryInformation)
            return (found as FileInformation)?.File.Content.Layout;

        await foreach (var entry in context.Client.ListAsync(path, detailed: true, cancel))
        {
            var mayHaveData = entry is { Kind: EntryKind.Directory } or { Kind: EntryKind.File, Size: > 0 };
            if (mayHaveData && await FindLayoutAsync(RemotePath.Join(path, entry.Name)) is { } layout)
                return layout;
        }

        return null;
    }
}
