using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Looks up the directories in a device's rows by id, with the rights of the caller.</summary>
internal sealed class DeviceLookups(NamespaceCall call)
{
    private TopFolder? _top;

    public static bool IsServerError(EosException error) =>
        HttpFailure.StatusOf(error.Why) >= StatusCodes.Status500InternalServerError;

    /// <inheritdoc cref="FolderLocator"/>
    public async Task<string?> LocateAsync(ulong id) =>
        await FindAsync($"pid:{id}") is { Entry.Sync: { } state } found && state.Rights.HasFlag(SyncRights.Read)
            ? (_top ??= await DavTopFolder.ReadAsync(call, "")).NameOf(found.RealPath)
            : null;

    /// <summary>Locates a directory unless it is still inside its former parent, wherever that is now.</summary>
    public async Task<string?> LocateOutsideAsync(ulong id, ulong parent)
    {
        if (await LocateAsync(id) is not { } path)
            return null;
        return await LocateAsync(parent) is { } top && TopFolder.IsWithin(path, top) ? null : path;
    }

    /// <summary>Returns a directory's entry, or null.</summary>
    public async Task<Entry?> FindEntryAsync(ulong directory, string name)
    {
        if (await FindAsync($"pid:{directory}") is not { RealPath: var path })
            return null;
        foreach (var form in UnicodeNames.FormsOf(name))
        {
            if (await FindAsync($"{path}/{form}") is { } found)
                return found.Entry;
        }

        return null;
    }

    /// <summary>Returns null if the entry is missing or inaccessible.</summary>
    private async Task<Status?> FindAsync(string path)
    {
        try
        {
            return await call.Client.AskAsync<Status>(head => new Stat(head, path) { IsOfStored = true }, call.Cancel);
        }
        catch (EosException error) when (!IsServerError(error))
        {
            return null;
        }
    }
}
