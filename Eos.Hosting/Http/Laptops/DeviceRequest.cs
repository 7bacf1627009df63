using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Serves one request of a desktop client: translates its <see cref="LaptopPath"/>, answers for the folders that are
/// gone, and keeps the <see cref="SyncDevice"/> up to date.
/// </summary>
/// <param name="call">The request, whose URL has not been resolved.</param>
/// <param name="serve">Resolves the URL and responds, as for any other client.</param>
internal sealed class DeviceRequest(NamespaceCall call, SyncDevice device, Func<NamespaceCall, Task> serve)
{
    private readonly LaptopPath _path = new(DavTopFolder.NameOf(call.Name));
    private readonly DeviceLookups _lookups = new(call, device);
    private KnownFolder? _folder;
    private string? _storedUrl;

    /// <summary>Whether the path is known to be the one at which the client's syncs begin.</summary>
    private bool _isRoot;

    public DeviceListing Listing => new(device, _lookups, _path, _folder);

    /// <summary>Whether the request uploads a new file that only its owner may read.</summary>
    public bool IsPrivateUpload { get; private set; }

    /// <inheritdoc cref="DeviceProgress.Salt"/>
    public string FingerprintSalt => device.State.Progress?.Salt ?? "";

    private string Method => call.Request.Method;

    private bool IsListing => Method == "PROPFIND" && DavHeaders.Depth(call.Request) == 1;

    public async Task RunAsync()
    {
        try
        {
            await ServeAsync();
        }
        catch (Exception error) when (error is EosException or HttpStatusException)
        {
            if (await HandleFailureAsync((error as EosException)?.Why ?? ((HttpStatusException)error).Why))
                throw new HttpStatusException(StatusCodes.Status412PreconditionFailed, Errno.TryAgain, error.Message);
            throw;
        }
    }

    /// <summary>Returns the URL path by which the device knows the requested entry, or one below it.</summary>
    public string UrlOf(string storedUrl) =>
        _storedUrl is { } top && TopFolder.IsWithin(storedUrl, top) ? call.Name + storedUrl[top.Length..] : storedUrl;

    private async Task ServeAsync()
    {
        if (_path.IsTop && !IsListing)
        {
            await serve(call with { Device = this }); // A poll reads no rows.
            return;
        }

        await device.State.LoadAsync();
        _folder = await device.Folders.FindAsync(_path);
        _isRoot = Listing.IsRoot;
        var isGone = _folder is { State: not FolderState.Present };
        await (
            Method switch
            {
                "PROPFIND" when IsListing => isGone ? ListGoneAsync(_folder!) : ServeStoredAsync(),
                "PROPFIND" => DescribeAsync(),
                "GET" when _folder is { IsListedAsFile: true } => DownloadSuccessorAsync(_folder),
                "PUT" or "POST" => UploadAsync(),
                "MKCOL" => new DeviceUploads(call, device, _lookups).MakeFolderAsync(_path),
                "MOVE" => new DeviceMoves(call, device, _lookups, ServeStoredAsync).MoveAsync(
                    _path,
                    _folder is { IsListedAsFile: false } ? _folder : null
                ),
                "DELETE" => DeleteAsync(),
                _ => ServeStoredAsync(),
            }
        );
    }

    private Task ServeStoredAsync() => ServeStoredAsync(_lookups.StoredNameOf(_path));

    private Task ServeStoredAsync(string name)
    {
        _storedUrl = _lookups.UrlOf(name);
        return serve(call with { Path = _storedUrl + call.Path[call.Name.Length..], Device = this });
    }

    private async Task UploadAsync()
    {
        var uploads = new DeviceUploads(call, device, _lookups);
        (var name, IsPrivateUpload) = await uploads.PlanAsync(_path);
        await ServeStoredAsync(name);
        if (call.Response.Headers["OC-FileId"] is [{ } id])
            await uploads.AddAsync(_path, id, IsPrivateUpload || _path.IsPrivate);
    }

    private async Task DeleteAsync()
    {
        call.Response.StatusCode = StatusCodes.Status204NoContent;
        if (_folder is { IsPlaceholder: true })
            await _lookups.AuthenticateAsync();
        else
            await DeleteStoredAsync();
        if (_folder is not null && call.Response.StatusCode == StatusCodes.Status204NoContent)
            await device.Folders.RemoveAsync(_path);
    }

    private async Task DeleteStoredAsync()
    {
        if (_path.IsSame(_path.Item))
            throw DavTopFolder.Unchangeable(_path.Value);
        var deletions = new DeviceDeletions(call, device);
        var real = await _lookups.ResolveAsync(_lookups.StoredNameOf(_path));
        if (_lookups.IsVirtual(_path))
        {
            if (_folder is { IsInherited: false } && _folder.SeenAt < device.State.Progress!.SyncBegan)
                await deletions.DeleteVirtualAsync(_path, real);
            return;
        }

        // Another entry may have taken the name since the listing, or be a folder that only other devices have.
        var isFolder = _folder is { State: FolderState.Present, IsInherited: false };
        var entry = await call.FindAsync(real);
        if (entry is null)
            throw NotFound();
        var isListedEntry = isFolder == (entry.Kind == EntryKind.Directory) && _lookups.IsShownAt(_path, entry);
        if (isListedEntry && (!isFolder || !await deletions.DeletePartAsync(_path, real)))
        {
            await ServeStoredAsync();
            return;
        }

        // The name is still in use, but the client has stored the parent's ETag and would not learn that.
        await device.Folders.ListAgainAsync(_path.Parent);
        if (!isListedEntry)
            throw NotFound();
    }

