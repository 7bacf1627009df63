using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Handles a device's MOVE. A move into a virtual folder closes the entry first, and a move out of it opens the entry
/// last, so that an interrupted move leaves it private.
/// </summary>
/// <param name="call">The request, whose URL has not been resolved.</param>
/// <param name="serve">Serves the request as for any other client, for a stored name.</param>
internal sealed class DeviceMoves(
    NamespaceCall call,
    SyncDevice device,
    DeviceLookups lookups,
    Func<string, Task> serve
)
{
    private readonly DeviceUploads _uploads = new(call, device, lookups);

    /// <param name="folder">The row of the source, or null if that is not a folder.</param>
    public async Task MoveAsync(LaptopPath from, KnownFolder? folder)
    {
        var url = DavHeaders.Destination(call.Request);
        if (!SyncRequests.Serves(url))
            throw new EosException(Errno.NotPermitted, "a sync client can move entries only within the top folder");
        var to = new LaptopPath(DavTopFolder.NameOf(url));
        await lookups.AuthenticateAsync();
        try
        {
            if (lookups.IsVirtual(from) != lookups.IsVirtual(to))
                throw new EosException(
                    Errno.NotPermitted,
                    $"'{LaptopPath.PrivateFolder}' cannot be renamed, nor can another entry get that name; "
                        + "move entries into it or out of it"
                );
            if (folder is not null)
                await device.Folders.CopyBelowAsync(from, to);
            if (folder is { IsPlaceholder: true })
                await _uploads.MakeFolderAsync(to); // The client then uploads its changes there.
            else
                await (
                    lookups.IsVirtual(from)
                        ? MoveVirtualAsync(from, to)
                        : MoveEntryAsync(from, to, isFolder: folder is not null)
                );
        }
        catch (EosException)
            when (folder is not null && to.IsPrivate && !from.IsPrivate && device.State.HasPrivateFolders)
        {
            // The client moves its folder back, with what has been saved in it at the private path.
            await device.Watches.HoldAsync(from.Parent, holdsChanges: true);
            throw;
        }

        if (folder is not null && call.Response.StatusCode == StatusCodes.Status201Created && !to.IsWithin(from))
            await device.Folders.RemoveAsync(from);
    }

    private static bool HasPrivateMode(Entry entry) =>
        entry is { Sync.IsPrivate: true, IsModeInherited: false }
        && (entry.HasPrivateAcl || PrivateEntries.IsPrivate(entry.Attributes.Mode));

    private async Task MoveEntryAsync(LaptopPath from, LaptopPath to, bool isFolder)
    {
        if (from.IsSame(from.Item))
            throw DavTopFolder.Unchangeable(from.Value);
        var source = await lookups.ResolveAsync(lookups.StoredNameOf(from));
        var entry = await call.Client.StatStoredAsync(source, call.Cancel);
        if (isFolder != (entry.Kind == EntryKind.Directory))
            throw new EosException(Errno.NoEntry, $"{from}: has just been replaced");
        var name = $"{(await _uploads.RestoreFolderAsync(to.Parent)).Name}/{to.Name}";
        var target = await lookups.ResolveAsync(name);
        var hasNewPath = source != target;
        if (hasNewPath && await lookups.FindOccupantAsync(target) is { } old)
            throw lookups.IsShownAt(to, old)
                ? new EosException(Errno.Stale, $"{to} already exists")
                : DeviceLookups.NameTaken();

        // Inside a private folder, an entry may have an open mode.
        var staysInPlace = from.IsPrivate && (to.Holder.IsPrivate || from.Holder.IsSame(to.Holder));
        var opens = from.IsPrivate && !to.IsPrivate && entry.Sync!.IsPrivate;
        if (opens)
            await RequireOwnerAsync(entry);
        if (to.IsPrivate && !staysInPlace && !HasPrivateMode(entry))
            await CloseAsync(entry, source, hasNewPath ? target : null);

        call.Response.StatusCode = StatusCodes.Status201Created;
        if (hasNewPath)
        {
            call.Request.Headers["Destination"] = string.Join(
                '/',
                lookups.UrlOf(name).Split('/').Select(Uri.EscapeDataString)
            );
            await serve(lookups.StoredNameOf(from));
            if (call.Response.StatusCode != StatusCodes.Status201Created)
                return;
        }

        if (opens)
            await call.Client.AdministerAsync("share", "open", [target], cancel: call.Cancel);
        await RecordAsync(entry, from, to);
    }

    /// <param name="target">The path to which the entry is about to move, or null.</param>
    private async Task CloseAsync(Entry entry, string source, string? target)
    {
        try
        {
            if (target is not null)
                await call.Client.AskAsync<Done>(
                    head => new Rename(head, source, target, Overwrite: false) { IsExact = true, IsTrial = true },
                    call.Cancel
                );
        }
        catch (EosException error) when (error.Reason == ErrorReason.ShareBoundary || error.Why == Errno.CrossDevice)
        {
            await DavTrees.RequireRemovableAsync(call, source, goes: true); // The move becomes a copy and a deletion.
        }

        try
        {
            await call.Client.AdministerAsync("share", "close", [source], cancel: call.Cancel);
        }
        catch (EosException error) when (error.Why == Errno.NotPermitted)
        {
            // The recipient of a share cannot end shares in it, but she has given none either.
            await RequireOwnerAsync(entry);
            var mode = entry.Attributes.Mode & Modes.OwnerBits;
            await call.Client.AskAsync<Done>(head => new ChangeMode(head, source, mode), call.Cancel);
        }
    }

    private async Task RequireOwnerAsync(Entry entry)
    {
        if (entry.Attributes.Owner.Uid != await call.UidAsync())
            throw new EosException(
                Errno.NotPermitted,
                $"only its owner can move this into or out of '{LaptopPath.PrivateFolder}'"
            );
    }

    private async Task MoveVirtualAsync(LaptopPath from, LaptopPath to)
    {
        var entries = await DeviceLookups.ListVirtualAsync(call, await lookups.ResolveAsync(from.Stored));
        await _uploads.MakeFolderAsync(to);
        foreach (var entry in entries)
        {
            await MoveEntryAsync(from.Child(entry.Name), to.Child(entry.Name), entry.Kind == EntryKind.Directory);
            if (call.Response.StatusCode != StatusCodes.Status201Created)
                return;
        }
    }

    private async Task RecordAsync(Entry entry, LaptopPath from, LaptopPath to)
    {
        var id = SyncProperties.IdOf(entry);
        if (from.IsPrivate && device.State.HasPrivateFolders)
            await device.Private.RemoveAsync(from.Holder, id);
        await _uploads.AddAsync(to, id, to.IsPrivate);
        if (entry.Kind == EntryKind.Directory)
            await device.Folders.AddAsync(to, entry.Id);
    }
}
