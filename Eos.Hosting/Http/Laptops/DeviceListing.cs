using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Turns the result of one PROPFIND into what a device sees, and records what it has seen.</summary>
/// <param name="folder">The row of the requested path, or null.</param>
internal sealed class DeviceListing(SyncDevice device, DeviceLookups lookups, LaptopPath path, KnownFolder? folder)
{
    /// <summary>The id whose row shows that a folder has been listed inside a virtual folder.</summary>
    private const string ListedMark = "0";

    /// <summary>Whether a sync begins with this folder, because no other listing has shown it.</summary>
    public bool IsRoot => folder is null or { IsInherited: true };

    private bool Exists => folder is null or { State: FolderState.Present };

    private bool HasPrivateFolders => device.State.HasPrivateFolders;

    /// <summary>Whether the listing divides the entries of a directory between it and its virtual folder.</summary>
    private bool IsDivided => HasPrivateFolders && Exists && path.IsInItem && (!path.IsPrivate || path.IsVirtual);

    /// <summary>Precedes the response to a sync's request for the entries.</summary>
    /// <param name="beginsSync">Whether the request itself shows that it is the first of a sync.</param>
    public async Task BeginAsync(Entry entry, TopFolder top, bool beginsSync)
    {
        // A recovery ends when the client stores the folder's ETag, and it stores none for the first folder of a sync.
        if (beginsSync && top.IsRestored && !path.IsTop)
            throw new EosException(
                Errno.NotSupported,
                "Eos has been restored, and a sync of this folder alone could delete your newer files; sync your "
                    + "top folder instead, and copy them there"
            );

        if (entry.Kind != EntryKind.Directory)
        {
            // The client would take the description of a file for an empty listing.
            if (Exists && !IsRoot)
                throw new EosException(Errno.NotADirectory, $"{path}: has just been replaced by a file");
            return;
        }

        if (IsRoot && top.Format >= Levels.SafeDefaultsFormat)
            await BeginSyncAsync(top);
        if (HasPrivateFolders)
            await device.Watches.BeginListingAsync(path, IsRoot, Exists);
    }

    /// <summary>Returns the requested entry as the device sees it.</summary>
    public Entry Describe(Entry entry) =>
        device.Folders.ForPoll(Exists && lookups.IsVirtual(path) ? DescribeVirtual(entry, entry.Size) : entry);

    /// <summary>Returns the entries that the device sees in the requested folder.</summary>
    /// <param name="isSync">False for the client's dialogs, whose listings change nothing.</param>
    public async IAsyncEnumerable<Entry> ListAsync(Entry directory, IAsyncEnumerable<Entry> entries, bool isSync)
    {
        var listed = new ListedEntries();
        var shown = DivideAsync(directory, entries, listed);
        if (isSync)
            shown = device.Folders.ListAsync(path, shown, async id => await lookups.LocateAsync(id) is not null);

        var unmoved = new List<Entry>();
        await foreach (var entry in shown)
        {
            if (entry.Sync!.IsPrivate && !HasPrivateFolders)
                unmoved.Add(entry);
            yield return isSync && HasPrivateFolders ? await FixTagAsync(entry) : entry;
        }

        if (isSync && path.IsInItem)
            await (HasPrivateFolders ? RecordAsync(directory, listed) : device.Unmoved.AddAsync(directory.Id, unmoved));
    }

    private static Entry DescribeVirtual(Entry directory, ulong size) =>
        TopFolder.DescribeFolder(LaptopPath.PrivateFolder, directory.Attributes.Times.Modified) with
        {
            Id = directory.Id | LaptopPath.VirtualBit,
            Size = size,
            Sync = new(directory.Sync!.Tag, SyncRights.Read | SyncRights.Write | SyncRights.Delete | SyncRights.Move),
        };

    private async Task BeginSyncAsync(TopFolder top)
    {
        var isFirst = !HasPrivateFolders;

        // The client may have renamed its copy of any private entry that it is about to move into a virtual folder.
        if (isFirst && await device.Unmoved.ExistOnDeviceAsync())
        {
            await foreach (var item in device.Folders.ListItemsAsync(path))
                await device.Watches.HoldAsync(item);
        }

        var needsNewFingerprint = await device.Watches.NeedsNewFingerprintAsync();
        if (path.IsTop && top.IsRestored && device.State.Progress?.Epoch != top.Epoch)
            await device.Watches.RecoverAllAsync();
        await device.State.BeginSyncAsync(top, needsNewFingerprint);
        if (isFirst)
            await device.Unmoved.RemoveAllAsync();
    }

