using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Keeps the <see cref="SyncDevice"/> up to date with one request of a desktop client, and answers for the folders
/// that are gone.
/// </summary>
/// <param name="call">The request, whose URL has not been resolved.</param>
internal sealed class DeviceRequest(NamespaceCall call, SyncDevice device)
{
    private static readonly uint PrivateMode = Modes.Parse("700");

    private readonly string _url = ChunkedUploads.FileOf(call);
    private readonly DeviceLookups _lookups = new(call);
    private KnownFolder? _folder;
    private uint? _folderMode;

    public UploadPrivacy Privacy => field ??= new(call, device, _lookups, Path);

    private string Path => DavTopFolder.NameOf(_url);

    /// <param name="serve">Resolves the URL and responds, as for any other client.</param>
    public async Task RunAsync(Func<NamespaceCall, Task> serve)
    {
        try
        {
            await ServeAsync(serve);
        }
        catch (EosException error) when (DeviceLookups.IsServerError(error) && Path.Length > 0 && IsPropfind(depth: 1))
        {
            await RequestRetryAsync();
            throw;
        }
    }

    /// <inheritdoc cref="DeviceFolders.ForPoll"/>
    public Entry ForPoll(Entry entry) => device.Folders.ForPoll(entry);

    /// <summary>Adds the folders that the device must empty to the listing of the requested folder.</summary>
    public async IAsyncEnumerable<Entry> CompleteAsync(Entry folder, IAsyncEnumerable<Entry> entries)
    {
        // A sync begins with the one folder that no other listing has shown.
        if (_folder is null)
            await Privacy.BeginSyncAsync();
        var all = device.Folders.ListAsync(
            Path,
            exists: _folder is not { IsPlaceholder: true },
            folder.Id == 0 ? entries : device.PrivateNames.TrackAsync(folder.Id, entries),
            id =>
                _folder is { IsPlaceholder: true }
                    ? _lookups.LocateOutsideAsync(id, _folder.Id)
                    : _lookups.LocateAsync(id)
        );
        await foreach (var entry in all)
            yield return entry;
    }

    /// <summary>Returns the mode for a new folder that may have been private, otherwise null.</summary>
    public async Task<uint?> FindFolderModeAsync() =>
        _folderMode = await Privacy.IsPrivateFolderAsync() ? PrivateMode : null;

    private bool IsPropfind(int depth) => call.Request.Method == "PROPFIND" && DavHeaders.Depth(call.Request) == depth;

    private async Task ServeAsync(Func<NamespaceCall, Task> serve)
    {
        var method = call.Request.Method;
        _folder = method is "PROPFIND" or "DELETE" or "MOVE" ? await device.Folders.FindAsync(Path) : null;
        if (_folder is { IsPlaceholder: true })
        {
            await ServePlaceholderAsync(_folder);
            return;
        }

        var target = method == "MOVE" ? DavHeaders.Destination(call.Request) : _url;
        if (method is "PUT" or "MKCOL" or "MOVE" && SyncRequests.Serves(target))
            await RestoreParentsAsync(target);
        if (Path.Length > 0 && SyncRequests.Serves(target))
            await TrackPrivateMoveAsync(target);
        try
        {
            await serve(call with { Device = this });
        }
        catch (EosException error) when (error.Why is Errno.NoEntry or Errno.NotADirectory && IsPropfind(depth: 0))
        {
            // A client that has found a folder at a new path moves its copy once the old path fails.
            if (_folder is not null && await _lookups.LocateAsync(_folder.Id) is { } moved)
                await device.Folders.MoveAsync(Path, moved);
            throw;
        }

        if (call.Response.StatusCode is not (StatusCodes.Status201Created or StatusCodes.Status204NoContent))
            return;
        if (method == "MKCOL" && Digits.TryParse(call.Response.Headers["OC-FileId"].ToString(), out ulong id))
            await device.Folders.AddAsync(Path, id, isPrivate: _folderMode is not null);
        else if (method == "PUT" && call.Response.Headers.ETag.Count > 0)
            await Privacy.FinishUploadAsync();
        else if (method is "MOVE" or "DELETE")
            await FinishMoveAsync(method == "MOVE" && SyncRequests.Serves(target) ? DavTopFolder.NameOf(target) : null);
    }

