using Eos.Api;
using Eos.Client;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Limits a device's deletion of a folder to what the device had before the current sync. The client deletes a folder
/// even if that sync's listings show new entries in it. What stays comes back to the device with the next sync.
/// </summary>
internal sealed class DeviceDeletions(NamespaceCall call, SyncDevice device)
{
    private DeviceProgress? Progress => device.State.Progress;

    /// <summary>Deletes the entries of a folder that may go, unless all of them may.</summary>
    /// <param name="directory">The real path of the folder.</param>
    /// <returns>False if nothing has been deleted, because the whole directory may be.</returns>
    public async Task<bool> DeletePartAsync(LaptopPath folder, string directory)
    {
        if (await FindPartAsync(folder, directory) is not { } paths)
            return false;
        await RemoveAsync(paths);
        return true;
    }

    /// <summary>Deletes the entries that the device has had in a virtual folder.</summary>
    public async Task DeleteVirtualAsync(LaptopPath folder, string directory)
    {
        var known = await device.Private.ListAsync(folder.Parent);
        foreach (var entry in await DeviceLookups.ListVirtualAsync(call, directory))
        {
            var real = NamespaceCall.Join(directory, entry.Name);
            if (known.GetValueOrDefault(SyncProperties.IdOf(entry)) < Progress!.SyncBegan)
                await RemoveAsync(await FindPartAsync(folder.Child(entry.Name), real, entry) ?? [real]);
        }
    }

    private async Task RemoveAsync(List<string> paths)
    {
        foreach (var path in paths)
            await DavTrees.RemoveAsync(call, path);
    }

    /// <summary>Returns the real paths that may be deleted at or below an entry, or null if all of it may be.</summary>
    private async Task<List<string>?> FindPartAsync(LaptopPath path, string real, Entry entry) =>
        entry switch
        {
            { Kind: EntryKind.Link } => null,
            _ when !SyncProperties.IsSynced(entry) => [],
            { Kind: EntryKind.Directory } => await FindPartAsync(path, real),
            _ => entry.Attributes.Times.Changed.Nanoseconds > Progress?.NewestBeforeSync ? [] : null,
        };

    private async Task<List<string>?> FindPartAsync(LaptopPath folder, string directory)
    {
        // The client repeats a deletion that has left something, before it has downloaded that.
        if ((await device.Folders.FindAsync(folder))?.SeenAt >= Progress?.SyncBegan)
            return [];

        var (paths, isWhole) = (new List<string>(), true);
        await foreach (var entry in call.Client.ListAsync(directory, detailed: true, call.Cancel))
        {
            if (!EntryRoles.OfName(entry.Name).IsListed())
                continue;
            var isInVirtual = Progress is not null && !folder.IsPrivate && DeviceLookups.BelongsInVirtualFolder(entry);
            var parent = isInVirtual ? folder.Child(LaptopPath.PrivateFolder) : folder;
            var real = NamespaceCall.Join(directory, entry.Name);
            var part = await FindPartAsync(parent.Child(entry.Name), real, entry);
            paths.AddRange(part ?? [real]);
            isWhole &= part is null;
        }

        return isWhole ? null : paths;
    }
}
