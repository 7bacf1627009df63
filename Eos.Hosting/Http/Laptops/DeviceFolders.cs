using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Keeps a folder in the listings of a device for as long as that may have it. Nextcloud's client deletes a folder that
/// a listing lacks, with all changes that it has not uploaded, but it keeps a changed file. So a folder that is gone is
/// emptied, then replaced by a file, and only that file is left out. See <see cref="FolderState"/>.
/// </summary>
internal sealed class DeviceFolders(SyncDevices devices, FolderRows rows)
{
    /// <summary>The max number of subfolders of one folder that are tracked.</summary>
    public const int MaxSubfolders = 100_000;

    /// <summary>The rights in a folder that is gone.</summary>
    public const SyncRights PlaceholderRights = SyncRights.Read | SyncRights.Delete | SyncRights.Move;

    public Task<KnownFolder?> FindAsync(LaptopPath path) => rows.FindAsync(path);

    /// <summary>Returns the homes, teams and shares below a path, or the path itself if it lies in one.</summary>
    public async IAsyncEnumerable<LaptopPath> ListItemsAsync(LaptopPath path)
    {
        if (path.IsInItem)
        {
            yield return path;
            yield break;
        }

        foreach (var subfolder in (await rows.ListAsync(path)).Values)
        await foreach (var item in ListItemsAsync(path.Child(subfolder.Name)))
            yield return item;
    }

    /// <summary>Describes what is listed in place of a folder that is gone.</summary>
    /// <remarks>
    /// The file cannot be read. A client that has the folder replaces it nevertheless, and any other ignores the file.
    /// </remarks>
    public Entry Describe(KnownFolder folder)
    {
        var entry = TopFolder.DescribeFolder(folder.Name, Instant.Epoch + TimeSpan.FromDays(1));
        var state = new SyncState(TagOf("removed", folder), SyncRights.Delete) { IsPrivate = folder.IsPrivate };
        return folder.IsListedAsFile
            ? entry with
            {
                Kind = EntryKind.File,
                Sync = state,
            }
            : entry with
            {
                Id = folder.Id,
                Sync = state with { Rights = PlaceholderRights },
            };
    }

    /// <summary>Returns the requested entry itself, whose ETag tells the client when to sync.</summary>
    public Entry ForPoll(Entry entry) =>
        entry is { Kind: EntryKind.Directory, Sync: { } state } && devices.PollSaltOf(rows.Device) is [_, ..] salt
            ? entry with
            {
                Sync = state with { Tag = state.Tag + salt },
            }
            : entry;

    /// <summary>Returns the entries of a folder, followed by the placeholders of subfolders that are gone.</summary>
    /// <param name="existsElsewhere">Checks whether the device can see the directory with an id at any path.</param>
    public async IAsyncEnumerable<Entry> ListAsync(
        LaptopPath path,
        IAsyncEnumerable<Entry> entries,
        Func<ulong, Task<bool>> existsElsewhere
    )
    {
        var known = await rows.ListAsync(path);
        var (folders, successors) = (new Dictionary<string, KnownFolder>(), new Dictionary<string, Entry>());
        await foreach (var entry in entries)
        {
            var digest = DeviceRows.DigestOf(entry.Name);
            var old = known.GetValueOrDefault(digest);
            if (entry.Kind == EntryKind.Directory)
            {
                if (old is not null || folders.Count < MaxSubfolders)
                    folders[digest] = new(entry.Name, entry.Id, entry.Sync!.IsPrivate);
                yield return entry with
                {
                    Sync = entry.Sync! with { Tag = TagOf(entry.Sync.Tag, old) },
                };
            }
            else if (old is null)
                yield return entry;
            else
                successors[digest] = entry;
        }

        if (known.Count == folders.Count && known.All(one => IsSame(one.Value, folders.GetValueOrDefault(one.Key))))
            yield break;
        var gone = await devices.UpdateAsync(rows.Device, () => UpdateAsync(path, folders, existsElsewhere));
        foreach (var folder in gone)
        {
            // A file that has taken the name waits until the folder is empty, because the client crashes otherwise.
            if (folder.IsPlaceholder)
                successors.Remove(DeviceRows.DigestOf(folder.Name));
            if (!successors.ContainsKey(DeviceRows.DigestOf(folder.Name)))
                yield return Describe(folder);
        }

        foreach (var file in successors.Values)
            yield return file;
    }