    private async IAsyncEnumerable<Entry> DivideAsync(
        Entry directory,
        IAsyncEnumerable<Entry> all,
        ListedEntries listed
    )
    {
        await foreach (var entry in all)
        {
            var isInVirtual = IsDivided && DeviceLookups.BelongsInVirtualFolder(entry);
            listed.Add(entry, isPrivate: IsDivided ? isInVirtual : path.IsPrivate);
            if (IsDivided && isInVirtual != path.IsVirtual)
                continue;

            // The client lists a folder again when its entries are divided in another way.
            var tag = $"{entry.Sync!.Tag} {HasPrivateFolders} {path.IsPrivate}";
            yield return entry with
            {
                Sync = entry.Sync with { Tag = tag, IsPrivate = entry.Sync.IsPrivate && !HasPrivateFolders },
            };
        }

        if (IsDivided && !path.IsVirtual && (listed.Private.Count > 0 || await HasVirtualFolderAsync()))
            yield return DescribeVirtual(directory, listed.PrivateBytes);
    }

    private async Task<bool> HasVirtualFolderAsync() =>
        await device.Folders.FindAsync(path.Child(LaptopPath.PrivateFolder))
            is { State: FolderState.Present, IsInherited: false };

    /// <summary>
    /// Only the first listing of a sync fixes the tags of other folders, and not of those that are gone.
    /// </summary>
    private async Task<Entry> FixTagAsync(Entry entry)
    {
        if (entry.Kind != EntryKind.Directory)
            return entry;
        var isInRoot = IsRoot && entry.Sync!.Rights != DeviceFolders.PlaceholderRights;
        return await device.Watches.FindTagAsync(path.Child(entry.Name), isInRoot) is { } tag
            ? entry with
            {
                Sync = entry.Sync! with { Tag = tag },
            }
            : entry;
    }

    /// <summary>
    /// Stores the private entries, after a hold has begun if the device may have one as an open entry.
    /// </summary>
    private async Task RecordAsync(Entry directory, ListedEntries listed)
    {
        if (path.IsVirtual)
            return; // The listing of its directory has done that.

        var known = await device.Private.ListAsync(path);
        var seen = device.State.Progress!.NewestBeforeSync;
        var added = listed.Private.Where(one => !known.ContainsKey(one.Key)).ToList();

        // The entries of a folder that has come into a virtual folder were closed together with it.
        var hasJustArrived =
            path.IsPrivate && !known.ContainsKey(ListedMark) && ListedEntries.FirstSeenOf(directory) <= seen;
        if (seen > 0 && !hasJustArrived && added.Exists(one => one.Value <= seen))
            await device.Watches.HoldAsync(path);

        IEnumerable<string> current =
            path.IsPrivate && Exists ? [ListedMark, .. listed.Private.Keys] : listed.Private.Keys;
        await device.Private.AddAsync(
            path,
            SystemClock.Instance.Now,
            current.Where(id => known.GetValueOrDefault(id) is null)
        );
        await device.Private.RemoveAsync(path, known.Keys.Except(current));
        await device.State.AddEntryAsync(listed.Newest);
    }
}

/// <summary>Summarizes the entries of one directory for a <see cref="DeviceListing"/>.</summary>
internal sealed class ListedEntries
{
    /// <summary>The ids of the private entries, with their <see cref="FirstSeenOf"/>.</summary>
    public Dictionary<string, long> Private { get; } = [];

    public ulong PrivateBytes { get; private set; }

    /// <summary>The latest birth of a folder or change of a file.</summary>
    public Instant Newest { get; private set; }

    /// <summary>Returns the earliest time at which a device can have got an entry's id, in Unix nanoseconds.</summary>
    public static long FirstSeenOf(Entry entry) =>
        entry is { Origin.Value: 0, Sync.Id.Value: 0 } ? entry.Attributes.Times.Born.Nanoseconds : 0;

    public void Add(Entry entry, bool isPrivate)
    {
        var time = entry.Kind == EntryKind.Directory ? entry.Attributes.Times.Born : entry.Attributes.Times.Changed;
        if (time > Newest)
            Newest = time;
        if (!isPrivate)
            return;
        Private[SyncProperties.IdOf(entry)] = FirstSeenOf(entry);
        PrivateBytes += entry.Size;
    }
}
