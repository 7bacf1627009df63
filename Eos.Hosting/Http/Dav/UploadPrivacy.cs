using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Decides for one request of a desktop client which new entries are private, because they may be private ones under
/// another name. The protocol does not connect such an upload with its original.
/// </summary>
/// <remarks>
/// The client sends an upload and a deletion in parallel. Each request stores its own row before it reads those of the
/// other kind, so at least one of them finds the other.
/// </remarks>
/// <param name="call">The request, whose URL has not been resolved.</param>
/// <param name="path">The requested path in the top folder.</param>
internal sealed class UploadPrivacy(NamespaceCall call, SyncDevice device, DeviceLookups lookups, string path)
{
    private bool _isUploadTracked;

    /// <summary>The path without the marks of conflicted copies.</summary>
    private string OriginalPath => field ??= string.Join('/', path.Split('/').Select(SyncRequests.OriginalOf));

    private string Name => OriginalPath[(OriginalPath.LastIndexOf('/') + 1)..];

    public async Task BeginSyncAsync()
    {
        await device.PrivateMoves.CountSyncAsync();
        await device.RecentUploads.CountSyncAsync(CloseAsync);
    }

    /// <summary>Precedes an upload or one of its parts, and returns whether a new file must be private.</summary>
    /// <param name="realPath">The file's path in the instance.</param>
    public async Task<bool> BeginUploadAsync(string realPath)
    {
        var hasPrivateFiles = await device.PrivateNames.HasFilesAsync();
        if (call.Request.Headers.IfMatch.Count > 0)
        {
            // The client takes a file whose old name is in use again for a new one, even if it is unchanged.
            if (hasPrivateFiles && await call.FindAsync(realPath) is { Sync.IsPrivate: true } replaced)
                await ExpectAsync([FileTraits.Of(replaced)]);
            return false;
        }

        if (hasPrivateFiles && await HasPrivateNameAsync())
            return true;
        if (await device.PrivateNames.ContainsFolderAsync(OriginalPath))
            return true;

        var upload = ReadTraits();
        _isUploadTracked = hasPrivateFiles;
        if (_isUploadTracked && await device.RecentUploads.AddAsync(path, upload.Version))
            return true;
        if (!await device.PrivateMoves.ExpectsFileAsync(upload))
            return false;

        _isUploadTracked = true;
        await device.RecentUploads.MarkPrivateAsync(path);
        return true;
    }

    /// <summary>Follows an upload that has stored its file.</summary>
    public Task FinishUploadAsync() =>
        _isUploadTracked ? device.RecentUploads.FinishAsync(path, CloseAsync) : Task.CompletedTask;

    /// <summary>Checks whether a new folder may be a private one, or contain one.</summary>
    public async Task<bool> IsPrivateFolderAsync()
    {
        var isExpected = await device.PrivateMoves.ExpectsFolderAsync();
        return isExpected || await device.PrivateNames.ContainsFolderAsync(OriginalPath);
    }

    /// <summary>Precedes the deletion of an entry, whose private files may have been moved on the device.</summary>
    public async Task BeginDeletionAsync(Entry entry)
    {
        if (entry is { Kind: EntryKind.File, Sync.IsPrivate: true })
            await ExpectAsync([FileTraits.Of(entry, Name)]);
        if (entry.Kind != EntryKind.Directory || !await device.PrivateNames.HasFilesAsync())
            return;

        var folders = await device.Folders.ListIdsBelowAsync(path);
        var originals = new List<FileTraits>();
        await foreach (var (directory, name) in device.PrivateNames.ListFilesAsync([entry.Id, .. folders]))
        {
            if (await lookups.FindEntryAsync(directory, name) is { Sync.IsPrivate: true } file)
                originals.Add(FileTraits.Of(file, name));
        }

        await ExpectAsync(originals);
    }

    /// <summary>Precedes a request for a file's ETag, by which the client checks whether it can move it.</summary>
    public async Task BeginMoveCheckAsync()
    {
        if (!await HasPrivateNameAsync())
            return;

        // An open file may merely have the name of a private one in another folder.
        var folder = await device.Folders.FindAsync(path[..path.LastIndexOf('/')]);
        var file = folder is null ? null : await lookups.FindEntryAsync(folder.Id, Name);
        if (file is { Sync.IsPrivate: false } && !await HasPrivateNameAsync(folder!.Id))
            return;
        await device.PrivateMoves.AddFilesAsync([new(Name: Name)]);
    }

    /// <summary>Follows the move or the deletion of an entry.</summary>
    /// <param name="to">The new path, or null if there is none in the top folder.</param>
    public async Task FinishMoveAsync(string? to, bool isFolder)
    {
        if (to is not null && !isFolder)
            await device.PrivateMoves.RemoveFileAsync(Name);
        await device.RecentUploads.MoveAsync(path, to, isFolder);
    }

    private Task<bool> HasPrivateNameAsync(ulong? directory = null) =>
        device.PrivateNames.ContainsFileAsync(Name, id => lookups.FindEntryAsync(id, Name), directory);

    private FileTraits ReadTraits()
    {
        var length = call.Request.Headers["OC-Total-Length"].FirstOrDefault() ?? $"{call.Request.ContentLength}";
        return
            Digits.TryParse(length, out ulong size)
            && long.TryParse(UploadHeaders.Modified(call.Request), CultureInfo.InvariantCulture, out var modified)
            ? FileTraits.Of(size, modified, Name)
            : new(Name: Name);
    }

    /// <summary>Makes the earlier and later uploads private that resemble one of some private files.</summary>
    private async Task ExpectAsync(IReadOnlyList<FileTraits> originals)
    {
        if (originals.Count == 0)
            return;
        await device.PrivateMoves.AddFilesAsync(originals);
        await device.RecentUploads.CloseAsync(originals, CloseAsync);
    }

    /// <inheritdoc cref="FileCloser"/>
    private async Task<bool> CloseAsync(string upload)
    {
        try
        {
            var url = SyncRequests.PrefixOf(call.Path) + upload;
            var real = await DavTopFolder.ResolveHeaderAsync(call, url, isReplaced: true);
            await call.Client.AskAsync<Done>(
                head => new ChangeMode(head, real, Modes.OwnerReadWrite) { ClosesUpload = true },
                call.Cancel
            );
            return true;
        }
        catch (EosException error) when (!DeviceLookups.IsServerError(error))
        {
            return false;
        }
    }
}