    /// <summary>Records that the device has created a folder.</summary>
    public Task AddAsync(LaptopPath path, ulong id, FolderState state = FolderState.Present) =>
        rows.SaveAsync((path, new KnownFolder(path.Name, id, IsPrivate: false).Enter(state)));

    /// <summary>Records that the device no longer has a folder.</summary>
    public Task RemoveAsync(LaptopPath path) => rows.RemoveAsync(path);

    /// <inheritdoc cref="FolderRows.CopyBelowAsync"/>
    public Task CopyBelowAsync(LaptopPath from, LaptopPath to) =>
        devices.UpdateAsync(rows.Device, () => rows.CopyBelowAsync(from, to));

    /// <summary>Changes the row of a folder that is gone, after a request for it.</summary>
    public Task AdvanceAsync(LaptopPath path, Func<KnownFolder, KnownFolder> step) =>
        devices.UpdateAsync(rows.Device, async () =>
        {
            if (await rows.FindAsync(path) is { State: not FolderState.Present } folder)
                await rows.SaveAsync((path, step(folder)));
        });

    /// <summary>Makes the client sync soon, and list a folder again.</summary>
    public Task ListAgainAsync(LaptopPath path) =>
        devices.UpdateAsync(rows.Device, async () => await rows.SaveAsync(await ChangeTagsAsync(path)));

    private static bool IsSame(KnownFolder old, KnownFolder? listed) => old with { Salt = "", SeenAt = null } == listed;

    /// <summary>Tags differ between devices, so a client with a new password lists all its folders again.</summary>
    private string TagOf(string tag, KnownFolder? folder) => MirrorKeys.Digest($"{tag} {rows.Device} {folder?.Salt}");

    /// <summary>
    /// Stores the subfolders that a listing has shown, and returns those that are gone but stay listed.
    /// </summary>
    private async Task<List<KnownFolder>> UpdateAsync(
        LaptopPath path,
        Dictionary<string, KnownFolder> listed,
        Func<ulong, Task<bool>> existsElsewhere
    )
    {
        var known = await rows.ListAsync(path);
        var gone = new List<KnownFolder>();
        foreach (var old in known.Where(one => !listed.ContainsKey(one.Key)).Select(one => one.Value))
        {
            if (await NextStateAsync(path.Child(old.Name), old, existsElsewhere) is { } next)
                gone.Add(next);
            else
                await rows.RemoveAsync(path.Child(old.Name));
        }

        var changed =
            from one in listed
            let old = known.GetValueOrDefault(one.Key)
            where old is null || !IsSame(old, one.Value)
            select one.Value with
            {
                Salt = old?.Salt ?? "",
            };
        var above = gone.Count > 0 ? await ChangeTagsAsync(path) : [];
        await rows.SaveAsync([.. above, .. changed.Concat(gone).Select(folder => (path.Child(folder.Name), folder))]);
        return gone;
    }

    private async Task<KnownFolder?> NextStateAsync(
        LaptopPath path,
        KnownFolder folder,
        Func<ulong, Task<bool>> existsElsewhere
    )
    {
        if (folder.State == FolderState.Present)
            return folder.Enter(
                folder.IsInherited || await existsElsewhere(folder.Id) ? FolderState.Moved : FolderState.Removed
            );

        // The deepest folders go first, because even an empty subfolder makes the client keep a conflicted copy.
        var next = folder.CountListing();
        return next is { State: FolderState.Replaced } && (await rows.ListAsync(path)).Count > 0
            ? folder.Enter(FolderState.Removed)
            : next;
    }

    /// <summary>Returns a folder and its ancestors with new salts, which lead the next sync to that folder.</summary>
    private async Task<List<(LaptopPath Path, KnownFolder Folder)>> ChangeTagsAsync(LaptopPath path)
    {
        var salt = devices.RequestSync(rows.Device);
        var folders = new List<(LaptopPath, KnownFolder)>();
        foreach (var one in path.Upward)
        {
            if (await rows.FindAsync(one) is { IsInherited: false } folder)
                folders.Add((one, folder with { Salt = salt }));
        }

        return folders;
    }
}
