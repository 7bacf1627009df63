using System.Globalization;
using System.Text;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Where an upload of a device is stored.</summary>
/// <param name="Name">Its name in the top folder, as other clients know it.</param>
/// <param name="IsPrivate">Whether it is a new file that only its owner can read.</param>
internal sealed record UploadDestination(string Name, bool IsPrivate);

/// <summary>Decides where a device's new files and folders are stored, and who can read them.</summary>
/// <param name="call">The request, whose URL has not been resolved.</param>
internal sealed class DeviceUploads(NamespaceCall call, SyncDevice device, DeviceLookups lookups)
{
    private const int MaxNameBytes = 255;

    /// <summary>Lets one write of the device's progress cover the uploads of a second.</summary>
    private static readonly TimeSpan BirthMargin = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Precedes an upload. It removes the request's condition if the upload becomes a conflicted copy.
    /// </summary>
    public async Task<UploadDestination> PlanAsync(LaptopPath path)
    {
        if (lookups.IsVirtual(path))
            throw new EosException(Errno.AccessDenied, "this name is that of a folder; give your file another name");

        var (folder, wasGone) = await RestoreFolderAsync(path.Parent);
        var name = $"{folder}/{path.Name}";
        var real = await lookups.ResolveAsync(name);
        if (await lookups.FindOccupantAsync(real) is not { } old)
            return new(name, path.IsPrivate || await MayBeOfPrivateEntryAsync(path));

        // No later sync would show the client that the name is taken.
        var isUnseen =
            call.Request.Headers.IfMatch.Count == 0
            && (wasGone || old.Kind == EntryKind.Directory || !lookups.IsShownAt(path, old));
        var wouldPublish = await WouldPublishAsync(path, old);
        if (!isUnseen && !wouldPublish)
            return new(name, IsPrivate: false);

        call.Request.Headers.Remove("If-Match");
        call.Request.Headers.IfNoneMatch = "*";
        var now = SystemClock
            .Instance.Now.ToDateTimeOffset()
            .ToString("yyyy-MM-dd HHmmss", CultureInfo.InvariantCulture);
        return new(
            $"{folder}/{AddToName(path.Name, System.IO.Path.GetExtension(path.Name), $" (conflicted copy {now})")}",
            wouldPublish || path.IsPrivate || old.Sync!.IsPrivate || await MayBeOfPrivateEntryAsync(path)
        );
    }

    /// <summary>Records that the device has stored an entry, or given it another path.</summary>
    public async Task AddAsync(LaptopPath path, string id, bool isPrivate)
    {
        if (isPrivate && device.State.HasPrivateFolders)
            await device.Private.AddAsync(path.Holder, path.IsPrivate ? SystemClock.Instance.Now : null, id);
        await device.State.AddEntryAsync(SystemClock.Instance.Now, BirthMargin);
    }

    /// <summary>Handles MKCOL.</summary>
    public async Task MakeFolderAsync(LaptopPath path)
    {
        var (folder, wasGone) = await RestoreFolderAsync(path.Parent);
        var isVirtual = lookups.IsVirtual(path);
        var real = await lookups.ResolveAsync(isVirtual ? folder : $"{folder}/{path.Name}");
        var old = await lookups.FindOccupantAsync(real);
        if (old is not null && !isVirtual && (old.Kind != EntryKind.Directory || !lookups.IsShownAt(path, old)))
            throw DeviceLookups.NameTaken();
        if (old is null && !isVirtual)
            await CreateAsync(real, path);

        var id = (old ?? await call.Client.StatStoredAsync(real, call.Cancel)).Id;
        if (!isVirtual)
            await AddAsync(path, $"{id}", path.IsPrivate);
        id |= isVirtual ? LaptopPath.VirtualBit : 0;

        // The next listing shows whether the parent has come back at its old path.
        await device.Folders.AddAsync(path, id, wasGone ? FolderState.Removed : FolderState.Present);
        call.Response.Headers["OC-FileId"] = $"{id}";
        call.Response.StatusCode = StatusCodes.Status201Created;
    }

