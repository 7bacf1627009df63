using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>recycle ls</c>. The console's pages start with the latest day, and their option <c>text</c> searches
/// in the path and in the name of the user who removed the entry.
/// </summary>
/// <param name="limit">The max number of entries, or 0 for no limit.</param>
internal sealed class RecycleListOperation(
    AdminFacts admin,
    RecycleSelection selection,
    ImmutableArray<string> date,
    ulong limit,
    OperationFacts facts
) : RecycleBinsOperation(admin, selection, facts)
{
    private static readonly string Heading =
        $"# {"Deletion Time", -22} {"UID", -8} {"GID", -8} {"SIZE", -12} {"TYPE", -13} {"RESTORE-KEY", -21} "
        + $"{"RESTORE-PATH", -64} DTRACE";

    private readonly long _lifetime = (long)RecycleBin.PolicyOf(admin.Instance).Lifetime.TotalSeconds;
    private readonly Dictionary<AccountBin, BinNotices> _notices = [];
    private bool _hasShares;
    private bool _hasEarlyPurges;

    private bool IsReadable => AdminContext.Has("readable");

    private ReportPage Page => field ??= new(AdminContext.Request);

    protected override async Task<IFinal> RunAsync()
    {
        var (bins, end) = await SelectBinsAsync(EntryAction.List);
        if (end is not null)
            return end;
        var ofShares = IsDefault ? FindBinsOfShares().ToList() : [];
        _hasShares = ofShares.Count > 0;

        Page.AddHeading(IsReadable ? ReadableLine("DELETED", "EXPIRES", "SIZE", "BY", "RESTORE-KEY", "PATH") : Heading);
        var pager = new RecyclePager(date, Page.After, TakeAsync, Facts, Context)
        {
            Locates = true,
            StartsWithLatest = AdminContext.Request.Limit > 0,
        };
        if (await pager.RunAsync(bins?.Concat(ofShares)) is { } refused)
            return refused with { Op = Op };
        var warning =
            _hasEarlyPurges && Page.After.Length == 0 && !IsReadable
                ? "a bin is over its allowance, and entries will be purged early; 'eos recycle ls -H' shows when"
                : "";
        return (IFinal?)RejectIfNoAccess(Page.Count > 0 || Page.IsFull) ?? Page.ToReport() with { Warning = warning };
    }

    private static string ReadableLine(
        string deleted,
        string expiry,
        string size,
        string by,
        string key,
        string path
    ) => $"{deleted, -20}  {expiry, -28}  {size, 8}  {by, -10}  {key, -21}  {path}";

    /// <summary>Adds an item to the part if it is selected. Returns false if the part has ended.</summary>
    private async Task<bool> TakeAsync(string position, RecycleItem item)
    {
        var remover = item.Origin.Remover is { } uid ? AdminContext.Users.User((uint)uid) : "";
        var isSelected =
            ReportPage.Matches(AdminContext.Request, item.Path, remover)
            && (IsAccessible(item.Origin) || (_hasShares && await MayUndoAsRecipientAsync(item.Origin)));

        // For a client of an earlier release, each part collects the whole listing.
        if (isSelected && !AdminContext.Request.AcceptsCursor && Page.Count >= RecycleBin.MostListed)
        {
            Page.AddFooter($"warning: the list is truncated after {RecycleBin.MostListed} entries");
            return false;
        }

        if (isSelected)
            Add(position, item, remover, await FindEarlyPurgeAsync(item));
        else
            Page.Add(position, null);
        return !Page.IsFull && (limit == 0 || Page.Count < limit);
    }

    private void Add(string position, RecycleItem item, string remover, long? earlyPurge)
    {
        var expiry = earlyPurge ?? item.Deleted + _lifetime;
        var line = IsReadable
            ? ReadableLine(
                UtcTime.Format(item.Deleted),
                UtcTime.Format(expiry) + (earlyPurge is null ? "" : " (early)"),
                ByteCount.Format(item.Bytes),
                remover,
                $"{item.Key}",
                item.Key.IsTree ? $"{item.Path}/" : item.Path
            )
            : Line(item);
        _hasEarlyPurges |= earlyPurge is not null;
        Page.Add(
            position,
            Record(item).Add("expiry-time", (ulong)expiry).Add("early", earlyPurge is null ? 0 : 1ul),
            line
        );
    }

    /// <summary>Returns the announced time of an item's purge if that is before its expiry, or else null.</summary>
    private async Task<long?> FindEarlyPurgeAsync(RecycleItem item)
    {
        if (AccountBin.Parse(item.Folder.Bin) is not { } bin)
            return null;
        if (!_notices.TryGetValue(bin, out var notices))
            _notices[bin] = notices = await new BinNoticeRows(Facts, Context).ReadNoticesAsync(bin);
        if (notices.DueOf(item.Bytes, item.Deleted, item.Key.Id) is not { } announced)
            return null;
        var due = Math.Max(announced, BinProtection.EndOf(item));
        return due < item.Deleted + _lifetime ? due : null;
    }

    /// <summary>Returns the bins that can hold what the caller has deleted in received shares.</summary>
    private IEnumerable<string> FindBinsOfShares() =>
        ShareTable
            .Of(Facts.Instance())
            .With(Who, Facts.Now)
            .Where(share => share.IsWritable && !share.Entry.IsFile)
            .Select(share => share.Owner)
            .Distinct()
            .SelectMany(owner => BinsOf(owner, Accounts.TeamsOf(owner)));

    /// <summary>Formats an item as a line whose tenth field is the restore key.</summary>
    private string Line(RecycleItem item)
    {
        var user = Accounts.User(item.Owner.Uid) is { IsRemoved: false } account ? account.Name : $"{item.Owner.Uid}";
        var group = Accounts.GroupName(item.Owner.Gid) ?? $"{item.Owner.Gid}";
        return $"{Date(item.Deleted), -24} {user, -8} {group, -8} {item.Bytes, -12} {Type(item), -13} "
            + $"{item.Key, -21} {(item.Key.IsTree ? item.Path + "/" : item.Path), -64} {item.Trace}";
    }

    private AdminRecord Record(RecycleItem item) =>
        AdminRecord
            .Empty.Add("recycle", "ls")
            .Add("recycle-bin", Bin.ToString())
            .Add("uid", item.Owner.Uid)
            .Add("gid", item.Owner.Gid)
            .Add("size", item.Bytes)
            .Add("deletion-time", (ulong)item.Deleted)
            .Add("type", Type(item))
            .Add("keylength.restore-path", (ulong)Encoding.UTF8.GetByteCount(item.Path))
            .Add("restore-path", item.Path)
            .Add("restore-key", item.Key.ToString())
            .Add("dtrace", item.Trace)
            .Add("bin", BinOf(item).Kind)
            .Add("bin-name", BinOf(item).Name)
            .Add("may-purge", MayPurge(item) ? "1" : "0");

    private (string Kind, string Name) BinOf(RecycleItem item) =>
        item.Origin.Bin switch
        {
            { IsOfTeam: true, Id: var gid } => ("team", Accounts.Team(gid)?.Name ?? $"{gid}"),
            { Id: var uid } => ("user", AdminContext.Users.User(uid)),
            null => ("project", item.Folder.Bin.Split(':')[^1]),
        };

    private static string Type(RecycleItem item) => item.Key.IsTree ? "recursive-dir" : "file";

    private static string Date(long seconds) =>
        DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("ddd MMM dd HH:mm:ss yyyy", CultureInfo.InvariantCulture);
}