    /// <summary>
    /// Answers a request for one entry. A client that has found an entry at a new path asks for the old one, and moves
    /// its copy if that fails.
    /// </summary>
    private async Task DescribeAsync()
    {
        try
        {
            if (_folder is { IsPlaceholder: true })
                await ServeGoneAsync(_folder);
            else if (_folder is not { IsListedAsFile: true } && await IsShownAsync())
                await ServeStoredAsync();
            else
                throw NotFound();
        }
        catch (EosException error) when (error.Why is Errno.NoEntry or Errno.NotADirectory)
        {
            await _lookups.AuthenticateAsync();
            if (_folder is null || await _lookups.FindListedAsync(_folder.Id) is not { } moved)
                throw NotFound();

            // The client must not take its unsent saves along when a private folder has been opened.
            if (_path.IsPrivate && !moved.IsPrivate)
            {
                await ServeGoneAsync(_folder);
                return;
            }

            await device.Folders.CopyBelowAsync(_path, moved);
            throw NotFound();
        }
    }

    /// <summary>
    /// Checks that the entry has not moved into or out of a virtual folder, on its own or in a folder.
    /// </summary>
    private async Task<bool> IsShownAsync()
    {
        foreach (var above in _path.Parent.Upward)
        {
            if (await device.Folders.FindAsync(above) is { State: not FolderState.Present })
                return false;
        }

        if (!_path.Parent.IsInItem || _lookups.IsVirtual(_path))
            return true;
        var url = _lookups.UrlOf(_lookups.StoredNameOf(_path));
        var entry = await call.FindAsync(await DavTopFolder.ResolveHeaderAsync(call, url, isReplaced: false));

        // The folder at which a client's syncs begin keeps the path that the user has chosen.
        return entry is null || (_isRoot && entry.Kind == EntryKind.Directory) || _lookups.IsShownAt(_path, entry);
    }

    private async Task ListGoneAsync(KnownFolder folder)
    {
        await _lookups.AuthenticateAsync();
        await device.Folders.AdvanceAsync(_path, now => now.AfterListing());
        if (folder.State is FolderState.Moved or FolderState.Refused)
        {
            await device.Watches.RenewAllAsync(_path);
            throw new EosException(Errno.Busy, "this folder has been moved or deleted; the next syncs follow that");
        }

        await ServeGoneAsync(folder);
    }

    private async Task ServeGoneAsync(KnownFolder folder)
    {
        var top = await _lookups.AuthenticateAsync();
        var empty = call with { Device = this, Top = top, TopEntries = AsyncEnumerable.Empty<Entry>() };
        await PropertyReport.FindAsync(empty, device.Folders.Describe(folder));
    }

    /// <summary>Sends the file that has taken a folder's name, or else the empty one that is listed instead.</summary>
    private async Task DownloadSuccessorAsync(KnownFolder folder)
    {
        await _lookups.AuthenticateAsync();
        await device.Folders.AdvanceAsync(_path, now => now.AfterDownload());
        var url = _lookups.UrlOf(_lookups.StoredNameOf(_path));
        var real = await DavTopFolder.ResolveHeaderAsync(call, url, isReplaced: false);
        if (
            !SyncRequests.Serves(real)
            && await call.FindAccessibleAsync(real) is { Kind: EntryKind.File } file
            && SyncProperties.IsSynced(file)
            && _lookups.IsShownAt(_path, file)
        )
            await ServeStoredAsync();
        else
            FileHeaders.Write(
                call.Response,
                default,
                Checksum.None,
                device.Folders.Describe(folder).Attributes.Times.Modified
            );
    }

    /// <summary>
    /// Stores what a failure means for the next syncs. If that fails too, the client's connection is cut.
    /// </summary>
    /// <returns>
    /// Whether the client must repeat the request in each sync, so that a watch sees when it succeeds.
    /// </returns>
    private async Task<bool> HandleFailureAsync(Errno why)
    {
        try
        {
            if (IsListing && DeviceLookups.IsServerError(why) && !_path.IsTop && !_isRoot)
            {
                // The client skips a folder whose listing fails, and stores the ETags above it.
                await device.Watches.RenewAllAsync(_path);
                await device.Folders.ListAgainAsync(_path);
            }

            // The client moves its entry back, and does not apply what this sync has listed in it.
            if (Method == "MOVE" && _folder is not null)
                await device.Folders.ListAgainAsync(_path);

            // The next listing has a name that is taken, so the client keeps its own file.
            if (Method is not ("PUT" or "MKCOL") || why is Errno.Stale or Errno.Exists || device.State.Progress is null)
                return false;

            await _lookups.AuthenticateAsync();
            var isItem = Method == "MKCOL" && _path.IsSame(_path.Item);
            if (await device.Watches.RecoverAsync(isItem ? _path : _path.Parent) && isItem && _folder is null)
                await device.Folders.AddAsync(_path, id: 0, FolderState.Removed);
            return await device.Watches.IsWatchedRootAsync(_path.Parent);
        }
        catch (EosException error)
        {
            if (DeviceLookups.IsServerError(error.Why))
                call.Http.Abort();
            return false;
        }
    }

    private EosException NotFound() => new(Errno.NoEntry, $"{_path}: no such file or directory");
}
