using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Handles listings whose command output is too large, by paging them or returning fewer fields.</summary>
internal static class ConsoleLists
{
    public const int PageSize = 200;

    /// <summary>The max number of index pages to read. A page may hold only files that were since repaired.</summary>
    private const int MaxPagesAtRisk = 20;

    /// <summary>Lists the disks for administrators. The check is here, as <c>fs ls</c> is open to everybody.</summary>
    public static async Task DisksAsync(ConsoleCall call)
    {
        var status = await call.Client.AdministerAsync("console", "status", [], cancel: call.Cancel);
        if (status.Records[0]["right"] == "everybody")
            throw new EosException(Errno.NotPermitted, "only administrators can list the disks in the console");
        await call.SendRecordsAsync((await call.Client.FilesystemsAsync(call.Cancel)).Rows.Select(RecordOf));
    }

    public static async Task DirectoryAsync(ConsoleCall call)
    {
        var page = await DirectoryPage.ReadAsync(call, call["path"]);
        var users = await call.Dependencies.Names.ReadAsync();
        var records = page.Entries.Select(entry => new
        {
            entry.Name,
            Type = entry.Kind.ToString().ToLowerInvariant(),
            entry.Size,
            Mode = entry.ShownMode,
            User = users.DisplayName(entry.Attributes.Owner.Uid),
            Group = users.Group(entry.Attributes.Owner.Gid),
            Modified = entry.Attributes.Times.Modified.Seconds,
            entry.Target,
            Auxiliary = TemporaryNames.IsAuxiliary(entry.Name),
        });
        await call.Http.Response.WriteAsJsonAsync(
            new
            {
                Records = records,
                page.Next,
                page.Total,
            },
            call.Cancel
        );
    }

    /// <summary>A position is the number of records to skip in a gateway's page, and that page's position.</summary>
    public static async Task FilesAtRiskAsync(ConsoleCall call)
    {
        var limit = ConsolePaging.ParseLimit(call) is > 0 and < PageSize and var wanted ? (int)wanted : PageSize;
        var position = call["after"] == "" ? "0:" : call["after"];
        if (position.Split(':', 2) is not [var count, var start] || !Digits.TryParse(count, out int skipped))
            throw new EosException(Errno.Invalid, $"'{position}' is not a position in the list of files");

        var records = new List<AdminRecord>();
        string? after = start;
        for (var pages = 0; after is not null && pages < MaxPagesAtRisk; pages++)
        {
            var page = await call.Client.AdministerAsync("health", "files", [], [new("after", after)], call.Cancel);
            var taken = page.Records.Skip(skipped).Take(limit - records.Count).ToList();
            records.AddRange(taken);
            skipped += taken.Count;
            if (skipped < page.Records.Length)
                break;

            after = page.Lines.FirstOrDefault();
            skipped = 0;
        }
        await call.SendRecordsAsync(records.Select(ConsoleCall.JsonOf), after is null ? null : $"{skipped}:{after}");
    }

    private static object RecordOf(FsView fs)
    {
        var report = fs.Report;
        var identity = report.Identity;
        var drain = DrainStatus.Of(fs.Configured);
        return new
        {
            Fsid = fs.Id.Value,
            Node = $"{identity.Host}:{identity.Port}",
            identity.Path,
            identity.Group,
            identity.Geotag,
            Active = fs.Active.ToString().ToLowerInvariant(),
            Status = FsConfiguration.WordOf(report.Status),
            Error = report.Health.Error == Errno.None ? "" : $"{report.Health.Error.Text()}: {report.Health.Text}",
            report.Usage.Capacity,
            report.Usage.Free,
            Files = report.Usage.Replicas,
            Bad = report.Usage.Faults.Open,
            Drain = drain.State,
            Drained = drain.Progress(report.Usage),
            Suspect = report.Health.Suspicion.Explain(),
            report.Load.Errors,
            Latency = report.Load.Latency.TotalSeconds,
            report.Load.Queued,
            Oldest = report.Load.OldestCall.TotalSeconds,
        };
    }
}
