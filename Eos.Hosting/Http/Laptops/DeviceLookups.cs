using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Translates the paths of a device, and looks them up with the rights of the caller.</summary>
/// <param name="call">The request, whose URL has not been resolved.</param>
internal sealed class DeviceLookups(NamespaceCall call, SyncDevice device)
{
    private TopFolder? _top;

    public static bool IsServerError(Errno why) =>
        HttpFailure.StatusOf(why) >= StatusCodes.Status500InternalServerError;

    /// <summary>Checks whether the virtual folder of a directory shows one of its entries.</summary>
    public static bool BelongsInVirtualFolder(Entry entry) =>
        entry.Sync!.IsPrivate || LaptopPath.IsPrivateFolder(entry.Name);

    /// <summary>Returns the entries that the virtual folder of a directory shows.</summary>
    public static ValueTask<List<Entry>> ListVirtualAsync(NamespaceCall call, string directory) =>
        call
            .Client.ListAsync(directory, detailed: true, call.Cancel)
            .Where(entry =>
                EntryRoles.OfName(entry.Name).IsListed()
                && SyncProperties.IsSynced(entry)
                && BelongsInVirtualFolder(entry)
            )
            .ToListAsync(call.Cancel);

    /// <summary>Creates the error for a new name that no listing would show.</summary>
    public static EosException NameTaken() =>
        new(Errno.AccessDenied, "this name is taken by an entry that is not shown here; give yours another name");

    /// <summary>Fails unless the password is valid, and the user may sync.</summary>
    public Task<TopFolder> AuthenticateAsync() => DavTopFolder.ReadAsync(call, TopFolder.Home);

    public bool IsVirtual(LaptopPath path) => device.State.HasPrivateFolders && path.IsVirtual;

    /// <summary>Returns the name in the top folder by which other clients know an entry.</summary>
    public string StoredNameOf(LaptopPath path) => device.State.HasPrivateFolders ? path.Stored : path.Value;

    public string UrlOf(string storedName) => SyncRequests.PrefixOf(call.Path) + storedName;

    /// <summary>Returns the real path of a stored name. Fails for a name that lies in no home, team or share.</summary>
    public async Task<string> ResolveAsync(string storedName) =>
        await DavTopFolder.ResolveHeaderAsync(call, UrlOf(storedName), isReplaced: false) is var real
        && SyncRequests.Serves(real)
            ? throw DavTopFolder.Unchangeable(storedName)
            : real;

    /// <summary>
    /// Checks whether the listing of its folder shows an entry at a path, and not beside or below it.
    /// </summary>
    public bool IsShownAt(LaptopPath path, Entry entry) =>
        !device.State.HasPrivateFolders
        || !path.Parent.IsInItem
        || path.Holder.IsPrivate
        || BelongsInVirtualFolder(entry) == path.IsPrivate;

    /// <summary>Returns the entry whose name a request wants, or null if the name is free.</summary>
    /// <exception cref="EosException">The name is that of an entry which listings leave out.</exception>
    public async Task<Entry?> FindOccupantAsync(string realPath)
    {
        try
        {
            if (
                await call.Client.InfoAsync(realPath, call.Cancel) is FileInformation
                {
                    File: { IsLink: true, IsHardLink: false }
                }
            )
                throw NameTaken();
        }
        catch (EosException error) when (error.Why is Errno.NoEntry or Errno.NotADirectory)
        {
            return null;
        }

        var entry = await call.FindAsync(realPath);
        return entry is null || SyncProperties.IsSynced(entry) ? entry : throw NameTaken();
    }

    /// <summary>Returns the stored name at which the device can see the folder with an id, or null.</summary>
    public async Task<string?> LocateAsync(ulong id)
    {
        if (id == 0 || await FindAsync(id & ~LaptopPath.VirtualBit) is not { Entry.Sync: { } state } found)
            return null;
        _top ??= await DavTopFolder.ReadAsync(call, "");
        return state.Rights.HasFlag(SyncRights.Read) && _top.NameOf(found.RealPath) is { } name
            ? name + ((id & LaptopPath.VirtualBit) == 0 ? "" : $"/{LaptopPath.PrivateFolder}")
            : null;
    }

    /// <summary>Returns the path at which a listing has shown the folder with an id, or null.</summary>
    public async Task<LaptopPath?> FindListedAsync(ulong id)
    {
        foreach (var path in await LocateAsync(id) is { } name ? LaptopPath.VariantsOf(name) : [])
        {
            if (await device.Folders.FindAsync(path) is { State: FolderState.Present } folder && folder.Id == id)
                return path;
        }

        return null;
    }

    /// <summary>Returns null if the directory is missing or inaccessible.</summary>
    private async Task<Status?> FindAsync(ulong directory)
    {
        try
        {
            return await call.Client.AskAsync<Status>(
                head => new Stat(head, $"pid:{directory}") { IsOfStored = true },
                call.Cancel
            );
        }
        catch (EosException error) when (!IsServerError(error.Why))
        {
            return null;
        }
    }
}
