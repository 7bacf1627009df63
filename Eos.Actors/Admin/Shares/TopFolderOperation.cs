using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share top [NAME]</c>, which returns the items of the caller's <see cref="TopFolder"/> at, above or
/// below a name. WebDAV sends it for each request, so it resolves no others.
/// </summary>
internal sealed class TopFolderOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (Caller.Token is not null)
            return Refuse(Errno.NotPermitted, "a token has no top folder; use the full path");

        var items = await FindOwnAsync();
        var shares = IsWanted(TopFolder.Shared) ? ShareTable.Of(Facts.Instance()).With(Who, Facts.Now) : [];
        foreach (var ofOwner in shares.GroupBy(share => share.Owner).OrderBy(group => group.Key))
        {
            var folder = $"{TopFolder.Shared}/{Facts.Users().User(ofOwner.Key)}";
            if (IsWanted(folder))
                items.AddRange(await FindSharedAsync(folder, ofOwner));
        }

        var records = items
            .Where(item => IsWanted(item.Name))
            .DistinctBy(item => item.Name)
            .Select(item =>
                AdminRecord
                    .Empty.Add("name", item.Name)
                    .Add("path", item.Path)
                    .Add("type", item.IsFile ? "file" : "directory")
            );
        return AdminOperation.Part(Admin, Facts, [.. records], []);
    }

    private static string StemOf(string name) => name.LastIndexOf('.') is > 0 and var dot ? name[..dot] : name;

    private bool IsWanted(string name) =>
        TopFolder.IsWithin(name, Admin.Word(0)) || TopFolder.IsWithin(Admin.Word(0), name);

    private async Task<List<TopFolderItem>> FindOwnAsync()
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
