using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share top [NAME]</c>, which returns the items of the caller's <see cref="TopFolder"/> at, above or
/// below a name. WebDAV sends it for each request, so it resolves no others. A sync client also gets the tags and
/// sizes of the items below the name, and as lines the <see cref="SyncEpoch"/>, the format, and whether there was a
/// restore.
/// </summary>
internal sealed class TopFolderOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    private bool IsForSync => Admin.Request.Head.Claim.IsSyncClient;

    protected override async Task<IFinal> RunAsync()
    {
        if (Caller.Token is not null)
            return Refuse(Errno.NotPermitted, "a token has no top folder; use the full path");

        if (IsForSync && Who.Uid == VirtualIdentity.NobodyId)
            return Refuse(Errno.AccessDenied, "a sync client must log in");

        var (epoch, end) = IsForSync ? await SyncEpoch.ReadAsync(Session) : default;
        if (end is not null)
            return end;
        (var items, end) = await FindOwnAsync();
        if (end is not null)
            return end;
        var records = new List<AdminRecord>();
        var shares = IsWanted(TopFolder.Shared) ? ShareTable.Of(Facts.Instance()).With(Who, Facts.Now) : [];
        foreach (var ofOwner in shares.GroupBy(share => share.Owner).OrderBy(group => group.Key))
        {
            var folder = $"{TopFolder.Shared}/{Facts.Users().User(ofOwner.Key)}";
            if (!IsWanted(folder))
                continue;
            if (!IsForSync || !IsOwnerBarred(ofOwner.First()))
                items.AddRange(await FindSharedAsync(folder, ofOwner));
            else if (TopFolder.IsWithin(Admin.Word(0), folder))
                return Refuse(Errno.NotPermitted, $"{folder}: these shares are inactive");
            else // A placeholder keeps the folder in the listings above it.
                records.Add(AdminRecord.Empty.Add("name", $"{folder}/inactive").Add("path", ""));
        }

        foreach (var item in items.Where(item => IsWanted(item.Name)).DistinctBy(item => item.Name))
        {
            var record = AdminRecord
                .Empty.Add("name", item.Name)
                .Add("path", item.Path)
                .Add("type", item.IsFile ? "file" : "directory");
            if (!IsForSync || TopFolder.IsWithin(Admin.Word(0), item.Name))
            {
                records.Add(record);
                continue;
            }

            (var entry, end) = await StatAsync(item);
            if (end is null)
                records.Add(record.Add("tag", entry.Sync!.Tag).Add("size", $"{entry.Size}"));
            else if (end is Refused { Why: Errno.NoEntry })
                return new Unknown(Op, $"{item.Path}: was moved during the request");
            else if (!MayOmit(item.Name, end))
                return end;
        }

        return AdminOperation.Part(
            Admin,
            Facts,
            [.. records],
            IsForSync ? [epoch, $"{Facts.Format}", $"{SyncEpoch.IsRestored(Facts)}"] : []
        );
    }

    private async Task<Result<Entry>> StatAsync(TopFolderItem item)
    {
        var stat = new Stat(Admin.Request.Head, item.Path) { IsOfStored = true };
        return await new StatOperation(stat, Who, Facts).RunAsync(Context) switch
        {
            Status { Entry.Sync: { } state } status when state.Rights.HasFlag(SyncRights.Read) => status.Entry,
            Status => Refuse(Errno.AccessDenied, $"{item.Path}: no permission to read"),
            var failure => new Result<Entry>(failure),
        };
    }

    /// <summary>
    /// Checks whether an error proves that the caller has no such item. A sync client deletes its copy of an omitted
    /// item, so it never loses the home that way.
    /// </summary>
    private bool MayOmit(string name, IFinal error) =>
        !(IsForSync && name == TopFolder.Home)
        && error
            is Refused
            {
                Why: Errno.NoEntry or Errno.NotADirectory or Errno.Loop or Errno.AccessDenied or Errno.NotPermitted
            };

    /// <summary>
    /// Checks whether a share's owner is disabled or banned, which may be temporary. A sync client keeps its copy of a
    /// folder that fails, but would delete an omitted one with all changes that it has not uploaded.
    /// </summary>
    private bool IsOwnerBarred(Share share) =>
        Facts.Users().Accounts.User(share.Owner) is not { IsRemoved: true }
        && ShareWalk.FindOwner(share, Who.Host, Facts) is null;

    private static string StemOf(string name) => name.LastIndexOf('.') is > 0 and var dot ? name[..dot] : name;

    private bool IsWanted(string name) =>
        TopFolder.IsWithin(name, Admin.Word(0)) || TopFolder.IsWithin(Admin.Word(0), name);

    private async Task<Result<List<TopFolderItem>>> FindOwnAsync()
    {
        var accounts = Facts.Users().Accounts;
        var directories = Who
            .Gids.Select(accounts.Team)
            .OfType<Team>()
            .Where(team => !team.IsRemoved)
            .OrderBy(team => team.Name, StringComparer.Ordinal)
            .Select(team => (Name: $"{TopFolder.Teams}/{team.Name}", Path: team.Directory))
            .Prepend((Name: TopFolder.Home, Path: accounts.User(Who.Uid)?.Home ?? ""));

        var items = new List<TopFolderItem>();
        foreach (var (name, path) in directories.Where(one => one.Path.Length > 0 && IsWanted(one.Name)))
        {
            var (place, end) = await ResolveDirectoryIdAsync(EosPath.ParseUnchecked(path));
            if (end is null)
                items.Add(new(name, $"{place.Path}", IsFile: false));
            else if (!MayOmit(name, end))
                return new(end);
        }

        return items;
    }

    /// <summary>Entries with equal names all get their share's id, so a new one never takes over a name.</summary>
    private async Task<IEnumerable<TopFolderItem>> FindSharedAsync(string folder, IEnumerable<Share> shares)
    {
        var active = new List<(Share Share, EosPath Path)>();
        foreach (var share in shares.OrderBy(one => one.Id, StringComparer.Ordinal).DistinctBy(one => one.Entry))
        {
            var spots = await Facts.ShareLocations.FindSpotsAsync(Context, share.Entry, Facts.Now);
            Context.NoteProgress();
            if (spots.Any(spot => MayBeWanted(spot.Name)) && await FindStateAsync(share) is { Path: { } path })
                active.Add((share, path));
        }

        var byName = active.ToLookup(one => one.Path.Name);
        return active.Select(one =>
        {
            var name = one.Path.Name;
            if (byName[name].Count() > 1)
                name = name.Insert(StemOf(name).Length, $" ({one.Share.Id})");
            return new TopFolderItem($"{folder}/{name}", $"{one.Path}", one.Share.Entry.IsFile);
        });

        bool MayBeWanted(string name) =>
            IsWanted($"{folder}/{name}")
            || Admin.Word(0).StartsWith($"{folder}/{StemOf(name)} (", StringComparison.Ordinal);
    }
}