    /// <summary>
    /// Creates a folder again if it is gone but the device has changes for it, and those above it too.
    /// </summary>
    /// <returns>The stored name of the folder that takes the changes, and whether the folder was gone.</returns>
    public async Task<(string Name, bool WasGone)> RestoreFolderAsync(LaptopPath path)
    {
        if (await device.Folders.FindAsync(path) is not { IsPlaceholder: true } gone)
            return (lookups.StoredNameOf(path), false);

        await lookups.AuthenticateAsync();
        if (gone.State == FolderState.Emptied)
        {
            await device.Folders.AdvanceAsync(path, folder => folder.Enter(FolderState.Removed));
            await device.Folders.ListAgainAsync(path);
        }

        if (path.IsSame(path.Item))
            return (await DavTopFolder.ReadAsync(call, path.Value)).Find(path.Value) is not null
                ? (path.Value, true)
                : throw new EosException(
                    Errno.NotPermitted,
                    $"{path} is no longer shared; move your changes elsewhere"
                );

        var (parent, _) = await RestoreFolderAsync(path.Parent);
        if (lookups.IsVirtual(path))
            return (parent, true);

        // A file may have taken the name.
        foreach (var name in new[] { path.Name, AddToName(path.Name, "", " (conflicted copy)") })
        {
            var real = await lookups.ResolveAsync($"{parent}/{name}");
            var old = await lookups.FindOccupantAsync(real);
            if (old is null)
                await CreateAsync(real, path);
            if (old is null or { Kind: EntryKind.Directory })
                return ($"{parent}/{name}", true);
        }

        throw DeviceLookups.NameTaken();
    }

    /// <summary>Inserts a text before the extension, and shortens the rest to the max length of a name.</summary>
    private static string AddToName(string name, string extension, string text)
    {
        var (stem, end) = (name[..^extension.Length], text + extension);
        if (Encoding.UTF8.GetByteCount(end) > MaxNameBytes)
            (stem, end) = (name, text);
        var room = MaxNameBytes - Encoding.UTF8.GetByteCount(end);
        return string.Concat(stem.EnumerateRunes().TakeWhile(rune => (room -= rune.Utf8SequenceLength) >= 0)) + end;
    }

    /// <summary>Checks whether a new file at an open path may have the contents of a private one.</summary>
    private Task<bool> MayBeOfPrivateEntryAsync(LaptopPath path) =>
        device.State.HasPrivateFolders
            ? device.Watches.HoldsUploadAsync(path, isNew: true)
            : device.Unmoved.ExistAsync();

    /// <summary>Checks whether an overwrite would put private contents into an open file.</summary>
    private async Task<bool> WouldPublishAsync(LaptopPath path, Entry old)
    {
        if (old.Sync!.IsPrivate)
            return false;
        if (!path.IsPrivate)
            return await device.Watches.HoldsUploadAsync(path, isNew: false);

        // A private folder does not protect a file's other names.
        if (old.OtherLinks > 0)
            return true;
        var outermost = await lookups.ResolveAsync(lookups.StoredNameOf(path.OutermostPrivate));
        return await call.FindAsync(outermost) is not { Sync.IsPrivate: true };
    }

    private async Task CreateAsync(string realPath, LaptopPath path)
    {
        // Before the upgrade, no path shows whether the client is about to move a private folder's contents into it.
        var isPrivate = path.IsPrivate || (!device.State.HasPrivateFolders && await device.Unmoved.ExistAsync());
        try
        {
            await call.Client.MakeDirectoryAsync(
                realPath,
                mode: isPrivate ? Modes.OwnerBits : null,
                cancel: call.Cancel
            );
        }
        catch (EosException error) when (error.Why == Errno.Exists)
        {
            // Another request of this sync may have created it.
            if (await lookups.FindOccupantAsync(realPath) is not { Kind: EntryKind.Directory })
                throw DeviceLookups.NameTaken();
        }
    }
}
