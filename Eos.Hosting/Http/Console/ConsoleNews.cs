using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>A row of the page "What is new".</summary>
/// <param name="Time">When the share was made, the last entry was added, or the link expires, in Unix seconds.</param>
internal sealed record ShareNotice(string Kind, string Path, string Type, string Owner, long Time, int Count = 1);

/// <summary>Derives a user's news from her shares. The browser remembers the time of the last visit.</summary>
internal static class ConsoleNews
{
    private const long WarningSeconds = 3 * 86_400;

    /// <summary>The max number of entries that one request reads in all upload directories.</summary>
    private const int MaxEntries = 20_000;

    /// <summary>The number of entries that the request for another directory counts as.</summary>
    private const int DirectoryCost = 100;

    public static async Task ListAsync(ConsoleCall call)
    {
        var now = SystemClock.Instance.Now.Seconds;
        var since = Digits.Parse<long>(call["since"]) ?? 0;
        var report = await call.Client.AdministerAsync("share", "ls", [], [new("created", "")], call.Cancel);
        var shares = report.Records.Where(share => share["state"] == "active").ToList();
        var notices = shares.Select(share => NoticeOf(share, since, now)).OfType<ShareNotice>().ToList();

        var inboxes = shares.Where(share => share["access"] == "upload").GroupBy(share => share["path"]).ToList();
        foreach (var links in inboxes)
        {
            var start = Math.Max(since, links.Min(link => NumberOf(link, "created")));
            var times = await FindArrivalsAsync(call, links.Key!, start, MaxEntries / inboxes.Count);
            if (times.Count > 0)
                notices.Add(Describe("uploads", links.First(), times.Max()) with { Count = times.Count });
        }

        await call.Http.Response.WriteAsJsonAsync(
            new { Records = notices.OrderByDescending(notice => notice.Time), Now = now },
            call.Cancel
        );
    }

    /// <summary>Returns null unless the share was received, or is a link whose end came near, since the time.</summary>
    internal static ShareNotice? NoticeOf(AdminRecord share, long since, long now)
    {
        var (created, expires) = (NumberOf(share, "created"), NumberOf(share, "expires"));
        if (share["direction"] == "in")
            return created >= since ? Describe("received", share, created) : null;

        var warned = Math.Max(expires - WarningSeconds, (created + expires) / 2);
        var isDue = share["kind"] == "link" && expires > 0 && warned >= since && warned <= now;
        return isDue ? Describe("expiring", share, expires) : null;
    }

    private static ShareNotice Describe(string kind, AdminRecord share, long time) =>
        new(kind, share["path"]!, share["type"]!, share["owner"]!, time);

    /// <summary>Returns 0 for a field that the record does not have.</summary>
    private static long NumberOf(AdminRecord share, string key) => Digits.Parse<long>(share[key] ?? "") ?? 0;

    /// <summary>Returns the times of the entries that were created since the start, also in sent folders.</summary>
    private static async Task<List<long>> FindArrivalsAsync(ConsoleCall call, string path, long start, int max)
    {
        List<string> directories = [path];
        List<long> times = [];
        try
        {
            for (var next = 0; next < directories.Count && max > 0; next++)
            {
                await foreach (var entry in call.Client.ListAsync(directories[next], cancel: call.Cancel).Take(max))
                {
                    max--;
                    if (!EntryRoles.OfName(entry.Name).IsListed())
                        continue;
                    var isSent = next > 0 || entry.Name.StartsWith("folders-", StringComparison.Ordinal);
                    if (entry.Kind == EntryKind.Directory && isSent && max > DirectoryCost)
                    {
                        directories.Add(NamespaceCall.Join(directories[next], entry.Name));
                        max -= DirectoryCost;
                    }
                    else if (TimeOf(entry) >= start)
                        times.Add(TimeOf(entry));
                }
            }
        }
        catch (EosException gone) when (gone.Why is Errno.NoEntry or Errno.AccessDenied)
        {
            // The directory was removed or closed meanwhile.
        }

        return times;
    }

    /// <summary>The sender chooses a file's modification time, but not that of a directory.</summary>
    private static long TimeOf(Entry entry) =>
        (entry.Kind == EntryKind.Directory ? entry.Attributes.Times.Modified : entry.Attributes.Times.Born).Seconds;
}
