using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Returns the path at which a device can see a directory, or null if it cannot.</summary>
internal delegate Task<string?> FolderLocator(ulong id);

/// <summary>
/// Tracks the folders that one device has, so that none leaves it before it is empty. Nextcloud's client deletes a
/// folder that a listing lacks, with all changes that it has not uploaded, but it keeps a changed file that a listing
/// lacks. So a folder that is gone stays in the listings without its files, until the client stops reading it.
/// It is then renamed, and the same happens once more.
/// </summary>
internal sealed class DeviceFolders(
    SyncDevices devices,
    FolderRows rows,
    PrivateNames privateNames,
    PrivateMoves privateMoves
)
{
    /// <summary>The max number of subfolders of one folder that are tracked.</summary>
    public const int MaxSubfolders = 100_000;

    public Task<KnownFolder?> FindAsync(string path) => rows.FindAsync(path);

    public Task<List<ulong>> ListIdsBelowAsync(string path) => rows.ListIdsBelowAsync(path);

    /// <summary>Describes a folder that no longer exists.</summary>
    public Entry Describe(KnownFolder folder) =>
        TopFolder.DescribeFolder(folder.Name, SystemClock.Instance.Now) with
        {
            Id = folder.Id,
            Sync = new(
                TagOf(folder.State == FolderState.Moved ? "moved" : "removed", folder),
                SyncRights.Read | SyncRights.Delete | SyncRights.Move
            ),
        };

    /// <summary>Returns the requested entry itself, whose ETag tells the client when to sync.</summary>
    public Entry ForPoll(Entry entry) =>
        entry is { Kind: EntryKind.Directory, Sync: { } state } && devices.PollSaltOf(rows.Device) is [_, ..] salt
            ? entry with
            {
                Sync = state with { Tag = state.Tag + salt },
            }
            : entry;

    /// <summary>Returns the entries of a folder, followed by the subfolders that the device must empty.</summary>
    /// <param name="exists">False for a folder that is gone.</param>
    public async IAsyncEnumerable<Entry> ListAsync(
        string path,
        bool exists,
        IAsyncEnumerable<Entry> entries,
        FolderLocator locate
    )
    {
        var known = await rows.ListAsync(path);
        var listing = new FolderListing(path, exists);
        await foreach (var entry in entries)
        {
            var isFolder = entry.Kind == EntryKind.Directory;
            var old = isFolder || known.Count > 0 ? known.GetValueOrDefault(DeviceRows.DigestOf(entry.Name)) : null;
            if (old is not null || (isFolder && listing.Entries.Count < MaxSubfolders))
                listing.Entries[DeviceRows.DigestOf(entry.Name)] = isFolder
                    ? new(entry.Name, entry.Id, entry.Sync!.IsPrivate)
                    : null;
            yield return isFolder ? entry with { Sync = entry.Sync! with { Tag = TagOf(entry.Sync.Tag, old) } } : entry;
        }

        if (exists && listing.Matches(known))
            yield break;
        foreach (var folder in await devices.UpdateAsync(rows.Device, () => UpdateAsync(listing, locate)))
            yield return Describe(folder);
    }

    /// <summary>Records that the device has created a folder.</summary>
    public Task AddAsync(string path, ulong id, bool isPrivate) =>
        rows.SaveAsync([(path, new(path[(path.LastIndexOf('/') + 1)..], id, isPrivate))]);

    /// <summary>Records that the device no longer has a folder.</summary>
    public Task RemoveAsync(string path) => rows.RemoveAsync(path);

    /// <summary>Records that the device gives a folder another path.</summary>
    public Task MoveAsync(string from, string to) => devices.UpdateAsync(rows.Device, async () =>
        {
            if (await rows.FindAsync(from) is { } folder)
                await rows.MoveAsync(from, to, folder);
        });

    /// <summary>Makes the next sync list a folder again.</summary>
    public Task ListAgainAsync(string path) => devices.UpdateAsync(rows.Device, async () =>
        {
            if (await rows.FindAsync(path) is not null)
                await rows.SaveAsync(await ChangeTagsAsync(path));
        });

    /// <summary>Records that the device has changes for a folder that is gone, which therefore must stay.</summary>
    /// <returns>The paths of that folder and its missing ancestors, the outermost first.</returns>
    public Task<List<string>> KeepAsync(string path) => devices.UpdateAsync(rows.Device, async () =>
        {
            var folders = await ChangeTagsAsync(path);
            await rows.SaveAsync([
                .. folders.Select(one => one.Folder.IsPlaceholder ? (one.Path, one.Folder.Keep()) : one),
            ]);
            return folders.TakeWhile(one => one.Folder.IsPlaceholder).Select(one => one.Path).Reverse().ToList();
        });

    /// <summary>Tags differ between devices, so a client with a new password lists all its folders again.</summary>
    private string TagOf(string tag, KnownFolder? folder) => MirrorKeys.Digest($"{tag} {rows.Device} {folder?.Salt}");

    /// <summary>Stores what a listing has shown, and returns the subfolders that are gone but stay listed.</summary>
    private async Task<List<KnownFolder>> UpdateAsync(FolderListing listing, FolderLocator locate)
    {
        var plan = await listing.PlanAsync(await rows.ListAsync(listing.Path), locate);
        foreach (var folder in plan.Departed)
        {
            if (await rows.FindPrivateAsync($"{listing.Path}/{folder.Name}", folder) is [])
                continue;
            await privateMoves.AddFolderAsync();
            break;
        }
        foreach (var folder in plan.Dropped.Concat(plan.Replaced).Concat(plan.SetAside.Select(one => one.Folder)))
            await privateNames.AddFoldersAsync(await rows.FindPrivateAsync($"{listing.Path}/{folder.Name}", folder));
        foreach (var (folder, to) in plan.Renamed)
            await rows.MoveAsync($"{listing.Path}/{folder.Name}", $"{listing.Path}/{to}", folder);
        foreach (var (folder, renamed) in plan.SetAside)
            await rows.SetAsideAsync($"{listing.Path}/{folder.Name}", renamed);
        foreach (var folder in plan.Dropped)
            await rows.RemoveAsync($"{listing.Path}/{folder.Name}");

        // A client that has finished with a missing folder shows that by skipping it, so its tag must not change.
        List<KnownFolder> missing = [.. plan.Missing, .. plan.SetAside.Select(one => one.Renamed)];
        var needsSync = missing.Exists(folder => listing.Exists || folder.State != FolderState.Emptied);
        var changes = needsSync ? await ChangeTagsAsync(listing.Path) : [];
        changes.AddRange(plan.Changed.Concat(plan.Missing).Select(folder => ($"{listing.Path}/{folder.Name}", folder)));
        await rows.SaveAsync(changes);
        if (!listing.Exists && await rows.FindAsync(listing.Path) is { IsPlaceholder: true } self)
            await rows.SaveAsync([(listing.Path, self.Enter(FolderState.Emptied))]);
        return missing;
    }

    /// <summary>Returns a folder and its ancestors with new salts, which lead the next sync to that folder.</summary>
    private async Task<List<(string Path, KnownFolder Folder)>> ChangeTagsAsync(string path)
    {
        var salt = devices.RequestSync(rows.Device);
        var folders = new List<(string, KnownFolder)>();
        for (; path.Length > 0; path = path[..path.LastIndexOf('/')])
        {
            if (await rows.FindAsync(path) is { } folder)
                folders.Add((path, folder with { Salt = salt }));
        }

        return folders;
    }
}