    /// <param name="to">The entry's new path, or null if it has left the top folder.</param>
    private async Task FinishMoveAsync(string? to)
    {
        if (_folder is not null)
            await (to is null ? device.Folders.RemoveAsync(Path) : device.Folders.MoveAsync(Path, to));
        await Privacy.FinishMoveAsync(to, isFolder: _folder is not null);
    }

    /// <summary>Records that private entries may get another path, before the client can upload them there.</summary>
    private async Task TrackPrivateMoveAsync(string target)
    {
        if (_folder is not null && call.Request.Method == "MOVE")
        {
            await AuthenticateAsync();
            await device.PrivateNames.CopyFoldersAsync(Path, DavTopFolder.NameOf(target));
        }
        else if (_folder is null && IsPropfind(depth: 0))
        {
            // The client asks for a single file only to find out whether it can be moved.
            await AuthenticateAsync();
            await Privacy.BeginMoveCheckAsync();
        }
    }

    /// <summary>
    /// The client skips a folder whose listing fails, and stores the ETags above it. So those must change, or else the
    /// whole sync must fail.
    /// </summary>
    private async Task RequestRetryAsync()
    {
        try
        {
            await device.Folders.ListAgainAsync(Path);
        }
        catch (EosException)
        {
            call.Http.Abort();
        }
    }

    /// <summary>Fails unless the password is valid, and the user may sync.</summary>
    private Task<TopFolder> AuthenticateAsync() => DavTopFolder.ReadAsync(call, TopFolder.Home);

    private async Task ServePlaceholderAsync(KnownFolder folder)
    {
        var top = await AuthenticateAsync();
        if (call.Request.Method == "PROPFIND")
        {
            var empty = call with { Device = this, Top = top, TopEntries = AsyncEnumerable.Empty<Entry>() };
            await PropertyReport.FindAsync(empty, device.Folders.Describe(folder));
            return;
        }

        if (call.Request.Method == "MOVE")
        {
            await MovePlaceholderAsync(DavHeaders.Destination(call.Request));
            return;
        }

        await device.Folders.RemoveAsync(Path);
        call.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Creates the target as an empty private folder, to which the client then uploads its changes.</summary>
    private async Task MovePlaceholderAsync(string target)
    {
        if (!SyncRequests.Serves(target))
            throw new EosException(Errno.NoEntry, $"{Path}: no such file or directory");
        await RestoreParentsAsync(target);
        var real = await DavTopFolder.ResolveHeaderAsync(call, target, isReplaced: true);
        await call.Client.MakeDirectoryAsync(real, mode: PrivateMode, cancel: call.Cancel);
        await device.Folders.MoveAsync(Path, DavTopFolder.NameOf(target));
        call.Response.StatusCode = StatusCodes.Status201Created;
    }

    /// <summary>Creates the missing folders above a URL. They may have been private, so the first one is.</summary>
    private async Task RestoreParentsAsync(string url)
    {
        var path = DavTopFolder.NameOf(url);
        var parent = path[..Math.Max(0, path.LastIndexOf('/'))];
        if (await device.Folders.FindAsync(parent) is not { IsPlaceholder: true })
            return;

        await AuthenticateAsync();
        foreach (var (index, missing) in (await device.Folders.KeepAsync(parent)).Index())
        {
            if ((await DavTopFolder.ReadAsync(call, missing)).Find(missing) is not { } item)
                throw new EosException(
                    Errno.NotPermitted,
                    $"{missing} is no longer shared; move your changes elsewhere"
                );
            var real = await UnicodeNames.ResolveAsync(call, item.Path + missing[item.Name.Length..]);
            await CreateAsync(real, index == 0 ? PrivateMode : null);
        }
    }

    private async Task CreateAsync(string path, uint? mode)
    {
        try
        {
            await call.Client.MakeDirectoryAsync(path, mode: mode, cancel: call.Cancel);
        }
        catch (EosException error) when (error.Why == Errno.Exists)
        {
            // An earlier upload may have created it. Otherwise, only a 403 makes the client wait before it retries.
            var found = await call.FindAccessibleAsync(path);
            if (found is not { Kind: EntryKind.Directory, Sync: { } state } || !state.Rights.HasFlag(SyncRights.Write))
                throw new EosException(Errno.AccessDenied, $"{path} is closed to you; move your changes elsewhere");
        }
    }
}
